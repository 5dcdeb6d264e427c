package io.raftlog.raft.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** One node reads a state from another in chunks. */
class StateChunksProperties {
    private static final UUID GROUP = new UUID(17, 42);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int HEADER_BYTES = 20;

    /** The node with the state, and its clock. */
    private static final class Source {
        final List<Runnable> delayedTasks = new ArrayList<>();
        final ServedStates served;
        ByteString state;
        int created;
        int replies;

        Source(byte[] state, int chunkBytes) {
            this.state = ByteString.copyFrom(state);
            this.served = new ServedStates(
                    groupId -> {
                        created++;
                        return this.state;
                    },
                    chunkBytes,
                    delayedTasks::add);
        }

        CompletableFuture<ByteString> call(ByteString request) {
            try {
                replies++;
                return CompletableFuture.completedFuture(
                        served.chunk(StateRequest.decode(request)).encode());
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        CompletableFuture<ByteString> read() {
            return read(reply -> reply);
        }

        CompletableFuture<ByteString> read(UnaryOperator<ByteString> inTransit) {
            return StateDownload.start(GROUP, request -> call(request).thenApply(inTransit));
        }

        void runDelayedTasks() {
            List<Runnable> due = List.copyOf(delayedTasks);
            delayedTasks.clear();
            due.forEach(Runnable::run);
        }
    }

    @Property
    void chunksOfAnySizeGiveTheWholeState(
            @ForAll @Size(max = 300) byte[] state, @ForAll @IntRange(min = 1, max = 400) int chunkBytes) {
        var source = new Source(state, chunkBytes);

        assertThat(source.read())
                .succeedsWithin(DEADLINE)
                .extracting(ByteString::toByteArray)
                .isEqualTo(state);
        assertThat(source.created).isEqualTo(1);
        assertThat(source.replies).isEqualTo(Math.max(1, (state.length + chunkBytes - 1) / chunkBytes));
    }

    @Property
    void aByteThatChangesInTransferIsDetected(
            @ForAll @Size(min = 1, max = 100) byte[] state,
            @ForAll @IntRange(min = 1, max = 50) int chunkBytes,
            @ForAll @IntRange(max = 99) int changed,
            @ForAll @IntRange(max = 7) int bit) {
        var source = new Source(state, chunkBytes);
        int at = changed % state.length;

        CompletableFuture<ByteString> read = source.read(reply ->
                source.replies == at / chunkBytes + 1 ? flipped(reply, HEADER_BYTES + at % chunkBytes, bit) : reply);

        assertThat(read).failsWithin(DEADLINE).withThrowableThat().withMessageContaining("CRC");
    }

    @Property
    void aDamagedReplyNeverGivesAWrongState(
            @ForAll @Size(min = 1, max = 100) byte[] state,
            @ForAll @IntRange(min = 1, max = 50) int chunkBytes,
            @ForAll @IntRange(min = 1, max = 5) int reply,
            @ForAll @IntRange(max = HEADER_BYTES) int changed,
            @ForAll @IntRange(max = 7) int bit)
            throws Exception {
        var source = new Source(state, chunkBytes);

        CompletableFuture<ByteString> read =
                source.read(bytes -> source.replies == reply ? flipped(bytes, changed, bit) : bytes);

        assertThat(read).isDone();
        if (!read.isCompletedExceptionally()) {
            assertThat(read.get().toByteArray()).isEqualTo(state);
        }
    }

    private static ByteString flipped(ByteString bytes, int at, int bit) {
        byte[] changed = bytes.toByteArray();
        changed[at] ^= (byte) (1 << bit);
        return ByteString.copyFrom(changed);
    }

    @Property
    void aDownloadRestartsIfTheSourceDropsItsState(
            @ForAll @Size(min = 10, max = 60) byte[] state,
            @ForAll @Size(max = 60) byte[] next,
            @ForAll @IntRange(min = 1, max = 9) int chunkBytes,
            @ForAll @IntRange(min = 1, max = 3) int droppedAfter) {
        var source = new Source(state, chunkBytes);

        CompletableFuture<ByteString> read = source.read(reply -> {
            if (source.replies == Math.min(droppedAfter, (state.length - 1) / chunkBytes)) {
                source.state = ByteString.copyFrom(next);
                source.runDelayedTasks();
                source.runDelayedTasks();
            }
            return reply;
        });

        assertThat(read)
                .succeedsWithin(DEADLINE)
                .extracting(ByteString::toByteArray)
                .isEqualTo(next);
        assertThat(source.created).isEqualTo(2);
    }

    @Example
    void aDownloadFailsIfTheStateIsDroppedRepeatedly() {
        var source = new Source(new byte[10], 1);

        CompletableFuture<ByteString> read = source.read(reply -> {
            source.runDelayedTasks();
            source.runDelayedTasks();
            return reply;
        });

        assertThat(read).failsWithin(DEADLINE).withThrowableThat().withMessageContaining("dropped 5 times");
    }

    @Example
    void aStateIsKeptOnlyWhileItIsBeingRead() throws Exception {
        var source = new Source(new byte[10], 4);
        StateChunk first = source.served.chunk(new StateRequest(GROUP, 0, 0));
        source.served.chunk(new StateRequest(GROUP, first.stateId(), 4));
        source.runDelayedTasks();

        assertThat(source.served.chunk(new StateRequest(GROUP, 0, 0))).isEqualTo(first);
        source.runDelayedTasks();
        source.runDelayedTasks();
        assertThat(source.served
                        .chunk(new StateRequest(GROUP, first.stateId(), 4))
                        .stateId())
                .isNotEqualTo(first.stateId());
        assertThat(source.created).isEqualTo(2);
    }

    @Example
    void aStateIsDroppedOnceItWasReadToItsEnd() throws Exception {
        var source = new Source(new byte[10], 4);
        assertThat(source.read()).succeedsWithin(DEADLINE);
        source.state = ByteString.copyFrom(new byte[] {1});

        assertThat(source.read()).succeedsWithin(DEADLINE).isEqualTo(source.state);
    }

    @Example
    void aStateAnnouncedAsTooLargeIsRejectedBeforeItIsReceived() {
        ByteString announced = ByteString.copyFrom(ByteBuffer.allocate(HEADER_BYTES + 1)
                .putLong(1)
                .putLong(StateChunk.MAX_STATE_BYTES + 1)
                .rewind());

        assertThatThrownBy(() -> StateChunk.decode(announced))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("not in 0..");
    }
}
