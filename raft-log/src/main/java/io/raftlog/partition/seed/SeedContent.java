package io.raftlog.partition.seed;

import java.io.IOException;
import java.nio.ByteBuffer;

/** The files of a seed on the source node. They keep matching the manifest while they are being read. */
interface SeedContent {
    SeedManifest manifest();

    /** Reads from the file at this index of the manifest until {@code target} is full. */
    void read(int index, ByteBuffer target, long position) throws IOException;
}
