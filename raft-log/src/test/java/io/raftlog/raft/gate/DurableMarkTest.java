package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.log.disk.SmallFile;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableMarkTest {
    private static final LocalDisk DISK = new LocalDisk();

    @TempDir
    Path directory;

    @Test
    void aMissingMarkIsAbsentAndANewOneStartsBeforeTheFirstEntry() throws IOException {
        assertThat(DurableMark.read(new LocalDisk(), directory)).isEqualTo(new DurableMarkContent.Absent());

        DurableMark.open(DISK, directory).close();

        assertThat(DurableMark.read(new LocalDisk(), directory))
                .isEqualTo(new DurableMarkContent.At(EntryPosition.NONE));
    }

    @Test
    void theMarkRisesAndNeverFalls() throws IOException {
        try (DurableMark mark = DurableMark.open(DISK, directory)) {
            mark.advance(new EntryPosition(1, 7));
            mark.advance(new EntryPosition(1, 3));
        }
        try (DurableMark again = DurableMark.open(DISK, directory)) {
            again.advance(new EntryPosition(1, 2));
        }

        assertThat(DurableMark.read(new LocalDisk(), directory))
                .isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 7)));
    }

    @Test
    void theMarkContinuesInAReplacedDirectory() throws IOException {
        Path replica = Files.createDirectory(directory.resolve("replica"));
        try (DurableMark mark = DurableMark.open(DISK, replica)) {
            mark.advance(new EntryPosition(1, 7));
            mark.write();
            Files.move(replica, directory.resolve("replaced"));
            Files.createDirectory(replica);

            mark.directoryReplaced(new EntryPosition(2, 20));

            assertThat(DurableMark.read(new LocalDisk(), replica))
                    .isEqualTo(new DurableMarkContent.At(new EntryPosition(2, 20)));
            mark.advance(new EntryPosition(2, 21));
        }
        assertThat(DurableMark.read(new LocalDisk(), replica))
                .isEqualTo(new DurableMarkContent.At(new EntryPosition(2, 21)));
        assertThat(DurableMark.read(new LocalDisk(), directory.resolve("replaced")))
                .isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 7)));
    }

    @Test
    void eitherSlotHasTheLatestValue() throws IOException {
        try (DurableMark mark = DurableMark.open(DISK, directory)) {
            for (int index = 1; index <= 4; index++) {
                mark.advance(new EntryPosition(1, index));
                mark.write();
            }
        }
        Path file = directory.resolve(DurableMark.FILE);
        byte[] bytes = Files.readAllBytes(file);

        bytes[30] ^= 1;
        Files.write(file, bytes);
        assertThat(DurableMark.read(new LocalDisk(), directory))
                .isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 4)));

        bytes[512 + 30] ^= 1;
        Files.write(file, bytes);
        assertThat(DurableMark.read(new LocalDisk(), directory)).isInstanceOf(DurableMarkContent.Unreadable.class);
    }

    @Test
    void aMarkWhoseForceHasFailedIsWrittenAgainByTheNextProcess() throws IOException {
        var disk = new SimulatedDisk();
        disk.createDirectories(directory);
        DurableMark halted = DurableMark.open(disk, directory);
        halted.advance(new EntryPosition(1, 7));
        halted.write();
        disk.failNextForce();
        assertThatThrownBy(halted::force).isInstanceOf(IOException.class);

        DurableMark.open(disk, directory).force();
        disk.crash();

        assertThat(DurableMark.read(disk, directory)).isEqualTo(new DurableMarkContent.At(new EntryPosition(1, 7)));
    }

    @Test
    void aMarkOfZerosIsUnreadable() throws IOException {
        Files.write(directory.resolve(DurableMark.FILE), new byte[1024]);

        assertThat(DurableMark.read(new LocalDisk(), directory)).isInstanceOf(DurableMarkContent.Unreadable.class);
    }

    @Test
    void aMarkOfANewerRaftlogIsRefusedWithBothVersions() throws IOException {
        DurableMark.open(DISK, directory).close();
        Path file = directory.resolve(DurableMark.FILE);
        var bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        bytes.putInt(8, 2).putInt(60, SmallFile.crcOf(bytes, 60));
        Files.write(file, bytes.array());

        assertThatThrownBy(() -> DurableMark.read(new LocalDisk(), directory))
                .isInstanceOf(NewerFormatException.class)
                .hasMessageContaining(file + " has format 2")
                .hasMessageContaining("formats up to 1");
    }
}
