package io.raftlog.tools.cli.records;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.ConsumerRecords;
import io.raftlog.client.GroupMembership;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.StartFrom;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.format.LogPosition;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.Stdout;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Prints a topic as a member of a group. Records are committed after they were printed.
 *
 * @param exitAtEnd whether to end when all assigned partitions are read to their end, or no partition will be assigned
 */
record GroupReading(String group, Topic topic, LogPosition from, boolean exitAtEnd, long count) {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration LONGEST_GOODBYE = Duration.ofSeconds(10);

    void run(RaftlogClient client, Stdout out, RecordPrinter printer) throws IOException {
        Consumer<byte[], byte[]> consumer = client.consumer(Serdes.bytes(), Serdes.bytes())
                .group(group)
                .topics(topic.name())
                .startFrom(start())
                .commitManually()
                .build();
        AtomicBoolean interrupted = new AtomicBoolean();
        CountDownLatch left = new CountDownLatch(1);
        // On Ctrl-C: without leaving the group, the member would keep its partitions until its session times out.
        Thread goodbye = new Thread(
                () -> {
                    interrupted.set(true);
                    consumer.wakeup();
                    awaitEnd(left);
                },
                "interrupted");
        Runtime.getRuntime().addShutdownHook(goodbye);
        try (consumer) {
            read(client, consumer, out, printer, interrupted);
        } finally {
            left.countDown();
            if (!interrupted.get()) {
                Runtime.getRuntime().removeShutdownHook(goodbye);
            }
        }
    }

    private static void awaitEnd(CountDownLatch left) {
        try {
            // If leaving takes longer, the session timeout removes the member.
            var unused = left.await(LONGEST_GOODBYE.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private StartFrom start() {
        if (from instanceof LogPosition.Start) {
            return StartFrom.beginning();
        } else if (from instanceof LogPosition.End) {
            return StartFrom.end();
        } else if (from instanceof LogPosition.Time at) {
            return StartFrom.at(at.time());
        }
        throw CommandFailure.usage(
                "--from is where a new group begins: start, end or @TIME",
                "to move one that has begun:  raftlog group reset-offsets " + Names.shellWord(group));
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
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
            Map<TopicPartition, Long> shown = new HashMap<>();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                if (printed < count) {
                    printer.print(record, out);
                    shown.put(record.topicPartition(), record.offset() + 1);
                    printed++;
                }
            }
            // Before the commit: records that the reader never got must not be committed.
            out.flushToReader();
            if (!shown.isEmpty()) {
                consumer.commitSync(shown);
            }
            done = exitAtEnd
                    && records.isEmpty()
                    && (consumer.assignment().isEmpty() ? isLeftOut(client, consumer) : isAtEnd(consumer));
        }
    }

    /**
     * Whether other members have all partitions, so that none is left for this one. There may be other reasons for
     * having none yet: the assignment is not computed, a new topic is not known, or others still have to release
     * partitions.
     */
    private boolean isLeftOut(RaftlogClient client, Consumer<byte[], byte[]> consumer) {
        GroupMembership mine = consumer.membership().orElseThrow();
        if (mine.epoch() == 0) {
            return false;
        }
        GroupDescription now = client.admin().describeGroup(group).join();
        long others = now.members().stream()
                .flatMap(member -> member.target().stream())
                .filter(partition -> partition.topic().equals(topic.name()))
                .count();
        return others >= topic.partitions().size()
                && now.members().stream()
                        .filter(member ->
                                member.memberId().equals(mine.memberId().toString()))
                        .anyMatch(member -> member.epoch() == now.epoch()
                                && member.assigned().isEmpty()
                                && member.target().isEmpty());
    }

    private static boolean isAtEnd(Consumer<byte[], byte[]> consumer) {
        Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
        return !ends.isEmpty()
                && ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }
}
