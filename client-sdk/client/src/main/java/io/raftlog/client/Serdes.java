package io.raftlog.client;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.Function;

/** Serdes for common types. Their encodings are compatible with Kafka's serializers. */
public final class Serdes {
    private static final Serde<String> STRING =
            Serde.of(text -> text.getBytes(StandardCharsets.UTF_8), Serdes::strictUtf8);
    private static final Serde<byte[]> BYTES = Serde.of(Function.identity(), Function.identity());
    private static final Serde<Integer> INT32 = Serde.of(
            value -> ByteBuffer.allocate(Integer.BYTES).putInt(value).array(),
            bytes -> exactly(Integer.BYTES, bytes).getInt());
    private static final Serde<Long> LONG64 = Serde.of(
            value -> ByteBuffer.allocate(Long.BYTES).putLong(value).array(),
            bytes -> exactly(Long.BYTES, bytes).getLong());
    private static final Serde<Double> DOUBLE64 = Serde.of(
            value -> ByteBuffer.allocate(Double.BYTES).putDouble(value).array(),
            bytes -> exactly(Double.BYTES, bytes).getDouble());
    private static final Serde<UUID> UUIDS = STRING.map(UUID::fromString, UUID::toString);

    private Serdes() {}

    /** Returns a serde for UTF-8 strings. Malformed input is rejected rather than replaced. */
    public static Serde<String> string() {
        return STRING;
    }

    /** Returns a serde that passes byte arrays through without copying them. */
    public static Serde<byte[]> bytes() {
        return BYTES;
    }

    /** Returns a serde for 32-bit big-endian integers. */
    public static Serde<Integer> int32() {
        return INT32;
    }

    /** Returns a serde for 64-bit big-endian integers. */
    public static Serde<Long> long64() {
        return LONG64;
    }

    /** Returns a serde for 64-bit big-endian IEEE 754 numbers. */
    public static Serde<Double> double64() {
        return DOUBLE64;
    }

    /** Returns a serde for UUIDs in their text form, such as {@code 123e4567-e89b-12d3-a456-426614174000}. */
    public static Serde<UUID> uuid() {
        return UUIDS;
    }

    private static String strictUtf8(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("not UTF-8", e);
        }
    }

    private static ByteBuffer exactly(int size, byte[] bytes) {
        if (bytes.length != size) {
            throw new IllegalArgumentException(bytes.length + " bytes instead of " + size);
        }
        return ByteBuffer.wrap(bytes);
    }
}
