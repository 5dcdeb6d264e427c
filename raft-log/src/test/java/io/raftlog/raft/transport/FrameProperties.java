package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.raftlog.raft.transport.FrameDecoder.Grant;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.ByteRange;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.jspecify.annotations.Nullable;

class FrameProperties {
    @Property
    void aFrameIsWrittenAsItsLayoutSaysAndReadAsItWasWritten(
            @ForAll FrameKind kind, @ForAll long call, @ForAll byte[] payload) throws IOException {
        Frame frame = Wire.frame(kind, call, payload);

        assertThat(bytesOf(frame)).isEqualTo(Wire.bytesOf(frame));
        assertThat(read(bytesOf(frame))).isEqualTo(frame);
    }

    /** A frame whose memory is refused, at its start or when its buffer must grow, is skipped alone. */
    @Property(tries = 200)
    void framesCutAtAnyByteDecodeAlikeWhateverTheMemorySays(@ForAll FrameKind kind, @ForAll long seed)
            throws IOException {
        var random = new Random(seed);
        List<Frame> sent = new ArrayList<>();
        ByteBuf wire = Unpooled.buffer();
        for (int call = 0; call < 6; call++) {
            int[] sizes = {
                0, 1, random.nextInt(40), random.nextInt(40), random.nextInt(3_000), (256 << 10) - 1 + random.nextInt(3)
            };
            byte[] payload = new byte[random.nextInt(100) == 0 ? (1 << 20) + 1 : sizes[random.nextInt(sizes.length)]];
            random.nextBytes(payload);
            sent.add(Wire.frame(kind, call, payload));
            wire.writeBytes(Wire.bytesOf(sent.getLast()));
        }
        var memory = new ErraticMemory(random);
        var decoder = new FrameDecoder();
        ByteBuf arrived = wire.slice().writerIndex(0);

        for (Frame expected : sent) {
            memory.beginFrame();
            try {
                Frame frame;
                while ((frame = decoder.next(arrived, memory)) == null) {
                    if (memory.last != Grant.WAITING) {
                        // The socket reads on only below this mark.
                        assertThat(arrived.readableBytes()).isLessThan(Frame.PREFIX_BYTES);
                        assertThat(arrived.writerIndex())
                                .as("the decoder asks for more")
                                .isLessThan(wire.writerIndex());
                    }
                    int piece = random.nextInt(20) == 0 ? random.nextInt(300_000) : random.nextInt(4);
                    arrived.writerIndex(Math.min(wire.writerIndex(), arrived.writerIndex() + piece));
                }
                assertThat(frame).isEqualTo(expected);
                assertThat(memory.last).isEqualTo(Grant.GRANTED);
                assertThat(memory.received).isEqualTo(expected.payload().size());
            } catch (FrameDecoder.SkippedException skipped) {
                assertThat(skipped.call()).isEqualTo(expected.call());
                assertThat(memory.last).isEqualTo(Grant.REFUSED);
            }
        }
        assertThat(arrived.readerIndex()).isEqualTo(wire.writerIndex());
    }

    /** Gives any answer, and checks that a frame holds no byte beyond its grant. */
    private static final class ErraticMemory implements FrameDecoder.Memory {
        private static final List<Grant> ANSWERS =
                List.of(Grant.GRANTED, Grant.GRANTED, Grant.GRANTED, Grant.WAITING, Grant.WAITING, Grant.REFUSED);

        private final Random random;
        private @Nullable Grant last;
        private int granted;
        private int received;

        ErraticMemory(Random random) {
            this.random = random;
        }

        void beginFrame() {
            last = null;
            granted = 0;
            received = 0;
        }

        @Override
        public Grant reserve(FrameKind kind, int bytes, int total) {
            assertThat(last).as("a refusal is final").isNotEqualTo(Grant.REFUSED);
            last = ANSWERS.get(random.nextInt(ANSWERS.size()));
            granted = last == Grant.GRANTED ? bytes : granted;
            return last;
        }

        @Override
        public void received(int bytes) {
            received += bytes;
            assertThat(received).isLessThanOrEqualTo(granted);
        }
    }

    /** Nodes are upgraded one by one, so a newer node may send a kind of frame that this node does not know. */
    @Property
    void aFrameOfAnUnknownKindIsReadWhole(
            @ForAll @ByteRange(min = 100) byte kind, @ForAll long call, @ForAll byte[] payload) throws IOException {
        byte[] written = bytesOf(Wire.frame(FrameKind.PROBE, call, payload));
        written[Integer.BYTES] = kind;

        assertThat(read(written)).isEqualTo(Wire.frame(FrameKind.UNKNOWN, call, payload));
    }

    @Property
    void aTruncatedFrameIsNotRead(@ForAll FrameKind kind, @ForAll byte[] payload, @ForAll @IntRange(max = 1000) int cut)
            throws IOException {
        byte[] written = bytesOf(Wire.frame(kind, 7, payload));

        assertThat(read(Arrays.copyOf(written, cut % written.length))).isNull();
    }

    @Property
    void arbitraryBytesAreDecodedOrRejected(@ForAll @Size(max = 64) byte[] bytes) {
        try {
            Frame frame = read(bytes);
            assertThat(frame == null || frame.bytes().size() < bytes.length).isTrue();
        } catch (IOException refused) {
            assertThat(refused).hasMessageContaining("is not in");
        }
    }

    @Property
    void aLengthAboveTheLimitIsRejectedBeforeMemoryIsAllocated(
            @ForAll @IntRange(min = Frame.MAX_BYTES + 1) int length) {
        byte[] bytes = ByteBuffer.allocate(Integer.BYTES).putInt(length).array();

        assertThatThrownBy(() -> read(bytes))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(String.valueOf(length));
    }

    @Property(tries = 20)
    void memoryIsAllocatedForReceivedBytesNotForTheAnnouncedLength(
            @ForAll @IntRange(min = 300_000, max = Frame.MAX_BYTES) int announced,
            @ForAll @IntRange(max = 250_000) int sent)
            throws IOException {
        List<Integer> reserved = new ArrayList<>();
        byte[] start = ByteBuffer.allocate(Frame.PREFIX_BYTES + sent)
                .putInt(announced)
                .put(FrameKind.APPEND.id())
                .array();

        Frame frame = new FrameDecoder().next(Unpooled.wrappedBuffer(start), (kind, bytes, total) -> {
            reserved.add(bytes);
            return Grant.GRANTED;
        });

        assertThat(frame).isNull();
        assertThat(reserved).containsExactly(256 << 10);
    }

    @Property(tries = 20)
    void aLargeFrameIsReadWhole(@ForAll @IntRange(min = 200_000, max = 5_000_000) int size, @ForAll long seed)
            throws IOException {
        byte[] payload = new byte[size];
        new Random(seed).nextBytes(payload);
        Frame frame = Wire.frame(FrameKind.APPEND, 1, payload);

        assertThat(read(bytesOf(frame))).isEqualTo(frame);
    }

    private static byte[] bytesOf(Frame frame) {
        ByteBuf encoded = frame.encode(ByteBufAllocator.DEFAULT);
        try {
            return ByteBufUtil.getBytes(encoded);
        } finally {
            encoded.release();
        }
    }

    private static @Nullable Frame read(byte[] bytes) throws IOException {
        return new FrameDecoder().next(Unpooled.wrappedBuffer(bytes), FrameDecoder.Memory.UNLIMITED);
    }
}
