package io.raftlog.metadata;

import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rules for topics in which versions of raftlog differ: which settings are valid, and where new replicas go.
 *
 * <p>Replicas must not apply a command with the policy of their own version, or they would diverge in a rolling upgrade.
 * So the proposer runs that policy, and puts the result into the command ({@link TopicProposal}). Replicas then apply
 * the command with {@link #DECIDED}, or with the frozen {@link Level1Policy}.
 */
interface TopicPolicy {
    /** For a command that its proposer has decided: all settings are valid, and the command has the assignments. */
    TopicPolicy DECIDED = new TopicPolicy() {
        @Override
        public Optional<Refusal> checkKey(String key) {
            return Optional.empty();
        }

        @Override
        public Optional<Refusal> checkConfigs(Map<String, String> configs, int replicationFactor) {
            return Optional.empty();
        }

        @Override
        public List<List<Integer>> place(NewPartitions partitions) {
            return List.of();
        }
    };

    /** Returns a refusal unless a setting with this key exists. */
    Optional<Refusal> checkKey(String key);

    /** Validates all settings of a topic, including the inherited ones. Returns the first violation, if any. */
    Optional<Refusal> checkConfigs(Map<String, String> configs, int replicationFactor);

    /** Validates the change of a topic whose new settings have passed {@link #checkConfigs}; see {@link TieringConfigs#check}. */
    default Optional<Refusal> checkChange(
            Map<String, String> before, Map<String, String> own, Map<String, String> after) {
        return Optional.empty();
    }

    /** Chooses the nodes of each new partition, the preferred leader first. They may exceed a node's capacity. */
    List<List<Integer>> place(NewPartitions partitions);
}
