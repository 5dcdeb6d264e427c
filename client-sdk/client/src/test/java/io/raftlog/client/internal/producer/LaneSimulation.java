package io.raftlog.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.producer.ModelBroker.Request;
import io.raftlog.client.internal.producer.ModelBroker.Response;
import io.raftlog.client.internal.producer.PartitionLane.Next;
import io.raftlog.client.internal.producer.ProducerBatch.Status;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.record.ByteArrays;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;

/**
 * Simulates a {@link PartitionLane} against a {@link ModelBroker}. The network drops connections and responses,
 * delivers the requests of dropped connections late, and changes leaders.
 */
final class LaneSimulation {
    /** Optional faults. */
    enum Fault {
        /** The broker sometimes refuses a batch as too large, as if its limit kept changing. */
        TOO_LARGE,
        /** Batches reach their delivery deadline. */
        EXPIRY,
        /** The broker expires an idle producer. */
        PRODUCER_EXPIRY
    }

    private static final long[] DEADLINES_AFTER = {4, 15, 60};

    /** A connection that delivers requests in the order of sending, and responses in any order. */
    private static final class Connection {
        final Deque<Request> requests = new ArrayDeque<>();
        final List<Response> responses = new ArrayList<>();
        boolean open = true;
        boolean reached;
    }

    private final Random random;
    private final Set<Fault> faults;
    private final long deadlineAfter;
    private final ModelBroker broker = new ModelBroker();
    private final List<ProducerBatch> added = new ArrayList<>();
    private final List<ProducerBatch> settled = new ArrayList<>();
    private final Set<ProducerBatch> tooLarge = new HashSet<>();
    private final List<Connection> connections = new ArrayList<>();
    private final PartitionLane lane = new PartitionLane("model/0", 5, batch -> {
        settled.add(batch);
        batch.release();
    });
    private Connection current = connect();
    private long now;
    private long identities;

    LaneSimulation(long seed, Set<Fault> faults) {
        this.random = new Random(seed);
        this.faults = faults;
        this.deadlineAfter = DEADLINES_AFTER[random.nextInt(DEADLINES_AFTER.length)];
    }

    void run(int steps) {
        for (int i = 0; i < steps; i++) {
            step();
        }
        heal();
        verify();
    }

    private void step() {
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> add();
            case 3, 4, 5 -> send();
            case 6, 7, 8 -> deliver();
            case 9, 10, 11 -> response();
            case 12 -> giveIdentity();
            case 13 -> loseConnection();
            case 14 -> {
                now += random.nextInt(8);
                if (faults.contains(Fault.EXPIRY)) {
                    lane.expire(now);
                }
            }
            case 15 -> {
                if (faults.contains(Fault.PRODUCER_EXPIRY) && lane.isEmpty()) {
                    forget();
                }
            }
            default -> throw new AssertionError();
        }
    }

    private void add() {
        int count = 1 + random.nextInt(3);
        RecordBatchBuilder records = new RecordBatchBuilder(CompressionCodec.NONE, 200, Poisoned.ARRAYS);
        for (int i = 0; i < count; i++) {
            records.tryAppend(added.size(), null, ByteBuffer.allocate(10), List.of());
        }
        ProducerBatch batch =
                new ProducerBatch(records, Collections.nCopies(count, Ignoring.INSTANCE), 0, now + deadlineAfter);
        if (faults.contains(Fault.TOO_LARGE) && random.nextInt(8) == 0) {
            tooLarge.add(batch);
        }
        added.add(batch);
        lane.add(batch);
    }

    private void send() {
        for (ProducerBatch batch : allToSend()) {
            current.requests.add(new Request(
                    batch, batch.attempts, Objects.requireNonNull(batch.identity), batch.sequence, batch.encode()));
        }
    }

    private List<ProducerBatch> allToSend() {
        List<ProducerBatch> all = new ArrayList<>();
        for (List<ProducerBatch> next = lane.nextToSend(1 << 20); !next.isEmpty(); next = lane.nextToSend(1 << 20)) {
            all.addAll(next);
        }
        return all;
    }

    /** A request reaches the broker, on any connection, even one that the lane has abandoned. */
    private void deliver() {
        Connection connection = anyConnection();
        Request request = connection.requests.poll();
        if (request == null) {
            return;
        }
        assertThat(request.isIntact()).as("bytes in flight are not modified").isTrue();
        connection.reached = true;
        if (tooLarge.contains(request.batch()) && random.nextBoolean()) {
            connection.responses.add(ModelBroker.refuse(request, ErrorCode.RECORD_TOO_LARGE));
            return;
        }
        connection.responses.add(
                switch (random.nextInt(12)) {
                    case 0 -> ModelBroker.refuse(request, ErrorCode.NOT_LEADER);
                    case 1 -> ModelBroker.refuse(request, ErrorCode.BUSY);
                    case 2 -> {
                        if (random.nextBoolean()) {
                            broker.append(request);
                        }
                        yield ModelBroker.refuse(request, ErrorCode.LEADERSHIP_LOST);
                    }
                    default -> broker.append(request);
                });
    }

    private void response() {
        Connection connection = anyConnection();
        if (connection.open && !connection.responses.isEmpty()) {
            receive(connection.responses.remove(random.nextInt(connection.responses.size())));
        }
    }

    private void receive(Response response) {
        Request request = response.request();
        if (response.failure().isEmpty()) {
            lane.appended(request.batch(), request.attempt(), response.baseOffset(), response.duplicate());
        } else {
            Next next = lane.refused(
                    request.batch(), request.attempt(), response.failure().get());
            if (next == Next.FIND_LEADER) {
                current = connect();
            }
        }
    }

    private void giveIdentity() {
        if (lane.needsIdentity()) {
            lane.begin(new ProducerIdentity(++identities, (short) 0));
        }
    }

    private void loseConnection() {
        current.open = false;
        if (!current.reached && random.nextBoolean()) {
            // The connection was never established.
            current.requests.clear();
            lane.onDisconnect(Failure.of(ErrorCode.UNREACHABLE, "connection refused"));
            current = connect();
            return;
        }
        if (random.nextBoolean()) {
            current.requests.clear();
        }
        lane.onDisconnect();
        current = connect();
    }

    private void forget() {
        // Drop all in-flight requests, because producer state expires only long after the producer's last request.
        connections.forEach(each -> each.requests.clear());
        broker.forgetProducers();
    }

    /** A random connection, usually the current one. */
    private Connection anyConnection() {
        return random.nextInt(3) > 0 ? current : connections.get(random.nextInt(connections.size()));
    }

    private Connection connect() {
        Connection connection = new Connection();
        connections.add(connection);
        return connection;
    }

    /** Runs without faults until all batches are settled. */
    private void heal() {
        for (int round = 0; round < 10 * added.size() + 100 && !lane.isEmpty(); round++) {
            giveIdentity();
            send();
            for (Request request = current.requests.poll(); request != null; request = current.requests.poll()) {
                current.responses.add(broker.append(request));
            }
            for (Response response : List.copyOf(current.responses)) {
                current.responses.remove(response);
                receive(response);
            }
        }
        // Deliver the remaining delayed requests.
        connections.forEach(each -> each.requests.forEach(request -> {
            assertThat(request.isIntact())
                    .as("bytes in flight are not modified")
                    .isTrue();
            broker.append(request);
        }));
    }

    private void verify() {
        assertThat(settled).as("each batch is settled once, in order").containsExactlyElementsOf(added);
        assertThat(broker.log()).as("no batch is appended twice").doesNotHaveDuplicates();
        List<ProducerBatch> acknowledged =
                settled.stream().filter(each -> each.status == Status.APPENDED).toList();
        assertThat(broker.log().stream().filter(acknowledged::contains).toList())
                .as("acknowledged batches are in the log, in order")
                .isEqualTo(acknowledged);
        long offset = 0;
        for (ProducerBatch batch : broker.log()) {
            if (batch.status == Status.APPENDED) {
                assertThat(batch.baseOffset).isEqualTo(offset);
            }
            offset += batch.count();
        }
        for (ProducerBatch batch : settled) {
            Failure failure = batch.failure;
            if (failure != null && failure.definite()) {
                assertThat(broker.log())
                        .as("a definitely failed batch is not in the log")
                        .doesNotContain(batch);
            }
        }
        if (faults.isEmpty()) {
            assertThat(acknowledged)
                    .as("no batch fails unless a fault is enabled")
                    .hasSameSizeAs(added);
        }
    }

    /** Overwrites each array when it is released, to expose a use after release. */
    private enum Poisoned implements ByteArrays {
        ARRAYS;

        @Override
        public byte[] take(int length) {
            return new byte[length];
        }

        @Override
        public void release(byte[] array) {
            Arrays.fill(array, (byte) -1);
        }
    }

    private enum Ignoring implements DeliveryCallback {
        INSTANCE;

        @Override
        public void appended(long offset, boolean duplicate) {}

        @Override
        public void failed(Failure failure) {}
    }
}
