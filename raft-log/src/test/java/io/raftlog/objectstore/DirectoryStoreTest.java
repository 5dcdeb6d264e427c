package io.raftlog.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.common.io.ByteSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest {
    @TempDir
    private Path folder;

    /** A directory that was created again would be an empty store, in which every object seems to be lost. */
    @Test
    void aDirectoryThatGoesAwayDuringAWriteIsNotCreatedAgain() throws IOException {
        Path root = Files.createDirectory(folder.resolve("bucket"));
        ByteSource unmounting = new ByteSource() {
            @Override
            public InputStream openStream() throws IOException {
                Files.move(root, folder.resolve("away"));
                return InputStream.nullInputStream();
            }
        };

        try (var store = new DirectoryStore(root)) {
            assertThatIOException()
                    .isThrownBy(() -> store.put("claims/new", unmounting))
                    .withMessageContaining("there is no directory");
        }

        assertThat(root).doesNotExist();
    }
}
