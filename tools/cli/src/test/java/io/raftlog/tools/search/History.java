package io.raftlog.tools.search;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What happens to a cluster. Immutable.
 *
 * @param seed decides what the steps leave open, such as the damaged bit
 */
record History(long seed, Setup setup, List<Step> steps) {
    /** The partitions are numbered from 0, and each is a topic of its own. */
    static final int PARTITIONS = 3;

    static final int COMPACTED = 2;
    static final String CLUSTER_ID = "search";

    enum Origin {
        FOUNDED_TOGETHER,
        /** Node 1 has founded the cluster alone, and is the only one in {@code cluster.nodes}. */
        GROWN,
        /** As {@link #GROWN}, and node 1 has since got {@code cluster.state=existing}, so it must never found a cluster again. */
        GROWN_AS_GUIDED
    }

    /**
     * @param scrubMs the scrub's interval; 0 turns it off
     * @param checkpointMs a short one also purges the Raft logs, so that a replica that lags needs a seed
     * @param tiered whether the topics that are not compacted move their records to a bucket
     */
    record Setup(int nodes, long scrubMs, int checkpointMs, boolean tiered, Origin origin) {
        Setup(int nodes, long scrubMs, int checkpointMs) {
            this(nodes, scrubMs, checkpointMs, false, Origin.FOUNDED_TOGETHER);
        }

        Setup withTiering() {
            return new Setup(nodes, scrubMs, Math.min(checkpointMs, 5_000), true, origin);
        }

        Setup with(Origin other) {
            return new Setup(nodes, scrubMs, checkpointMs, tiered, other);
        }

        List<Integer> ids() {
            return IntStream.rangeClosed(1, nodes).boxed().toList();
        }

        /** The number of voters of the metadata, and the first replication factor of the topics. */
        int voters() {
            return Math.min(3, nodes);
        }

        int founders() {
            return origin == Origin.FOUNDED_TOGETHER ? voters() : 1;
        }

        Map<String, String> settings(int nodeId) {
            Map<String, String> settings = new HashMap<>();
            settings.put("cluster.id", CLUSTER_ID);
            settings.put("node.id", String.valueOf(nodeId));
            // A reader that names a rack is served by the follower in it.
            settings.put("node.rack", rackOf(nodeId));
            settings.put(
                    "cluster.nodes",
                    IntStream.rangeClosed(1, founders())
                            .mapToObj(id -> id + "@" + Network.addressOf(id))
                            .collect(Collectors.joining(",")));
            if (origin == Origin.GROWN_AS_GUIDED && nodeId == 1) {
                settings.put("cluster.state", "existing");
            }
            settings.put("election.timeout.ms", "1000");
            settings.put("peer.silence.ms", "2500");
            settings.put("disk.ballast.bytes", "0");
            settings.put("retention.check.interval.ms", "700");
            settings.put("compaction.check.interval.ms", "1000");
            settings.put("scrub.interval.ms", String.valueOf(scrubMs));
            settings.put("checkpoint.interval.ms", String.valueOf(checkpointMs));
            if (checkpointMs < 1_000) {
                settings.put("checkpoint.interval.bytes", "4096");
                settings.put("raft.log.lag.bytes", "0");
            }
            return settings;
        }
    }

    History(long seed, Setup setup, Step... steps) {
        this(seed, setup, List.of(steps));
    }

    boolean has(Class<? extends Step> kind) {
        return steps.stream().anyMatch(kind::isInstance);
    }

    static String rackOf(int nodeId) {
        return "rack-" + nodeId;
    }

    static String topicOf(int partition) {
        return "topic-" + partition;
    }
}
