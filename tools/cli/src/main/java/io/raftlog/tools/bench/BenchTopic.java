package io.raftlog.tools.bench;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionException;

/** Finds or creates the topic of a benchmark. */
public final class BenchTopic {
    private BenchTopic() {}

    /**
     * Returns the topic, creating it if it does not exist.
     *
     * @param partitions the partition count for a new topic; if empty, the topic must exist
     * @param replicas the replication factor for a new topic
     */
    public static Topic ensure(Admin admin, String name, OptionalInt partitions, int replicas) {
        Optional<Topic> found = admin.listTopics().join().stream()
                .filter(topic -> topic.name().equals(name))
                .findFirst()
                .or(() -> partitions.isEmpty() ? describe(admin, name) : Optional.empty());
        if (found.isPresent()) {
            requirePartitions(found.get(), partitions);
            return found.get();
        }
        if (partitions.isEmpty()) {
            throw new RefusedException(new Refusal(
                    ErrorCode.UNKNOWN_TOPIC,
                    "topic \"" + name + "\" does not exist",
                    "create it:  " + ShellCommand.of("bench produce", name).with("--partitions", 6)));
        }
        return admin.createTopic(
                        NewTopic.of(name).withPartitions(partitions.getAsInt()).withReplicationFactor(replicas))
                .join();
    }

    /** The list of topics also lacks those that the caller may not describe. A request by name is refused for them. */
    private static Optional<Topic> describe(Admin admin, String name) {
        try {
            return Optional.of(admin.describeTopic(name).join().topic());
        } catch (CompletionException e) {
            if (e.getCause() instanceof RefusedException refused && refused.code() == ErrorCode.UNKNOWN_TOPIC) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static void requirePartitions(Topic topic, OptionalInt expected) {
        int actual = topic.partitions().size();
        if (expected.isPresent() && expected.getAsInt() != actual) {
            throw new RefusedException(new Refusal(
                    ErrorCode.INVALID_PARTITION_COUNT,
                    "topic \"" + topic.name() + "\" has " + actual + " partitions, not " + expected.getAsInt(),
                    "use another topic, or omit --partitions"));
        }
    }
}
