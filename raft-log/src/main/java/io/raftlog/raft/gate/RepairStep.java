package io.raftlog.raft.gate;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.raft.journal.SavedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** One repair of a Raft log's files. Idempotent. */
public sealed interface RepairStep {
    void apply(Disk disk) throws IOException;

    /** Replaces the Raft log in a group's existing directory. */
    record Save(Path directory, SavedLog log) implements RepairStep {
        @Override
        public void apply(Disk disk) throws IOException {
            log.write(disk, directory);
        }
    }

    record Delete(Path file) implements RepairStep {
        @Override
        public void apply(Disk disk) throws IOException {
            disk.delete(file);
        }
    }

    /** Atomically and durably replaces the content of a file. */
    record Replace(Path file, ByteString content) implements RepairStep {
        @Override
        public void apply(Disk disk) throws IOException {
            Path directory = Objects.requireNonNull(file.getParent());
            // Use the same temporary name as Ratis, so that Ratis overwrites a file left by a crash.
            Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
            disk.createDirectories(directory);
            disk.delete(temporary);
            try (DiskFile open = disk.create(temporary)) {
                open.write(List.of(content.asReadOnlyByteBuffer()), 0);
                open.force();
            }
            disk.rename(temporary, file);
            disk.syncDirectory(directory);
        }
    }
}
