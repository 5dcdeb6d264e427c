package io.raftlog.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/** The positional reads of a file. */
@FunctionalInterface
public interface ReadableFile {

    /** Reads until {@code target} is full or the file ends; returns the number of bytes read. */
    int read(ByteBuffer target, long position) throws IOException;
}
