package io.raftlog.fuzz;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Passes inputs to one part of a node. Confined to one thread. */
interface FuzzTarget extends AutoCloseable {
    /** Returns the grammar that expands the fuzzer's bytes into an input; null if the bytes are the input. */
    default @Nullable Grammar grammar() {
        return null;
    }

    /** Returns the bytes from which the fuzzer starts. */
    default List<byte[]> seeds() {
        return Objects.requireNonNull(grammar()).seeds();
    }

    /** Processes one input, and throws if the result is not allowed. */
    void run(byte[] input) throws Exception;

    /** Whether the last input may have changed the node so much that the next one needs {@link #recover} first. */
    default boolean hasChanged() {
        return false;
    }

    /** Undoes what inputs have legitimately changed, and checks that the next client is served. */
    default void recover() throws Exception {}

    /** Whether inputs may make the node log errors. */
    default boolean expectsErrors() {
        return false;
    }

    @Override
    default void close() throws IOException {}
}
