package io.raftlog.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.common.io.ByteSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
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

    @Test
    void aListingVisitsEachKeyOnceInOrderWhileItsObjectsAreDeleted() throws IOException {
        var random = new Random(1);
        for (int pageSize = 1; pageSize <= 4; pageSize++) {
            NavigableSet<String> keys = new TreeSet<>();
            for (int i = 0; i < 40; i++) {
                String key = "t%d/%d/%d".formatted(random.nextInt(2), random.nextInt(12), random.nextInt(20));
                Files.createDirectories(folder.resolve(key).getParent());
                Files.writeString(folder.resolve(key), key);
                keys.add(key);
            }
            var store = new DirectoryStore(folder, pageSize);
            List<String> visited = new ArrayList<>();

            assertThat(store.list("t0/1").keySet()).isEqualTo(keys.subSet("t0/1", "t0/2"));
            assertThat(store.folders("")).containsExactly("t0", "t1");
            store.forEach("", (key, _) -> {
                visited.add(key);
                store.delete(key);
            });

            assertThat(visited).containsExactlyElementsOf(keys);
            assertThat(folder).isEmptyDirectory();
        }
    }
}
