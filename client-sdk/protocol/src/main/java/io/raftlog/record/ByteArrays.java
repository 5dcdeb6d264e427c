package io.raftlog.record;

/**
 * Allocates byte arrays for a {@link RecordBatchBuilder}. An implementation may pool them.
 *
 * <p>Thread-safe.
 */
public interface ByteArrays {
    /** Allocates a new array each time. */
    ByteArrays FROM_HEAP = new ByteArrays() {
        @Override
        public byte[] take(int length) {
            return new byte[length];
        }

        @Override
        public void release(byte[] array) {}
    };

    /** An array of exactly this length, with arbitrary content. */
    byte[] take(int length);

    /** Allows the array to be reused. The caller must not read it afterwards, and must return it at most once. */
    void release(byte[] array);
}
