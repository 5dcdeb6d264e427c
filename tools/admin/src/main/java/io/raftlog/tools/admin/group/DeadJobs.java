package io.raftlog.tools.admin.group;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.common.Futures;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Counts, reads and retries the dead records of a queue, or a part of them. It holds one page of them at a time, because they may be
 * millions.
 *
 * <p>Thread-safe. Methods block, and throw {@link CommandFailure}, or {@link ExecutionException} with the client's exception.
 */
public final class DeadJobs {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_IN_FLIGHT = 64;
    private static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    /** Each part that is null selects all. */
    public record Selection(
            String queue,
            @Nullable String topic,
            @Nullable Integer partition,
            @Nullable Long offset) {
        /** Adds the selection to a command. */
        public ShellCommand command(String name) {
            ShellCommand command = ShellCommand.of(name, queue);
            command = topic == null ? command : command.with("-t", topic);
            command = partition == null ? command : command.with("-p", partition);
            return offset == null ? command : command.with("--offset", offset);
        }

        private boolean includes(TopicPartition each) {
            return (topic == null || each.topic().equals(topic))
                    && (partition == null || each.partition() == partition);
        }
    }

    /** A dead record with its content. */
    public record Job(RecordView record, int deliveries, String reason) {}

    /** A place in the order of topics, partitions and offsets. */
    public record Position(TopicPartition partition, long offset) {}

    private final RaftlogClient client;
    private final Selection selection;
    private final QueueCounts total;
    private final boolean coversAll;

    /** The selected partitions that have dead records, or whose leader has not told. */
    private final List<GroupLag.Partition> partitions;

    public DeadJobs(RaftlogClient client, GroupLag lag, Selection selection) {
        this.client = client;
        this.selection = selection;
        this.coversAll = lag.records().isPresent();
        this.total = lag.queue()
                .orElseThrow(() -> CommandFailure.failed(
                        "\"" + Names.printable(selection.queue())
                                + "\" is a consumer group, and only a queue has dead records",
                        "see the queues:  raftlog group list"));
        this.partitions = lag.partitions().stream()
                .filter(each -> selection.includes(each.partition()))
                .filter(each -> !each.problem().isEmpty() || listed(each) > 0)
                .sorted(Comparator.comparing(GroupLag.Partition::partition, ORDER))
                .toList();
    }

    private static long listed(GroupLag.Partition partition) {
        return partition
                .queue()
                .map(counts -> counts.dead() - counts.unlisted())
                .orElse(0L);
    }

    /** False if the queue has a topic that the user may not describe, or a partition that does not respond. */
    public boolean coversAll() {
        return coversAll;
    }

    /** Tells of the dead records that can be neither read nor retried, if there are any. */
    public Optional<String> warning() {
        return total.unlisted() == 0
                ? Optional.empty()
                : Optional.of(Units.count(total.unlisted())
                        + " older dead records were dropped from the list at cluster level 1. To get them again:  "
                        + ShellCommand.of("group reset-offsets", selection.queue()));
    }

    /** Fails if a partition does not respond, because the number would be too low. */
    public long count() throws ExecutionException, InterruptedException {
        for (GroupLag.Partition each : partitions) {
            if (!each.problem().isEmpty()) {
                throw CommandFailure.failed(
                        each.partition() + ": " + each.problem(),
                        "try again, or select other partitions with -t and -p");
            }
        }
        return selection.offset() == null
                ? partitions.stream().mapToLong(DeadJobs::listed).sum()
                : firstRanges().size();
    }

    /** Returns the number of records that were dead. A record that dies again meanwhile is not retried twice. */
    public long retry() throws ExecutionException, InterruptedException {
        List<DeadRecords> spans = firstRanges().stream()
                .map(first -> selection.offset() == null ? within(first, first.firstOffset(), Long.MAX_VALUE) : first)
                .toList();
        return Futures.inBatches(spans, MAX_IN_FLIGHT, span -> client.admin().retryDeadRecords(selection.queue(), span))
                .get()
                .stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    private List<DeadRecords> firstRanges() throws ExecutionException, InterruptedException {
        return Futures.inBatches(partitions, MAX_IN_FLIGHT, each -> ranges(each.partition(), 0, 1)).get().stream()
                .flatMap(List::stream)
                .toList();
    }

    private CompletableFuture<List<DeadRecords>> ranges(TopicPartition partition, long from, int maxRanges) {
        Long only = selection.offset();
        if (only == null) {
            return client.admin().deadRecords(selection.queue(), partition, from, maxRanges);
        }
        return client.admin()
                .deadRecords(selection.queue(), partition, only, 1)
                .thenApply(ranges -> ranges.stream()
                        .filter(range -> range.firstOffset() <= only && only < range.endOffset())
                        .map(range -> within(range, only, only + 1))
                        .toList());
    }

    private static DeadRecords within(DeadRecords range, long first, long end) {
        return new DeadRecords(range.partition(), range.topicId(), first, end, range.deliveries(), range.rejected());
    }

    /**
     * Reads up to {@code limit} dead offsets. Those of compacted or aborted records are left out.
     *
     * @param from inclusive; empty for the beginning
     * @return the next dead offset; empty if there is none
     */
    public Optional<Position> read(Optional<Position> from, int limit, java.util.function.Consumer<Job> action)
            throws ExecutionException, InterruptedException {
        long left = limit;

        try (Consumer<byte[], byte[]> consumer =
                client.consumer(Serdes.bytes(), Serdes.bytes()).build()) {

            for (GroupLag.Partition each : partitions) {
                TopicPartition partition = each.partition();
                int order = from.map(start -> ORDER.compare(partition, start.partition()))
                        .orElse(1);
                if (order < 0) {
                    continue;
                }
                var page = new ArrayDeque<DeadRecords>();
                long first = order == 0 ? from.orElseThrow().offset() : 0;
                for (DeadRecords range : ranges(partition, first, (int) Math.min(left + 1, Integer.MAX_VALUE))
                        .get()) {
                    long count = Math.min(left, range.count());
                    left -= count;
                    if (count > 0) {
                        page.add(within(range, range.firstOffset(), range.firstOffset() + count));
                    }
                    if (count < range.count()) {
                        read(consumer, partition, page, action);
                        return Optional.of(new Position(partition, range.firstOffset() + count));
                    }
                }
                read(consumer, partition, page, action);
            }
        }
        return Optional.empty();
    }

    /** Ranges that lie close together come with one fetch. */
    private static void read(
            Consumer<byte[], byte[]> consumer,
            TopicPartition partition,
            Deque<DeadRecords> ranges,
            java.util.function.Consumer<Job> action) {
        consumer.assign(List.of(partition));
        long position = -1;
        long progressNanos = System.nanoTime();
        while (!ranges.isEmpty()) {
            if (position < ranges.getFirst().firstOffset()) {
                position = ranges.getFirst().firstOffset();
                consumer.seek(partition, position);
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_TIMEOUT)) {
                dropBelow(record.offset(), ranges);
                DeadRecords range = ranges.peekFirst();
                if (range != null && range.firstOffset() <= record.offset()) {
                    action.accept(new Job(
                            RecordView.of(record),
                            range.deliveries(),
                            range.rejected() ? "rejected" : "delivery limit"));
                }
            }
            if (consumer.position(partition) > position) {
                position = consumer.position(partition);
                progressNanos = System.nanoTime();
                dropBelow(position, ranges);
            } else if (System.nanoTime() - progressNanos > READ_TIMEOUT.toNanos()) {
                throw CommandFailure.of(
                        ErrorCode.READ_UNAVAILABLE,
                        "the leader of " + partition + " has not sent the dead records",
                        "try again");
            }
        }
    }

    private static void dropBelow(long offset, Deque<DeadRecords> ranges) {
        while (!ranges.isEmpty() && ranges.getFirst().endOffset() <= offset) {
            ranges.removeFirst();
        }
    }
}
