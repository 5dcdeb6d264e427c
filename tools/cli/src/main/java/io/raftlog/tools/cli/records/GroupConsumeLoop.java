package io.raftlog.tools.cli.records;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerBuilder;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.GroupMembership;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.StartFrom;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.format.LogPosition;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.admin.records.RecordPrinter;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Consumes a topic as a group member and prints its records. Offsets are committed after their records have been
 * printed or filtered out.
 *
 * @param exitAtEnd whether to exit once all assigned partitions are read to their end, or once it is clear that this
 *     member gets no partition
 */
record GroupConsumeLoop(
        String group, Topic topic, LogPosition from, boolean exitAtEnd, long count, RecordSelector selector) {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(10);

    void run(RaftlogClient client, ConsumerBuilder<byte[], byte[]> builder, Stdout out, RecordPrinter printer)
            throws IOException {
        Consumer<byte[], byte[]> consumer = builder.group(group)
                .topics(topic.name())
                .startFrom(start(from, group))
                .commitManually()
                .build();
        AtomicBoolean interrupted = new AtomicBoolean();
        CountDownLatch left = new CountDownLatch(1);
        // On Ctrl-C, leave the group. Otherwise the member would keep its partitions until its session times out.
        Thread shutdownHook = new Thread(
                () -> {
                    interrupted.set(true);
                    consumer.wakeup();
                    awaitLeave(left);
                },
                "interrupted");
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try (consumer) {
            read(client, consumer, out, printer, interrupted);
        } finally {
            left.countDown();
            if (!interrupted.get()) {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            }
        }
    }

    private static void awaitLeave(CountDownLatch left) {
        try {
            // If leaving the group times out, exit anyway. The coordinator removes the member after its session
            // timeout.
            var _ = left.await(LEAVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    static StartFrom start(LogPosition from, String group) {
        return switch (from) {
            case LogPosition.Start _ -> StartFrom.beginning();
            case LogPosition.End _ -> StartFrom.end();
            case LogPosition.Time at -> StartFrom.at(at.time());
            default ->
                throw CommandFailure.usage(
                        "--from is where a new group begins: start, end or @TIME",
                        "to move an existing group:  " + ShellCommand.of("group reset-offsets", group));
        };
    }

    private void read(
            RaftlogClient client,
            Consumer<byte[], byte[]> consumer,
            Stdout out,
            RecordPrinter printer,
            AtomicBoolean interrupted)
            throws IOException {
        long printed = 0;
        boolean done = false;
        while (printed < count && !done && !interrupted.get()) {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
            Map<TopicPartition, Long> offsets = new HashMap<>();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                if (printed < count) {
                    Optional<RecordView> view = selector.select(record);
                    if (view.isPresent()) {
                        printer.print(view.get(), out);
                        printed++;
                    }
                    offsets.put(record.topicPartition(), record.offset() + 1);
                }
            }
            // Flush first, so that records lost in a broken pipe are not committed.
            out.flushToReader();
            if (!offsets.isEmpty()) {
                consumer.commitSync(offsets);
            }
            done = exitAtEnd
                    && records.isEmpty()
                    && (consumer.assignment().isEmpty() ? isUnassigned(client, consumer) : isAtEnd(consumer));
        }
    }

    /**
     * Returns whether all partitions are assigned to other members, so that this member will get none. An empty
     * assignment alone does not prove this, because the rebalance may still be in progress or the coordinator may not
     * know a new topic yet.
     */
    private boolean isUnassigned(RaftlogClient client, Consumer<byte[], byte[]> consumer) {
        GroupMembership membership = consumer.membership().orElseThrow();
        if (membership.epoch() == 0) {
            return false;
        }
        GroupDescription description = client.admin().describeGroup(group).join();
        long others = description.members().stream()
                .flatMap(member -> member.target().stream())
                .filter(partition -> partition.topic().equals(topic.name()))
                .count();
        return others >= topic.partitions().size()
                && description.members().stream()
                        .filter(member ->
                                member.memberId().equals(membership.memberId().toString()))
                        .anyMatch(member -> member.epoch() == description.epoch()
                                && member.assigned().isEmpty()
                                && member.target().isEmpty());
    }

    private static boolean isAtEnd(Consumer<byte[], byte[]> consumer) {
        Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
        return !ends.isEmpty()
                && ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }
}
