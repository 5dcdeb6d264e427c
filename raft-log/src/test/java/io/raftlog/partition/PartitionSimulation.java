package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.producer.SimulatedProducer;
import io.raftlog.client.internal.producer.SimulatedProducer.Sent;
import io.raftlog.client.internal.producer.SimulatedProducer.Settled;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates a producer, three replicas and readers. Messages are lost, delayed and duplicated, leaders change at any
 * point, and nodes are partitioned and lose power. Deterministic for a given seed.
 */
final class PartitionSimulation {
    private static final long[] DEADLINES_AFTER = {30, 150, 100_000};

    private record Request(Sent sent, long sentAt) {}

    private record Response(Sent sent, AppendResult result) {}

    /** A connection to one live node. Requests arrive in order, responses in any order. */
    private static final class Connection {
        final SimulatedReplica node;
        final Deque<Request> requests = new ArrayDeque<>();
        final List<Response> responses = new ArrayList<>();
        boolean receiving = true;
        boolean broken;

        Connection(SimulatedReplica node) {
            this.node = node;
        }
    }

    private final Random random;
    private final SimulatedGroup group;
    private final SimulatedProducer producer = new SimulatedProducer();
    private final List<Connection> connections = new ArrayList<>();
    private final SimulatedReaders readers = new SimulatedReaders();

    private final long deadlineAfter;
    /** Whether idle producers expire. */
    private final boolean expiresProducers;

    private final ExpirationChecker expiration;
    private Connection current;
    private long now;

    private final Counts counts;

    /** Event counters, accumulated over several runs. */
    static final class Counts {
        int acknowledged;
        int duplicates;
        int reads;
        /** Records that were written but withheld from a reader, and were later truncated. */
        int withheld;

        int crashes;
        int elections;
        int expired;
        int unknown;
    }

    PartitionSimulation(long seed) throws IOException {
        this(seed, new Counts());
    }

    PartitionSimulation(long seed, Counts counts) throws IOException {
        this.counts = counts;
        random = new Random(seed);
        group = new SimulatedGroup(random);
        deadlineAfter = DEADLINES_AFTER[random.nextInt(DEADLINES_AFTER.length)];
        expiresProducers = random.nextBoolean();
        expiration = new ExpirationChecker(deadlineAfter);
        current = connect(likelyLeader());
    }

    void run(int steps) throws IOException {
        group.elect();
        for (int i = 0; i < steps; i++) {
            step();
        }
        heal();
        verify();
        counts.elections += group.elections();
        counts.expired += group.nodes().get(0).expired();
    }

    private void step() throws IOException {
        now++;
        SimulatedReplica node = group.any();
        switch (random.nextInt(62)) {
            case 0, 1, 2 -> producer.add(1 + random.nextInt(3), now + deadlineAfter);
            case 3, 4, 5 -> send();
            case 6, 7, 8, 9, 10 -> deliver(anyConnection());
            case 11, 12, 13 -> receive(anyConnection());
            case 14 -> producer.identify();
            case 15 -> producer.expire(now);
            case 16 -> loseConnection();
            case 17, 18, 19, 20, 21 -> runOrCrash(node, () -> node.work(1 + random.nextInt(3)));
            case 22, 23, 24, 25, 26, 27 -> group.replicate(node, group.any(), random.nextInt(4));
            case 28, 29, 30 -> group.commit(node);
            case 31, 32, 33, 34 -> runOrCrash(node, node::apply);
            case 35, 36, 39, 40 -> read(random.nextBoolean() ? node : group.leader());
            case 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 53, 54, 55, 56, 57, 58 -> progress();
            case 37 -> runOrCrash(node, node::checkpoint);
            case 38 -> {
                if (random.nextInt(3) == 0) {
                    group.elect();
                }
            }
            case 59 -> expireIdleProducers(random.nextBoolean() ? node : group.leader());
            case 60 -> {
                if (random.nextBoolean()) {
                    group.cutOrReconnect(likelyLeader());
                }
            }
            default -> {
                if (random.nextInt(8) == 0) {
                    crash(node);
                } else if (random.nextInt(8) == 0) {
                    node.crashAfter(1 + random.nextInt(20));
                }
            }
        }
    }

    private void progress() throws IOException {
        try {
            group.progress();
        } catch (UncheckedIOException e) {
            // The exception does not say which node's disk crashed, so crash all nodes.
            assertThat(e).hasCauseInstanceOf(SimulatedDisk.CrashedException.class);
            for (SimulatedReplica node : group.nodes()) {
                crash(node);
            }
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    /** Runs the work, and crashes the node if its simulated disk loses power meanwhile. */
    private void runOrCrash(SimulatedReplica node, Work work) throws IOException {
        try {
            work.run();
        } catch (SimulatedDisk.CrashedException e) {
            crash(node);
        } catch (UncheckedIOException e) {
            assertThat(e).hasCauseInstanceOf(SimulatedDisk.CrashedException.class);
            crash(node);
        }
    }

    private void crash(SimulatedReplica node) throws IOException {
        counts.crashes++;
        node.crash(random);
        for (Connection connection : connections) {
            if (connection.node == node) {
                connection.broken = true;
                connection.requests.clear();
                connection.responses.clear();
            }
        }
        if (current.broken) {
            producer.loseWire();
            current = connect(likelyLeader());
        }
    }

    private void expireIdleProducers(SimulatedReplica node) throws IOException {
        if (!expiresProducers) {
            return;
        }
        if (random.nextInt(3) == 0) {
            // Deliver some or all messages in flight, then stay idle for about the expiration time.
            for (int i = random.nextInt(40); i > 0; i--) {
                send();
                deliver(current);
                progress();
                receive(current);
            }
            runOrCrash(node, () -> checkExpiration(node));
            now += expiration.steps() / 2 + random.nextLong(expiration.steps());
        }
        runOrCrash(node, () -> checkExpiration(node));
    }

    private void checkExpiration(SimulatedReplica node) {
        node.replica().maintainer().expireProducers(now, expiration.duration(), 0);
    }

    private void send() {
        if (expiresProducers) {
            // Time out old batches, because a producer that retried forever could never expire.
            producer.expire(now);
        }
        producer.send().forEach(sent -> current.requests.add(new Request(sent, now)));
    }

    private void deliver(Connection connection) {
        Request request = connection.requests.poll();
        if (request == null || (expiresProducers && expiration.isLostInTransit(request.sentAt(), now))) {
            return;
        }
        Sent sent = request.sent();
        boolean upToDate = connection.node.leads && connection.node == group.leader();
        CompletableFuture<AppendResult> appended = connection.node.replica().append(sent.bytes());
        if (upToDate && appended.isDone() && isUnknown(appended.join())) {
            counts.unknown++;
            expiration.unknown(sent.bytes(), now);
        }
        appended.thenAccept(result -> {
            if (result instanceof AppendResult.Appended) {
                expiration.acknowledged(sent.bytes(), request.sentAt());
            }
            if (!connection.broken) {
                connection.responses.add(new Response(sent, result));
            }
        });
    }

    private static boolean isUnknown(AppendResult result) {
        return result instanceof AppendResult.Refused refused
                && refused.refusal().code() == ErrorCode.UNKNOWN_PRODUCER;
    }

    private void receive(Connection connection) {
        if (!connection.receiving || connection.responses.isEmpty()) {
            return;
        }
        Response response = connection.responses.remove(random.nextInt(connection.responses.size()));
        if (response.result() instanceof AppendResult.Appended appended) {
            counts.acknowledged++;
            counts.duplicates += appended.duplicate() ? 1 : 0;
            producer.appended(response.sent(), appended.baseOffset(), appended.duplicate());
        } else if (producer.refused(response.sent(), ((AppendResult.Refused) response.result()).refusal())) {
            current = connect(likelyLeader());
        }
    }

    /** Drops the producer's connection. Requests that the node has already received may still take effect. */
    private void loseConnection() {
        current.receiving = false;
        if (random.nextBoolean()) {
            current.requests.clear();
        }
        producer.loseWire();
        current = connect(likelyLeader());
    }

    private SimulatedReplica likelyLeader() {
        return random.nextInt(4) > 0 ? group.leader() : group.any();
    }

    private Connection anyConnection() {
        return random.nextInt(3) > 0 ? current : connections.get(random.nextInt(connections.size()));
    }

    private Connection connect(SimulatedReplica node) {
        Connection connection = new Connection(node);
        connections.add(connection);
        return connection;
    }

    private void read(SimulatedReplica node) throws IOException {
        long from = random.nextInt((int) node.machine().highWatermark().offset() + 1);
        counts.reads += readers.read(node, from) ? 1 : 0;
    }

    /** Ends all faults, elects a leader, and completes everything in flight. */
    private void heal() throws IOException {
        group.reconnect();
        for (SimulatedReplica node : group.nodes()) {
            crash(node);
        }
        while (group.nodes().stream().noneMatch(node -> node.leads)) {
            group.elect();
        }
        group.settle();
        for (int round = 0; round < 20 * producer.added() + 100 && !producer.isIdle(); round++) {
            producer.identify();
            send();
            while (!current.requests.isEmpty()) {
                deliver(current);
            }
            group.settle();
            while (!current.responses.isEmpty()) {
                receive(current);
            }
        }
        assertThat(producer.isIdle()).as("all batches are completed").isTrue();
        connections.forEach(late -> {
            while (!late.requests.isEmpty()) {
                deliver(late);
            }
        });
        group.settle();
    }

    private void verify() throws IOException {
        SimulatedReplica first = group.nodes().get(0);
        Map<Long, String> log = contentOf(first);
        for (SimulatedReplica node : group.nodes()) {
            assertThat(contentOf(node)).as("node %d, and node 1", node.id).isEqualTo(log);
            assertThat(node.machine().applied().stateCopy())
                    .as("state of node %d, and of node 1", node.id)
                    .isEqualTo(first.machine().applied().stateCopy());
        }
        assertThat(log.keySet()).as("no gaps").hasSize((int)
                first.machine().highWatermark().offset());
        assertThat(log.values()).as("no duplicates").doesNotHaveDuplicates();
        readers.verify(log);
        counts.withheld += readers.withheldAndTruncated(log);
        verifySettled(log);
    }

    private void verifySettled(Map<Long, String> log) {
        List<Settled> settled = producer.settled();
        assertThat(settled).as("one result per batch").hasSize(producer.added());
        long end = 0;
        for (int number = 0; number < settled.size(); number++) {
            Settled batch = settled.get(number);
            assertThat(batch.number()).as("in order").isEqualTo(number);
            if (batch.baseOffset().isPresent()) {
                long base = batch.baseOffset().get();
                assertThat(base).as("acknowledged in the order of sending").isGreaterThanOrEqualTo(end);
                for (int i = 0; i < batch.count(); i++) {
                    assertThat(log).as("acknowledged records are in the log").containsEntry(base + i, number + ":" + i);
                }
                end = base + batch.count();
            }
            if (batch.certainlyNot()) {
                assertThat(log.values())
                        .as("refused records are not in the log")
                        .doesNotContain(number + ":0");
            }
        }
    }

    private static Map<Long, String> contentOf(SimulatedReplica node) throws IOException {
        Map<Long, String> all = new HashMap<>();
        long end = node.machine().highWatermark().offset();
        while (all.size() < end) {
            int before = all.size();
            all.putAll(SimulatedReaders.valuesIn(
                    node.machine().log().find(before, end, 1 << 20).read()));
            assertThat(all).as("offset %d of node %d", before, node.id).hasSizeGreaterThan(before);
        }
        return all;
    }
}
