package io.raftlog.tools.backup;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.util.OptionalLong;

/** The record files of one partition in a backup. Thread-safe. */
interface PartitionFiles {
    /** The file's path or URL, for messages. */
    String locationOf(RecordFile file);

    /** An object that is equal for two backups only if they share the stored file. */
    default Object fileKey(RecordFile file) throws IOException {
        return locationOf(file);
    }

    /** The size of the stored file; empty if it is missing. */
    OptionalLong bytesOf(RecordFile file) throws IOException;

    /** Reads the file from a position on. The stream is empty if the file is shorter. */
    InputStream open(RecordFile file, long position) throws IOException;

    /** Sends no request before the first read. */
    default BatchReader reader(RecordFile file) {
        return file.new Reader(this);
    }
}
