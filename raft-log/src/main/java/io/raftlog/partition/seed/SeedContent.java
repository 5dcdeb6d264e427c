package io.raftlog.partition.seed;

import java.io.IOException;
import java.nio.ByteBuffer;

/** The files of a seed; they match the manifest as long as they are read. */
interface SeedContent {
    SeedManifest manifest();

    /** Reads from the file at this index of the manifest until {@code target} is full. */
    void read(int index, ByteBuffer target, long position) throws IOException;
}
