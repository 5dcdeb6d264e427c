package io.raftlog.client;

import java.util.function.Function;

/**
 * Converts values of one type to bytes and back. Null keys and values never reach a serde; they are stored as null.
 *
 * <p>Implementations must be thread-safe; those in {@link Serdes} are.
 */
public interface Serde<T> {
    /** Encodes a value. The caller must not change the returned bytes afterwards. */
    byte[] serialize(T value);

    /**
     * Decodes a value. May throw any exception for invalid bytes. The consumer wraps that exception in a
     * {@code DecodingException}, which identifies the record.
     */
    T deserialize(byte[] bytes);

    /** A serde from two functions. */
    static <T> Serde<T> of(Function<? super T, byte[]> serialize, Function<byte[], ? extends T> deserialize) {
        return new Serde<>() {
            @Override
            public byte[] serialize(T value) {
                return serialize.apply(value);
            }

            @Override
            public T deserialize(byte[] bytes) {
                return deserialize.apply(bytes);
            }
        };
    }

    /** A serde for another type, based on this one: {@code Serdes.string().map(URI::create, URI::toString)}. */
    default <U> Serde<U> map(Function<? super T, ? extends U> decode, Function<? super U, ? extends T> encode) {
        return of(value -> serialize(encode.apply(value)), bytes -> decode.apply(deserialize(bytes)));
    }
}
