package io.raftlog.client.internal.producer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.client.internal.producer.PartitionLane.Next;
import io.raftlog.client.internal.producer.ProducerBatch.Status;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Runs the SDK's producer logic for one partition, in a simulation that provides the network and the clock. The records
 * of batch 7 have the values 7:0, 7:1 and so on.
 */
public final class SimulatedProducer {
    /** A batch in flight. */
    public static final class Sent {
        private final ProducerBatch batch;
        private final int attempt;
        private final ByteBuffer bytes;

        private Sent(ProducerBatch batch) {
            this.batch = batch;
            this.attempt = batch.attempts;
            this.bytes = batch.encode();
        }

        public ByteBuffer bytes() {
            return bytes.duplicate();
        }
    }

    /**
     * The result of a batch.
     *
     * @param baseOffset the batch's offset; empty if the batch failed
     * @param certainlyNot whether the batch failed and is known not to have been appended
     */
    public record Settled(int number, int count, Optional<Long> baseOffset, boolean certainlyNot) {}

    private final List<ProducerBatch> added = new ArrayList<>();
    private final List<ProducerBatch> settled = new ArrayList<>();
    private final PartitionLane lane = new PartitionLane("simulated/0", 5, settled::add);
    private long identities;

    /**
     * Adds a batch of {@code count} records.
     *
     * @param deadline the batch's deadline, on the clock that is passed to {@link #expire}
     */
    public void add(int count, long deadline) {
        RecordBatchBuilder records = new RecordBatchBuilder(CompressionCodec.NONE, 10_000);
        for (int i = 0; i < count; i++) {
            records.tryAppend(1_000, null, UTF_8.encode(added.size() + ":" + i), List.of());
        }
        ProducerBatch batch = new ProducerBatch(records, Collections.nCopies(count, NoCallback.INSTANCE), 0, deadline);
        added.add(batch);
        lane.add(batch);
    }

    public boolean isIdle() {
        return lane.isEmpty();
    }

    /** The batches to send now. */
    public List<Sent> send() {
        List<Sent> sent = new ArrayList<>();
        for (ProducerBatch batch : allToSend()) {
            sent.add(new Sent(batch));
        }
        return sent;
    }

    private List<ProducerBatch> allToSend() {
        List<ProducerBatch> all = new ArrayList<>();
        for (List<ProducerBatch> next = lane.nextToSend(1 << 20); !next.isEmpty(); next = lane.nextToSend(1 << 20)) {
            all.addAll(next);
        }
        return all;
    }

    public void appended(Sent sent, long baseOffset, boolean duplicate) {
        lane.appended(sent.batch, sent.attempt, baseOffset, duplicate);
    }

    /** Returns whether the producer must look for another leader. */
    public boolean refused(Sent sent, Refusal refusal) {
        return lane.refused(sent.batch, sent.attempt, Failure.of(refusal.code(), refusal.message()))
                == Next.FIND_LEADER;
    }

    /** Assigns a new producer id if one is needed. */
    public void identify() {
        if (lane.needsIdentity()) {
            lane.begin(new ProducerIdentity(++identities, (short) 0));
        }
    }

    public void loseWire() {
        lane.onDisconnect();
    }

    public void expire(long now) {
        lane.expire(now);
    }

    public int added() {
        return added.size();
    }

    /** Returns the results of the completed batches, in completion order. */
    public List<Settled> settled() {
        return settled.stream()
                .map(batch -> new Settled(
                        added.indexOf(batch),
                        batch.count(),
                        batch.status == Status.APPENDED ? Optional.of(batch.baseOffset) : Optional.empty(),
                        batch.failure != null && batch.failure.definite()))
                .toList();
    }

    private enum NoCallback implements DeliveryCallback {
        INSTANCE;

        @Override
        public void appended(long offset, boolean duplicate) {}

        @Override
        public void failed(Failure failure) {}
    }
}
