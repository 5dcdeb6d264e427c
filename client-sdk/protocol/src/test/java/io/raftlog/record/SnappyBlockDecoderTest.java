package io.raftlog.record;

import static io.raftlog.record.SnappyBlockDecoder.HISTORY_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.xerial.snappy.Snappy;

class SnappyBlockDecoderTest {
    /** Kafka's consumers use the library, so a block that it refuses must never be stored. */
    @Test
    void theDecoderAgreesWithTheLibraryOnDamagedBlocks() throws IOException {
        Random random = new Random(1);
        int valid = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] plain = new byte[1 + random.nextInt(3_000)];
            int alphabet = 1 << random.nextInt(9);
            for (int at = 0; at < plain.length; at++) {
                plain[at] = (byte) random.nextInt(alphabet);
            }
            byte[] whole = Snappy.compress(plain);
            byte[] block = Arrays.copyOf(whole, whole.length + (i % 10 == 0 ? random.nextInt(3) - 1 : 0));
            for (int damage = random.nextInt(3); damage > 0 && block.length > 2; damage--) {
                // The first two bytes may hold the length.
                block[2 + random.nextInt(block.length - 2)] = (byte) random.nextInt();
            }

            Optional<ByteBuffer> expected = Snappy.isValidCompressedBuffer(block)
                    ? Optional.of(ByteBuffer.wrap(Snappy.uncompress(block)))
                    : Optional.empty();

            assertThat(decode(ByteBuffer.wrap(block), plain.length)).isEqualTo(expected);
            valid += expected.isPresent() ? 1 : 0;
        }
        assertThat(valid).isBetween(1_000, 4_500);
    }

    @Test
    void aCopyReachesAsFarAsTheHistoryAndNoFurther() {
        assertThat(decodeCopyFrom(HISTORY_BYTES).map(plain -> plain.get(HISTORY_BYTES + 1)))
                .contains((byte) 'b');
        assertThat(decodeCopyFrom(HISTORY_BYTES + 1).isPresent()).isFalse();
    }

    /** Decodes a literal that begins with "ab" and is one byte longer than the history, and a copy of one byte. */
    private static Optional<ByteBuffer> decodeCopyFrom(int offset) {
        ByteBuffer block = ByteBuffer.allocate(HISTORY_BYTES + 15).order(ByteOrder.LITTLE_ENDIAN);
        block.put(new byte[] {(byte) 0x82, (byte) 0x80, (byte) 0x80, 0x08});
        block.put((byte) (63 << 2)).putInt(HISTORY_BYTES).put((byte) 'a').put((byte) 'b');
        block.position(block.limit() - 5).put((byte) 3).putInt(offset);
        return decode(block.flip(), HISTORY_BYTES + 2);
    }

    private static Optional<ByteBuffer> decode(ByteBuffer block, int plainBytes) {
        var target = new BoundedOutput(plainBytes, plainBytes);
        try (var decoder = new SnappyBlockDecoder(block, plainBytes)) {
            boolean more = true;
            while (more) {
                more = decoder.next(target);
            }
            return Optional.of(target.toBuffer());
        } catch (CorruptBatchException e) {
            return Optional.empty();
        }
    }
}
