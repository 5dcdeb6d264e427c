package io.raftlog.client;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts values of one type to bytes and back. Null keys and values never reach a serde; they are stored as null.
 *
 * <p>Implementations must be thread-safe; those in {@link Serdes} are.
 */
public interface Serde<T> {
    /**
     * Encodes a key or a value. The returned bytes must not change afterwards.
     *
     * @param headers the record's headers, which this call may change, for example to name a schema
     */
    byte @Nullable [] serialize(String topic, List<Header> headers, T value);

    /**
     * Decodes a key or a value. May throw any exception for invalid bytes. The consumer wraps that exception in a
     * {@code DecodingException}, which identifies the record.
     *
     * @param headers the record's headers; read-only
     */
    @Nullable
    T deserialize(String topic, List<Header> headers, byte[] bytes);

    /** A serde from two functions that need neither topic nor headers. */
    static <T> Serde<T> of(Function<? super T, byte[]> serialize, Function<byte[], ? extends T> deserialize) {
        return new Serde<>() {
            @Override
            public byte[] serialize(String topic, List<Header> headers, T value) {
                return serialize.apply(value);
            }

            @Override
            public T deserialize(String topic, List<Header> headers, byte[] bytes) {
                return deserialize.apply(bytes);
            }
        };
    }

    /** A serde for another type, based on this one: {@code Serdes.string().map(URI::create, URI::toString)}. */
    default <U> Serde<U> map(Function<? super T, ? extends U> decode, Function<? super U, ? extends T> encode) {
        return new Serde<>() {
            @Override
            public byte @Nullable [] serialize(String topic, List<Header> headers, U value) {
                return Serde.this.serialize(topic, headers, encode.apply(value));
            }

            @Override
            public @Nullable U deserialize(String topic, List<Header> headers, byte[] bytes) {
                T value = Serde.this.deserialize(topic, headers, bytes);
                return value == null ? null : decode.apply(value);
            }
        };
    }
}
