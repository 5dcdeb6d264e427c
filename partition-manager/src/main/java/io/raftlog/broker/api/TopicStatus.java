package io.raftlog.broker.api;

import io.raftlog.metadata.RegisteredTopic;
import java.util.List;
import java.util.Map;

/**
 * A topic and the leaders of its partitions, as far as the answering node knows.
 *
 * <p>Immutable.
 *
 * @param metadataVersion of the node's copy of the metadata; it only grows
 * @param leaderships by partition number
 * @param effectiveConfigs all settings, including defaults
 */
public record TopicStatus(
        RegisteredTopic topic,
        long metadataVersion,
        List<Leadership> leaderships,
        Map<String, String> effectiveConfigs) {
    /** Zeros if unknown. */
    public record Leadership(int leaderId, int leaderEpoch) {
        static final Leadership UNKNOWN = new Leadership(0, 0);
    }

    public TopicStatus {
        leaderships = List.copyOf(leaderships);
        effectiveConfigs = Map.copyOf(effectiveConfigs);
    }
}
