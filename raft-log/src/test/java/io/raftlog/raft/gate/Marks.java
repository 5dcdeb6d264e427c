package io.raftlog.raft.gate;

import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Path;

/** Gives tests in other packages access to durable marks. */
public final class Marks {
    private Marks() {}

    /** Opens the mark of an existing directory. */
    public static DurableMark open(Path directory) throws IOException {
        return DurableMark.open(new LocalDisk(), directory);
    }

    /** The index in the mark of a directory; negative if there is none. */
    public static long indexIn(Path directory) throws IOException {
        return DurableMark.read(directory) instanceof DurableMarkContent.At at
                ? at.entry().index()
                : -1;
    }
}
