package io.raftlog.fuzz;

import java.io.IOException;
import java.util.List;

/** Passes arbitrary bytes to one part of a node. Confined to one thread. */
interface FuzzTarget extends AutoCloseable {
    /** Returns valid inputs, from which the fuzzer starts. */
    List<byte[]> seeds() throws Exception;

    /** Processes one input, and throws if the result is not allowed. */
    void run(byte[] input) throws Exception;

    /** Undoes what an input has legitimately changed, and checks that the next client is served. */
    default void recover() throws Exception {}

    /** Whether inputs may make the node log errors. */
    default boolean expectsErrors() {
        return false;
    }

    @Override
    default void close() throws IOException {}
}
