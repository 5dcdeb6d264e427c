package io.raftlog.record;

/**
 * A codec cannot be used in this process, because its native library cannot be loaded. The batch itself is valid and
 * can be read by other processes.
 *
 * <p>Unchecked, because iterators throw it, too. Immutable.
 */
public final class CodecUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Advice for the user on how to fix the problem. */
    public static final String HINT =
            "start that Java process with -Djava.io.tmpdir=DIR, a directory that is not mounted noexec"
                    + " (raftlog takes it from RAFTLOG_JAVA_OPTS), or compress with lz4 or gzip, which need no library";

    CodecUnavailableException(CompressionCodec codec, LinkageError cause) {
        super(
                "compression " + codec
                        + " does not work in this process: its library cannot be loaded from java.io.tmpdir, "
                        + System.getProperty("java.io.tmpdir"),
                cause);
    }
}
