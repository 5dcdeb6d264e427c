package io.raftlog.log.disk;

/** Paces background I/O, so that it does not delay requests. */
@FunctionalInterface
public interface IoThrottle {
    /** Blocks until this many bytes may be read or written. Returns false if the caller must stop. */
    boolean acquire(long bytes);
}
