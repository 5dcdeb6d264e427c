package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.DirectoryEpoch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryEpochsTest {
    private static final int PEER = 2;

    @TempDir
    private Path directory;

    @Test
    void anOlderCopyStaysStaleHoweverLongItRunsWithoutTheWitness() throws IOException {
        DirectoryEpochs epochs = registered();
        byte[] copy = Files.readAllBytes(file());
        epochs.accepted(PEER);
        epochs.save();
        DirectoryEpoch announced = epochs.own(PEER);
        assertThat(restart().isBefore(PEER, announced)).as("after a crash").isFalse();

        Files.write(file(), copy);
        for (int run = 0; run < 5; run++) {
            epochs = restart();
            epochs.accepted(PEER + 1);
            epochs.register(100 + run);
            epochs.save();
        }
        epochs.rememberedBy(PEER, announced);
        epochs.save();

        assertThat(epochs.witness()).contains(PEER);
    }

    @Test
    void aDirectoryThatCannotShowItsAgeIsStale() throws IOException {
        DirectoryEpoch announced = registered().own(PEER);

        Files.write(file(), new byte[20]);
        assertThat(restart().isBefore(PEER, announced)).isTrue();
        Files.delete(file());
        assertThat(restart().isBefore(PEER, announced)).isTrue();
    }

    private DirectoryEpochs registered() throws IOException {
        var epochs = new DirectoryEpochs(new LocalDisk(), directory, false);
        epochs.register(7);
        epochs.save();
        return epochs;
    }

    private DirectoryEpochs restart() {
        return new DirectoryEpochs(new LocalDisk(), directory, true);
    }

    private Path file() {
        return directory.resolve("directory-epochs");
    }
}
