package io.raftlog.log.disk;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a file was written in a newer format than this version of raftlog supports. */
public final class NewerFormatException extends IOException {
    private static final long serialVersionUID = 1L;

    public NewerFormatException(Path file, int found, int understood) {
        super(file + " has format " + found + ", this raftlog understands formats up to " + understood
                + ": it was written by a newer one");
    }
}
