package io.raftlog.metadata;

import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.TransactionCommand;
import io.raftlog.model.NodeAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Commands to the metadata group. The proposer sets times and ids, so that every replica decides the same. Each command
 * can be proposed again after an unknown outcome: the second time it has no effect.
 *
 * <p>Immutable.
 */
public sealed interface MetadataCommand
        permits MetadataCommand.RegisterNode,
                MetadataCommand.CreateTopic,
                MetadataCommand.AlterTopic,
                MetadataCommand.DeleteTopic,
                MetadataCommand.AlterGroupConfigs,
                MetadataCommand.AllocateProducerIds,
                MetadataCommand.Barrier,
                MembershipCommand,
                MetadataCommand.RaiseLevel,
                MetadataCommand.OpenGroupLog,
                MetadataCommand.AppendGroupRecords,
                MetadataCommand.ChangeTransactions {
    /**
     * Registers a node's addresses; proposed at each start of the node.
     *
     * @param directoryId random, created with the data directory, so that an empty directory is not taken for the old
     *     one
     * @param maxReplicas how many replicas it can hold until its next start; 0 if unknown
     * @param replicaLimit which limit of its process allows no more, and how to raise it; empty if unknown
     * @param newestLevel the highest cluster level that it can do; 0 from nodes that know no levels, which can do 1
     */
    record RegisterNode(
            int nodeId,
            UUID directoryId,
            NodeAddress clientAddress,
            NodeAddress raftAddress,
            int maxReplicas,
            String replicaLimit,
            int newestLevel)
            implements MetadataCommand {
        public RegisterNode(int nodeId, UUID directoryId, NodeAddress clientAddress, NodeAddress raftAddress) {
            this(nodeId, directoryId, clientAddress, raftAddress, 0, "", Format.NEWEST_LEVEL);
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.registerNode(this);
        }
    }

    /**
     * @param topicId chosen by the proposer; a command with the same id is a repetition
     * @param assignments the nodes of each partition, the preferred leader first; empty: the cluster chooses them
     */
    record CreateTopic(
            UUID topicId,
            String name,
            int partitions,
            int replicationFactor,
            Map<String, String> configs,
            long createdAtMs,
            List<List<Integer>> assignments)
            implements MetadataCommand {
        public CreateTopic {
            configs = Map.copyOf(configs);
            assignments = assignments.stream().map(List::copyOf).toList();
        }

        public CreateTopic(
                UUID topicId,
                String name,
                int partitions,
                int replicationFactor,
                Map<String, String> configs,
                long createdAtMs) {
            this(topicId, name, partitions, replicationFactor, configs, createdAtMs, List.of());
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.createTopic(this);
        }
    }

    /**
     * @param partitions the new number; 0: no change
     * @param assignments the nodes of each new partition, the preferred leader first; empty: the cluster chooses them
     */
    record AlterTopic(
            UUID topicId,
            Map<String, String> setConfigs,
            Set<String> unsetConfigs,
            int partitions,
            boolean acceptKeyOrderBreak,
            List<List<Integer>> assignments)
            implements MetadataCommand {
        public AlterTopic {
            setConfigs = Map.copyOf(setConfigs);
            unsetConfigs = Set.copyOf(unsetConfigs);
            assignments = assignments.stream().map(List::copyOf).toList();
        }

        public AlterTopic(
                UUID topicId,
                Map<String, String> setConfigs,
                Set<String> unsetConfigs,
                int partitions,
                boolean acceptKeyOrderBreak) {
            this(topicId, setConfigs, unsetConfigs, partitions, acceptKeyOrderBreak, List.of());
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.alterTopic(this);
        }
    }

    record DeleteTopic(UUID topicId) implements MetadataCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.deleteTopic(this);
        }
    }

    /**
     * Changes the settings of a group. The proposer has checked them against its own bounds.
     *
     * @param maxGroups how many groups may have settings
     */
    record AlterGroupConfigs(String groupId, Map<String, String> set, Set<String> unset, int maxGroups)
            implements MetadataCommand {
        /** Groups have settings from this cluster level on. */
        public static final int FIRST_LEVEL = 2;

        public AlterGroupConfigs {
            set = Map.copyOf(set);
            unset = Set.copyOf(unset);
        }

        @Override
        public int firstLevel() {
            return FIRST_LEVEL;
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.alterGroupConfigs(this);
        }
    }

    /** Allocates producer ids that were never used. If it is proposed twice, the first block stays unused. */
    record AllocateProducerIds(int nodeId, int count) implements MetadataCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.allocateProducerIds(this);
        }
    }

    /** Has no effect. Its reply has the version of the metadata at that point. */
    record Barrier() implements MetadataCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.barrier(this);
        }
    }

    /**
     * Raises the cluster's level. After that no node can go back to a version that does not know it. No effect if the
     * level is reached already.
     *
     * @param ableNodes the nodes that have said that they can do this level; none for a cluster that has no nodes yet
     */
    record RaiseLevel(int level, Set<Integer> ableNodes) implements MetadataCommand {
        public RaiseLevel {
            ableNodes = Set.copyOf(ableNodes);
        }

        /** One level after the other, so that every node knows this command by then. A new cluster begins with any. */
        @Override
        public int firstLevel() {
            return ableNodes.isEmpty() ? 1 : level - 1;
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.raiseLevel(this);
        }
    }

    /**
     * A new group coordinator starts. Appends of earlier ones are refused from here on.
     *
     * @param epoch higher than all before
     */
    record OpenGroupLog(long epoch) implements MetadataCommand {
        @Override
        public <R> R match(Cases<R> cases) {
            return cases.openGroupLog(this);
        }
    }

    /** @param baseOffset the expected end offset of the group log */
    record AppendGroupRecords(long epoch, long baseOffset, List<GroupRecord> records) implements MetadataCommand {
        public AppendGroupRecords {
            records = List.copyOf(records);
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.appendGroupRecords(this);
        }
    }

    /**
     * Commands to the coordinator of transactions, carried out in this order. If it is proposed twice, the second copy
     * is refused, even if it arrives late: it could end a transaction that its producer has begun since.
     *
     * @param sender random for each start of a node
     * @param number counts the sender's commands, from 1
     * @param coordinator the epoch of the coordinator that has taken them, without effect in a later one; 0 for any
     */
    record ChangeTransactions(long sender, long number, long coordinator, List<TransactionCommand> changes)
            implements MetadataCommand {
        /** There are transactions from this cluster level on. */
        public static final int FIRST_LEVEL = 2;

        public ChangeTransactions {
            changes = List.copyOf(changes);
        }

        @Override
        public int firstLevel() {
            return FIRST_LEVEL;
        }

        @Override
        public <R> R match(Cases<R> cases) {
            return cases.changeTransactions(this);
        }
    }

    /** The cluster level from which on it may be proposed: before, some nodes may not understand it. */
    default int firstLevel() {
        return 1;
    }

    <R> R match(Cases<R> cases);

    /** One method for each command: a new command does not compile until all implementations handle it. */
    interface Cases<R> {
        R registerNode(RegisterNode command);

        R createTopic(CreateTopic command);

        R alterTopic(AlterTopic command);

        R deleteTopic(DeleteTopic command);

        R alterGroupConfigs(AlterGroupConfigs command);

        R allocateProducerIds(AllocateProducerIds command);

        R barrier(Barrier command);

        R raiseLevel(RaiseLevel command);

        R openGroupLog(OpenGroupLog command);

        R appendGroupRecords(AppendGroupRecords command);

        R changeTransactions(ChangeTransactions command);

        R membership(MembershipCommand command);
    }
}
