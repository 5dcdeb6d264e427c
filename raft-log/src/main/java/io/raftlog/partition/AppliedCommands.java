package io.raftlog.partition;

import io.raftlog.log.remote.RemoteHistory;
import io.raftlog.log.remote.RemoteSegments;
import io.raftlog.partition.queue.PartitionQueues;
import io.raftlog.partition.v1.UploadsRequest;
import io.raftlog.raft.EntryPosition;
import io.raftlog.record.RecordBatch;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The applied state of a partition, with the position of the last applied Raft entry. State and position change
 * atomically, so a snapshot of them is consistent and no command is applied twice.
 *
 * <p>Thread-safe; changed by the apply thread alone, except in {@link #listEarly}.
 */
final class AppliedCommands {
    private static final Comparator<EpochStart> BY_START_OFFSET = Comparator.comparingLong(EpochStart::startOffset);

    private final PartitionState state;
    private @Nullable EntryPosition position;
    private volatile long nextOffset;
    private volatile long logStartOffset;
    private volatile long lastStableOffset;
    private volatile RemoteSegments remote;

    private AppliedCommands(PartitionState state, @Nullable EntryPosition position) {
        this.state = state;
        this.position = position;
        this.nextOffset = state.nextOffset();
        this.logStartOffset = state.logStartOffset();
        this.lastStableOffset = state.lastStableOffset();
        this.remote = state.remote();
    }

    static AppliedCommands none() {
        return new AppliedCommands(new PartitionState(), null);
    }

    static AppliedCommands upTo(PartitionCheckpoint checkpoint) {
        return new AppliedCommands(PartitionState.of(checkpoint), checkpoint.applied());
    }

    /** Applies a command. Returns false, and changes nothing, if the entry was already applied. */
    synchronized boolean apply(EntryPosition at, PartitionLogCommand command) {
        if (isApplied(at)) {
            return false;
        }
        state.evolve(command);
        position = at;
        nextOffset = state.nextOffset();
        logStartOffset = state.logStartOffset();
        lastStableOffset = state.lastStableOffset();
        remote = state.remote();
        return true;
    }

    /** Advances the applied position over a Raft entry that carries no command. */
    synchronized void pass(EntryPosition at) {
        if (!isApplied(at)) {
            position = at;
        }
    }

    private boolean isApplied(EntryPosition at) {
        return isApplied(at.index());
    }

    private boolean isApplied(long index) {
        return position != null && index <= position.index();
    }

    /** The last applied entry; empty before the first. */
    synchronized Optional<EntryPosition> position() {
        return Optional.ofNullable(position);
    }

    /** A snapshot of the state and its position; empty before the first entry is applied. */
    synchronized Optional<PartitionCheckpoint> checkpoint() {
        return position().map(state::checkpoint);
    }

    synchronized PartitionState stateCopy() {
        return state.copy();
    }

    synchronized Optional<EpochEnd> endOf(int epoch, int leaderEpoch) {
        return state.endOf(epoch, leaderEpoch);
    }

    /** The offset after the records of a leader epoch and of all earlier ones. */
    synchronized long endOfEpoch(int epoch) {
        return state.endOf(epoch, Integer.MAX_VALUE).map(EpochEnd::endOffset).orElse(nextOffset);
    }

    synchronized int epochAt(long offset, int leaderEpoch) {
        return state.epochAt(offset, leaderEpoch);
    }

    /** The leader epoch of an applied record; {@link RecordBatch#NO_LEADER_EPOCH} if it is deleted or not applied yet. */
    synchronized int epochOf(long offset) {
        if (offset < logStartOffset || offset >= nextOffset) {
            return RecordBatch.NO_LEADER_EPOCH;
        }
        // Each batch that is read asks, and a log may have thousands of epochs.
        List<EpochStart> epochs = state.epochs();
        int found = Collections.binarySearch(epochs, new EpochStart(0, offset), BY_START_OFFSET);
        int floor = found >= 0 ? found : -found - 2;
        return floor < 0 ? RecordBatch.NO_LEADER_EPOCH : epochs.get(floor).epoch();
    }

    synchronized PartitionState speculativeCopy(InFlightProducers producers) {
        return state.copyWith(producers);
    }

    /** A copy of the producers, so that a scan does not block the apply thread. */
    synchronized ProducerTable producers() {
        return state.producers().copy();
    }

    /** A copy of one producer's state; null if there is none. */
    synchronized @Nullable ProducerSequence producer(long producerId) {
        return state.producers().get(producerId);
    }

    synchronized int producerCount() {
        return state.producers().size();
    }

    /** Includes the queues, which share the heap of the producers. */
    synchronized Map<String, Long> producerBytes() {
        Map<String, Long> bytes = new HashMap<>(state.producers().heapBytes());
        state.queues().forEachHeap((owner, held) -> bytes.merge(owner, held, Long::sum));
        return bytes;
    }

    /** A copy of the queues. */
    synchronized PartitionQueues queues() {
        return new PartitionQueues(state.queues().toProto(), logStartOffset);
    }

    boolean hasProducersIdleSince(long offset) {
        return producers().anyMatch(producer -> producer.isIdleSince(offset));
    }

    synchronized long truncatedTerm() {
        return state.truncatedTerm();
    }

    synchronized long compactionLimit() {
        return state.compactionLimit();
    }

    long nextOffset() {
        return nextOffset;
    }

    long lastStableOffset() {
        return lastStableOffset;
    }

    long logStartOffset() {
        return logStartOffset;
    }

    RemoteSegments remote() {
        return remote;
    }

    /** What tiering needs of the state, at one moment. */
    synchronized RemoteHistory.Log bounds() {
        return new RemoteHistory.Log(logStartOffset, nextOffset, remote);
    }

    /** Describes this state to a leader, which answers with {@link #uploadsFor}. */
    synchronized UploadsRequest uploadsRequest() {
        return UploadsRequest.newBuilder()
                .setAppliedIndex(position == null ? -1 : position.index())
                .setRemoteEndOffset(remote.endOffset())
                .setNextOffset(nextOffset)
                .setLastEpoch(epochOf(nextOffset - 1))
                .setTruncatedTerm(state.truncatedTerm())
                .build();
    }

    /** Returns none unless the follower's state precedes this one: it will delete its records because the objects have the same. */
    synchronized RemoteSegments uploadsFor(UploadsRequest follower) {
        return isApplied(follower.getAppliedIndex())
                        && follower.getTruncatedTerm() == state.truncatedTerm()
                        && follower.getLastEpoch() != RecordBatch.NO_LEADER_EPOCH
                        && follower.getLastEpoch() == epochOf(follower.getNextOffset() - 1)
                ? remote.uploadsFor(follower.getRemoteEndOffset(), follower.getNextOffset())
                : RemoteSegments.NONE;
    }

    /** Lists a leader's answer, unless the state has changed since the request. Returns whether the list has grown. */
    synchronized boolean listEarly(UploadsRequest request, RemoteSegments uploads) {
        if (uploads.endOffset() <= remote.endOffset() || remote.startLost() || !request.equals(uploadsRequest())) {
            return false;
        }
        state.listEarly(uploads);
        remote = state.remote();
        return true;
    }
}
