package io.raftlog.log;

import java.io.IOException;
import java.nio.file.Path;

/** The requested offset is below the log start offset. */
public final class OffsetDeletedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final long startOffset;

    OffsetDeletedException(Path firstFile, long offset, long startOffset) {
        super("offset " + offset + " is deleted: the log begins at offset " + startOffset + " with " + firstFile
                + " at byte 0");
        this.startOffset = startOffset;
    }

    /** Returns the base offset of the log's first segment at the time of the failed read. */
    public long startOffset() {
        return startOffset;
    }
}
