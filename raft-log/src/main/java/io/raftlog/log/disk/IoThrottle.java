package io.raftlog.log.disk;

/** Asked before background I/O, so that it does not delay requests. */
@FunctionalInterface
public interface IoThrottle {
    /** Returns when this many bytes may be read or written; false: stop. */
    boolean acquire(long bytes);
}
