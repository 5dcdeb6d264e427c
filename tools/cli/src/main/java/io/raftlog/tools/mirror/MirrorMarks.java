package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The values of {@code mirror.source}. While a topic is cut, its mark has a suffix. Producers are then still refused, and so are the appends of
 * every mirror, and a repeated command finds its topics by it.
 */
public final class MirrorMarks {
    static final String ADOPTING = "#adopting";
    static final String PROMOTING = "#promoting";

    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private MirrorMarks() {}

    /** The mark of a copy of this topic of a raftlog cluster, with the id as Kafka's protocol shows it. */
    public static String of(String clusterId, UUID topicId) {
        ByteBuffer id = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits());
        return clusterId + "/" + Base64.getUrlEncoder().withoutPadding().encodeToString(id.array());
    }

    /** The topic's mark without a suffix; empty if it is no mirror. */
    static String withoutSuffix(Topic topic) {
        return MirrorStatus.sourceOf(topic).replaceFirst("(" + ADOPTING + "|" + PROMOTING + ")$", "");
    }

    /** Sets the marks of topics, by their names. Returns when every node that responds has them, and throws if one does not get them. */
    static void set(Admin target, Map<String, String> marks, MirrorClock clock) throws Exception {
        var refusals = new Refusals();
        refusals.attemptAll(
                List.copyOf(marks.keySet()),
                topic -> "topic " + topic,
                topic -> target.alterTopic(
                        TopicChange.of(topic).withConfig(TopicConfigs.MIRROR_SOURCE, marks.getOrDefault(topic, ""))));
        refusals.throwIfAny("these topics cannot be changed", "remove the cause, and run this again");
        List<Integer> behind = awaitMetadata(target, clock);
        if (!behind.isEmpty()) {
            throw CommandFailure.of(
                    ErrorCode.TIMED_OUT,
                    "these nodes have older metadata, and may still take records: " + Mirror.names(behind),
                    "see why, and run this again:  raftlog cluster health");
        }
    }

    /** Waits until the nodes that respond have the same metadata. Returns those that are still behind after a timeout. */
    static List<Integer> awaitMetadata(Admin target, MirrorClock clock) throws Exception {
        long version =
                readyNodes(target).mapToLong(NodeStatus::metadataVersion).max().orElse(0);
        long deadline = clock.nanoTime() + METADATA_TIMEOUT.toNanos();
        List<Integer> behind = nodesBehind(target, version);
        while (!behind.isEmpty() && deadline - clock.nanoTime() > 0) {
            clock.sleep(POLL_INTERVAL);
            behind = nodesBehind(target, version);
        }
        return behind;
    }

    private static List<Integer> nodesBehind(Admin target, long version) throws Exception {
        return readyNodes(target)
                .filter(node -> node.metadataVersion() < version)
                .map(NodeStatus::nodeId)
                .toList();
    }

    private static Stream<NodeStatus> readyNodes(Admin target) throws Exception {
        return Workers.await(target.describeCluster()).nodes().stream()
                .flatMap(node -> node.status().stream())
                .filter(NodeStatus::ready);
    }
}
