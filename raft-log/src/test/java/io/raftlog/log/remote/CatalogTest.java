package io.raftlog.log.remote;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteSource;
import io.raftlog.objectstore.DirectoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CatalogTest {
    /** Wherever a deletion is interrupted, no manifest lists a deleted segment, and the topic is found again. */
    @Test
    void aDeletionBeginsWithAllManifestsAndEndsWithTheEntry(@TempDir Path folder) throws IOException {
        var store = new ObservedStore(new DirectoryStore(folder));
        var topic = new Catalog.Entry(new UUID(1, 2), "orders");
        Catalog.add(store, topic);
        for (String partition : List.of("0/", "1/")) {
            String prefix = RemoteLog.prefixOf(topic.topicId()) + partition;
            store.put(prefix + "%020d-%020d-0-%016x.log".formatted(0, 1, 1), ByteSource.empty());
            store.put(prefix + "manifest-%010d-%010d-%016x".formatted(1, 0, 1), ByteSource.empty());
        }

        Catalog.delete(store, topic);

        assertThat(store.deleted().subList(0, 2)).allMatch(key -> key.contains("/manifest-"));
        assertThat(store.deleted()).last().asString().startsWith("catalog/");
        assertThat(store.list("")).isEmpty();
    }
}
