package io.raftlog.tls;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when a file with keys or certificates cannot be used. The message names the file, and never quotes it. */
public final class TlsFileException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String hint;

    /** @param problem the rest of a sentence that begins with the file's path */
    TlsFileException(Path file, String problem, String hint) {
        super(file + " " + problem);
        this.hint = hint;
    }

    /** Returns what the operator can do about it. */
    public String hint() {
        return hint;
    }
}
