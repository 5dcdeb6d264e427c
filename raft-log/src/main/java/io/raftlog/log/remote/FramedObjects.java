package io.raftlog.log.remote;

import com.google.common.io.ByteSource;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.objectstore.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** Reads and writes the small objects whose keys have no hash. They have the format of a {@link ChecksummedFile}. */
final class FramedObjects {
    /** The ASCII bytes {@code RLOB}. */
    private static final int MAGIC = 0x524C4F42;

    private static final int VERSION = 1;

    /** Enough for the manifest of a partition of some ten terabytes. A wrong object of any size then fails its CRC, instead of filling the heap. */
    private static final int MAX_BYTES = 16 << 20;

    private FramedObjects() {}

    static void write(ObjectStore store, String key, MessageLite message) throws IOException {
        store.put(
                key,
                ByteSource.wrap(ChecksummedFile.framed(MAGIC, VERSION, ByteBuffer.wrap(message.toByteArray()))
                        .array()));
    }

    /** Empty if the object was deleted since it was listed. */
    static <T> Optional<T> read(ObjectStore store, String key, Parser<T> parser) throws IOException {
        try (InputStream in = store.get(key, 0)) {
            return Optional.of(parser.parseFrom(
                    ChecksummedFile.unframed(MAGIC, VERSION, ByteBuffer.wrap(in.readNBytes(MAX_BYTES)), Path.of(key))));
        } catch (NoSuchFileException deleted) {
            return Optional.empty();
        } catch (CorruptLogException e) {
            throw new DamagedObjectException(store.urlOf(key) + " " + e.reason());
        }
    }
}
