package io.raftlog.hostile;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/** Generates corrupted copies of valid bytes, as a disk, a network or an attacker would. */
public final class Garbled {
    private Garbled() {}

    /** Generates copies of the valid inputs with one to four corruptions each. */
    public static Arbitrary<byte[]> of(Arbitrary<byte[]> valid) {
        return Combinators.combine(valid, damages()).as((bytes, damages) -> damages.apply(bytes));
    }

    /**
     * Generates functions that corrupt a byte array, for inputs that are not known at generation time. The functions
     * return a copy.
     */
    public static Arbitrary<UnaryOperator<byte[]>> damages() {
        return damage().list().ofMinSize(1).ofMaxSize(4).map(damages -> bytes -> {
            byte[] garbled = bytes.clone();
            for (Damage damage : damages) {
                garbled = damage.to(garbled);
            }
            return garbled;
        });
    }

    private enum Kind {
        FLIP,
        CUT,
        EXTEND,
        FORGE,
        REPEAT
    }

    private static Arbitrary<Damage> damage() {
        Arbitrary<Integer> numbers = Arbitraries.oneOf(
                Arbitraries.integers(), Arbitraries.of(-1, 0, Integer.MAX_VALUE, Integer.MIN_VALUE, 0xFFFF, 1 << 30));
        return Combinators.combine(
                        Arbitraries.of(Kind.class), Arbitraries.integers().greaterOrEqual(0), numbers)
                .as(Damage::new);
    }

    /**
     * @param where the position of the corruption, taken modulo the length
     * @param number selects the bit to flip, or is the integer that is written or appended
     */
    private record Damage(Kind kind, int where, int number) {
        byte[] to(byte[] bytes) {
            int at = bytes.length == 0 ? 0 : where % bytes.length;
            return switch (kind) {
                case FLIP -> {
                    if (bytes.length > 0) {
                        bytes[at] ^= (byte) (1 << (number & 7));
                    }
                    yield bytes;
                }
                case CUT -> Arrays.copyOf(bytes, at);
                case EXTEND ->
                    ByteBuffer.allocate(bytes.length + Integer.BYTES)
                            .put(bytes)
                            .putInt(number)
                            .array();
                case FORGE -> {
                    if (bytes.length >= at + Integer.BYTES) {
                        ByteBuffer.wrap(bytes).putInt(at, number);
                    }
                    yield bytes;
                }
                case REPEAT ->
                    ByteBuffer.allocate(2 * bytes.length - at)
                            .put(bytes)
                            .put(bytes, at, bytes.length - at)
                            .array();
            };
        }
    }
}
