package io.raftlog.chaos.bench;

import io.raftlog.chaos.bench.FailoverResult.Spread;
import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Topic;
import io.raftlog.tools.bench.Pacer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Repeatedly adds a member to a consumer group, and measures how long each partition delivers no records. */
public final class RebalanceBench {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration QUIET = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final RaftlogClient client;
    private final Topic topic;
    private final int partitions;
    private final String group = "bench-rebalance-" + UUID.randomUUID();
    private final List<Timeline> timelines = new ArrayList<>();
    private volatile boolean stopped;

    public RebalanceBench(RaftlogClient client, Topic topic) {
        this.client = client;
        this.topic = topic;
        this.partitions = topic.partitions().size();
        for (int i = 0; i < partitions; i++) {
            timelines.add(new Timeline());
        }
    }

    /**
     * The result of the benchmark.
     *
     * @param members the number of members, including the new one
     * @param settledMs the time that each join took
     * @param movedPauseMs the time without records, for each partition that was reassigned
     * @param othersGapMs the longest time without records, for each partition that kept its owner
     */
    public record Result(
            int members,
            int partitions,
            List<Arrival> arrivals,
            Spread settledMs,
            Spread movedPauseMs,
            Spread othersGapMs) {
        public Result {
            arrivals = List.copyOf(arrivals);
        }
    }

    /**
     * The measurements of one join.
     *
     * @param moved the number of partitions that moved to the new member
     * @param settledMs the time from the new member's first call until it had read a record of each of its partitions
     */
    public record Arrival(int moved, double settledMs, double medianPauseMs, double worstPauseMs) {}

    /** @param rate records per second, over all partitions */
    public Result run(int before, double rate, int arrivals) throws InterruptedException {
        Thread writer = new Thread(() -> write(rate), "bench-writer");
        writer.start();
        List<Member> members = new ArrayList<>();
        try {
            for (int i = 0; i < before; i++) {
                members.add(new Member(i));
            }
            await(() -> assigned(members) == partitions && timelines.stream().allMatch(each -> each.owner() >= 0));
            return arrivals(members, arrivals);
        } finally {
            stopped = true;
            writer.join();
            for (Member member : members) {
                member.thread.join();
            }
            client.admin().deleteGroup(group).join();
        }
    }

    private Result arrivals(List<Member> members, int count) throws InterruptedException {
        List<Arrival> arrivals = new ArrayList<>();
        List<Double> settled = new ArrayList<>();
        List<Double> pauses = new ArrayList<>();
        List<Double> gaps = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LockSupport.parkNanos(QUIET.toNanos());
            timelines.forEach(Timeline::measure);
            double settledMs = arrival(members);
            LockSupport.parkNanos(QUIET.toNanos());
            List<Double> now = new ArrayList<>();
            timelines.forEach(each -> each.result(now, gaps));
            Spread pause = Spread.of(now);
            arrivals.add(new Arrival(now.size(), settledMs, pause.median(), pause.worst()));
            settled.add(settledMs);
            pauses.addAll(now);
            departure(members);
        }
        return new Result(
                members.size() + 1, partitions, arrivals, Spread.of(settled), Spread.of(pauses), Spread.of(gaps));
    }

    /** @return milliseconds until the new member had read from all its partitions */
    private double arrival(List<Member> members) {
        long begun = System.nanoTime();
        Member joining = new Member(members.size());
        members.add(joining);
        int share = partitions / members.size();
        await(() -> assigned(members) == partitions
                && timelines.stream()
                                .filter(each -> each.owner() == joining.number)
                                .count()
                        >= share);
        return (System.nanoTime() - begun) / 1e6;
    }

    /** Removes the newest member, and waits until the others have taken over its partitions. */
    private void departure(List<Member> members) throws InterruptedException {
        Member last = members.remove(members.size() - 1);
        last.leaving = true;
        last.thread.join();
        await(() ->
                assigned(members) == partitions && timelines.stream().noneMatch(each -> each.owner() == last.number));
    }

    private static int assigned(List<Member> members) {
        return members.stream().mapToInt(member -> member.assigned).sum();
    }

    private static void await(BooleanSupplier settled) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!settled.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("the group did not settle within " + TIMEOUT);
            }
            LockSupport.parkNanos(5_000_000);
        }
    }

    /** Tracks the owner of a partition, and the gaps between the records that it delivers. */
    private static final class Timeline {
        private int owner = -1;
        private long lastNanos;
        private long maxGapNanos;
        private long pauseNanos;
        private boolean measuring;
        private boolean moved;

        synchronized void measure() {
            measuring = true;
            moved = false;
            maxGapNanos = 0;
            pauseNanos = 0;
        }

        synchronized void received(int member, long nowNanos) {
            if (measuring && owner != member) {
                moved = true;
                pauseNanos = Math.max(pauseNanos, nowNanos - lastNanos);
            } else {
                maxGapNanos = Math.max(maxGapNanos, nowNanos - lastNanos);
            }
            owner = member;
            lastNanos = nowNanos;
        }

        synchronized int owner() {
            return owner;
        }

        /**
         * Ends the measurement. Adds the pause to {@code pauses} if the partition moved, and otherwise its longest gap
         * to {@code gaps}, in milliseconds.
         */
        synchronized void result(List<Double> pauses, List<Double> gaps) {
            measuring = false;
            if (moved) {
                pauses.add(pauseNanos / 1e6);
            } else {
                gaps.add(maxGapNanos / 1e6);
            }
        }
    }

    private final class Member {
        private final int number;
        private final Thread thread;
        private volatile int assigned;
        private volatile boolean leaving;

        Member(int number) {
            this.number = number;
            this.thread = new Thread(this::read, "bench-member-" + number);
            thread.start();
        }

        private void read() {
            try (Consumer<byte[], byte[]> consumer = client.consumer(Serdes.bytes(), Serdes.bytes())
                    .group(group)
                    .topics(topic.name())
                    .build()) {
                while (!stopped && !leaving) {
                    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                        timelines.get(record.partition()).received(number, System.nanoTime());
                    }
                    assigned = consumer.assignment().size();
                }
            }
        }
    }

    private void write(double rate) {
        byte[] value = new byte[100];
        Pacer pacer = Pacer.ofRate(rate, System.nanoTime());
        try (Producer<byte[], byte[]> producer =
                client.producer(Serdes.bytes(), Serdes.bytes()).build()) {
            for (int i = 0; !stopped; i++) {
                pacer.awaitTurn(i);
                producer.send(
                        ProducerRecord.of(topic.name(), new byte[0], value).withPartition(i % partitions));
            }
        }
    }
}
