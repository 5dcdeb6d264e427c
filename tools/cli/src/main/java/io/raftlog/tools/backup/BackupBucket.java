package io.raftlog.tools.backup;

import com.google.common.io.ByteSource;
import io.raftlog.common.OwnerOnly;
import io.raftlog.objectstore.ObjectStore;
import io.raftlog.objectstore.ObjectStore.Metadata;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.mirror.Workers;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The backups below a prefix of a bucket; see {@code docs/design/recovery.md}.
 *
 * <pre>
 *   backups/NAME.active         the lease of a running backup
 *   backups/NAME.incomplete     its checkpoint
 *   backups/NAME.json           the manifest, which is written last
 *   backups/NAME.pinned         the lease of a restore, which also covers a later restore --continue
 *   records/NAME/TOPIC_ID/PARTITION/OFFSET.log
 * </pre>
 *
 * A record file is never overwritten, because its key has the name of the backup that has uploaded it. Later manifests refer to it. So
 * backups need no lock, and only the deletion of files must yield to them.
 */
public final class BackupBucket implements BackupStore {
    private static final String BACKUPS = "backups/";
    private static final String RECORDS = "records/";

    /** It sorts before the other two. So a listing that misses a released lease sees the manifest that was written before. */
    private static final String LEASE = ".active";

    private static final String CHECKPOINT = ".incomplete";
    private static final String MANIFEST = ".json";
    private static final String PIN = ".pinned";
    private static final Pattern BACKUP_KEY = Pattern.compile(BACKUPS + NAME + "\\.(active|incomplete|json)");
    private static final Pattern RECORD_KEY = Pattern.compile(RECORDS + NAME + "/[0-9a-f-]{36}/\\d+/\\d{20}\\.log");
    private static final Pattern MANIFEST_URL = Pattern.compile("(.*)/(" + BACKUPS + NAME + "\\.json)");

    /** Each checkpoint renews the lease. A backup gives up after half of this, so that clocks need not agree. */
    static final Duration LEASE_DURATION = Duration.ofDays(1);

    private static final Duration PIN_RENEWAL_INTERVAL = Duration.ofHours(1);

    /** A file is staged on the local disk, and uploaded in one request. */
    private static final long MAX_FILE_BYTES = 64 << 20;

    /** Opens the store at a URL. */
    public interface Connector {
        ObjectStore open(String url) throws IOException;
    }

    private final ObjectStore store;
    private final Optional<String> namedManifest;
    private final InstantSource clock;
    private volatile @Nullable Pin pin;

    private BackupBucket(ObjectStore store, Optional<String> namedManifest, InstantSource clock) {
        this.store = store;
        this.namedManifest = namedManifest;
        this.clock = clock;
    }

    /** @param url of a prefix, or of a manifest in it */
    public static BackupBucket at(String url, Connector connector, InstantSource clock) throws IOException {
        Matcher manifest = MANIFEST_URL.matcher(url);
        return manifest.matches()
                ? new BackupBucket(connector.open(manifest.group(1)), Optional.of(manifest.group(2)), clock)
                : new BackupBucket(connector.open(url), Optional.empty(), clock);
    }

    @Override
    public StoredBackup find() throws IOException {
        if (namedManifest.isPresent()) {
            return stored(namedManifest.get(), read(namedManifest.get()));
        }
        String newest = newestFirst(catalog(), MANIFEST).stream()
                .findFirst()
                .orElseThrow(() -> CommandFailure.failed(
                        "there is no complete backup in " + this, "make one:  raftlog backup --to " + this));
        return stored(newest, read(newest));
    }

    @Override
    public List<StoredBackup> list() throws IOException {
        List<StoredBackup> backups = new ArrayList<>();
        for (String key : newestFirst(catalog(), MANIFEST)) {
            readIfPresent(key).ifPresent(manifest -> backups.add(stored(key, manifest)));
        }
        return backups;
    }

    /** Lists the leases, checkpoints and manifests. */
    private NavigableMap<String, Metadata> catalog() throws IOException {
        NavigableMap<String, Metadata> objects = store.list(BACKUPS);
        objects.keySet().removeIf(BACKUP_KEY.asMatchPredicate().negate());
        return objects;
    }

    private static List<String> newestFirst(NavigableMap<String, Metadata> catalog, String... suffixes) {
        return catalog.descendingKeySet().stream()
                .filter(key -> List.of(suffixes).contains(key.substring(key.lastIndexOf('.'))))
                .toList();
    }

    private Manifest read(String key) throws IOException {
        return Manifest.parse(store.read(key), store.urlOf(key));
    }

    /** Empty if another process has deleted the object since it was listed. */
    private Optional<Manifest> readIfPresent(String key) throws IOException {
        try {
            return Optional.of(read(key));
        } catch (NoSuchFileException deleted) {
            return Optional.empty();
        }
    }

    private StoredBackup stored(String key, Manifest manifest) {
        var sizes = new Sizes();
        return new StoredBackup(
                store.urlOf(key), manifest, (topic, partition) -> new RecordObjects(topic, partition, sizes));
    }

    @Override
    public NewBackup begin(Instant now, Set<String> selection) throws IOException {
        if (namedManifest.isPresent()) {
            throw CommandFailure.usage("this URL names one backup", "a new one goes to " + this);
        }
        var backup = new Upload(BackupStore.nameOf(now));
        try {
            // The lease comes first, so that no file is deleted that the backup decides to reuse.
            backup.renewLease();
            backup.readPrevious(selection);
            return backup;
        } catch (IOException | RuntimeException e) {
            backup.close();
            throw e;
        }
    }

    @Override
    public void pin(StoredBackup backup, Consumer<String> warnings) {
        var created = new Pin(keyOf(backup, PIN), warnings);
        created.renewIfDue();
        pin = created;
    }

    @Override
    public boolean isPinned(StoredBackup backup) throws IOException {
        return store.list(keyOf(backup, PIN)).values().stream().anyMatch(this::isLive);
    }

    private boolean isLive(Metadata lease) {
        return lease.modified().isAfter(clock.instant().minus(LEASE_DURATION));
    }

    private static String keyOf(StoredBackup backup, String suffix) {
        String url = backup.location();
        return url.substring(url.lastIndexOf(BACKUPS), url.length() - MANIFEST.length()) + suffix;
    }

    @Override
    public Optional<String> delete(List<StoredBackup> backups) throws Exception {
        for (String suffix : List.of(PIN, MANIFEST)) {
            deleteAll(backups.stream().map(backup -> keyOf(backup, suffix)).toList());
        }

        NavigableMap<String, Metadata> catalog = catalog();
        for (Map.Entry<String, Metadata> object : catalog.entrySet()) {
            if (object.getKey().endsWith(LEASE) && isLive(object.getValue())) {
                return Optional.of("the backup of " + store.urlOf(object.getKey())
                        + " is running, or was killed less than a day ago");
            }
        }
        Set<String> garbage = new HashSet<>(store.list(RECORDS).keySet());
        garbage.removeIf(RECORD_KEY.asMatchPredicate().negate());
        for (String key : newestFirst(catalog, MANIFEST, CHECKPOINT)) {
            readIfPresent(key).ifPresent(manifest -> keysOf(manifest).forEach(garbage::remove));
        }
        // A backup that begins after this check can reuse only files of the manifests that were read.
        if (!catalog().equals(catalog)) {
            return Optional.of("another backup has begun meanwhile");
        }
        garbage.addAll(newestFirst(catalog, LEASE));
        deleteAll(garbage);
        return Optional.empty();
    }

    private void deleteAll(Collection<String> keys) throws Exception {
        Workers.run(keys.stream()
                .<Callable<Void>>map(key -> () -> {
                    store.delete(key);
                    return null;
                })
                .toList());
    }

    private static List<String> keysOf(Manifest manifest) {
        List<String> keys = new ArrayList<>();
        for (Topic topic : manifest.topics()) {
            for (Partition partition : topic.partitions()) {
                partition.files().forEach(file -> keys.add(keyOf(topic, partition.partition(), file)));
            }
        }
        return keys;
    }

    /** The origin comes from a manifest, which is not trusted. */
    private static String keyOf(Topic topic, int partition, RecordFile file) {
        String key = RECORDS + file.origin().orElse("") + "/" + topic.id() + "/" + partition + "/" + file.name();
        if (!RECORD_KEY.matcher(key).matches()) {
            throw CommandFailure.failed(
                    "a manifest in the bucket names no valid object for " + file.name(),
                    "it is damaged or forged, or was copied from a folder");
        }
        return key;
    }

    @Override
    public void close() {
        store.close();
    }

    @Override
    public String toString() {
        return store.urlOf("");
    }

    /** The lease of a restore. Reading a file renews it. */
    private final class Pin {
        private final String key;
        private final Consumer<String> warnings;
        private Instant due = Instant.MIN;

        Pin(String key, Consumer<String> warnings) {
            this.key = key;
            this.warnings = warnings;
        }

        synchronized void renewIfDue() {
            Instant now = clock.instant();
            if (now.isAfter(due)) {
                due = now.plus(PIN_RENEWAL_INTERVAL);
                try {
                    store.put(key, ByteSource.empty());
                } catch (IOException e) {
                    warnings.accept(CANNOT_PIN + e.getMessage());
                }
            }
        }
    }

    /** The sizes of all record files, from one listing at the first use. That takes a request for 1,000 files, not for each. */
    private final class Sizes {
        private @Nullable Map<String, Metadata> listed;

        synchronized OptionalLong of(String key) throws IOException {
            if (listed == null) {
                listed = store.list(RECORDS);
            }
            Metadata object = listed.get(key);
            return object == null ? OptionalLong.empty() : OptionalLong.of(object.bytes());
        }
    }

    private class RecordObjects implements PartitionFiles {
        final Topic topic;
        final int partition;
        private final Sizes sizes;

        RecordObjects(Topic topic, int partition, Sizes sizes) {
            this.topic = topic;
            this.partition = partition;
            this.sizes = sizes;
        }

        @Override
        public String locationOf(RecordFile file) {
            return store.urlOf(keyOf(topic, partition, file));
        }

        @Override
        public OptionalLong bytesOf(RecordFile file) throws IOException {
            return sizes.of(keyOf(topic, partition, file));
        }

        @Override
        public InputStream open(RecordFile file, long position) throws IOException {
            Optional.ofNullable(pin).ifPresent(Pin::renewIfDue);
            return store.get(keyOf(topic, partition, file), position);
        }
    }

    /** Removing a file or a topic does nothing here: what the manifest does not name is garbage for {@link #delete}. */
    private final class Upload implements NewBackup {
        private final String name;
        private final Sizes sizes = new Sizes();

        /** The newest complete backup that includes this one's topics, and all that followed it, newest first. */
        private final List<Manifest> previous = new ArrayList<>();

        private Instant renewed = clock.instant();

        Upload(String name) {
            this.name = name;
        }

        void renewLease() throws IOException {
            Instant now = clock.instant();
            if (Duration.between(renewed, now).compareTo(LEASE_DURATION.dividedBy(2)) > 0) {
                throw new IOException("the backup has made no progress since " + renewed
                        + ", so its files may have been deleted; run the command again");
            }
            store.put(BACKUPS + name + LEASE, ByteSource.empty());
            renewed = now;
        }

        void readPrevious(Set<String> selection) throws IOException {
            for (String key : newestFirst(catalog(), MANIFEST, CHECKPOINT)) {
                try {
                    previous.add(read(key));
                } catch (NoSuchFileException | CommandFailure missingOrDamaged) {
                    continue;
                }
                if (key.endsWith(MANIFEST) && previous.getLast().covers(selection)) {
                    return;
                }
            }
        }

        @Override
        public PartitionWriter writer(Topic topic, int partition) {
            return new Writer(topic, partition);
        }

        @Override
        public void remove(Topic topic) {}

        @Override
        public void checkpoint(Manifest manifest) throws IOException {
            write(CHECKPOINT, manifest);
        }

        private void write(String suffix, Manifest manifest) throws IOException {
            renewLease();
            store.put(BACKUPS + name + suffix, ByteSource.wrap(manifest.json().getBytes(StandardCharsets.UTF_8)));
        }

        @Override
        public StoredBackup complete(Manifest manifest) throws IOException {
            String key = BACKUPS + name + MANIFEST;
            write(MANIFEST, manifest);
            for (String older : newestFirst(catalog().headMap(key, false), CHECKPOINT)) {
                if (manifest.selection().isEmpty()
                        || readIfPresent(older)
                                .filter(it -> manifest.covers(it.selection()))
                                .isPresent()) {
                    store.delete(older);
                }
            }
            return stored(key, manifest);
        }

        @Override
        public void close() {
            try {
                store.delete(BACKUPS + name + LEASE);
            } catch (IOException expiresByItself) {
                // Until then, each deletion of files says that it waits for this lease.
            }
        }

        private final class Writer extends RecordObjects implements PartitionWriter {
            Writer(Topic topic, int partition) {
                super(topic, partition, sizes);
            }

            @Override
            public List<RecordFile> reuse(long logStartOffset) throws IOException {
                List<RecordFile> files = new ArrayList<>();
                for (int i = 0; i < previous.size() && files.isEmpty(); i++) {
                    for (RecordFile file : previous.get(i).reusableFiles(topic, partition, logStartOffset)) {
                        if (!bytesOf(file).equals(OptionalLong.of(file.bytes()))) {
                            break;
                        }
                        files.add(file);
                    }
                }
                return files;
            }

            @Override
            public long maxFileBytes() {
                return MAX_FILE_BYTES;
            }

            /** The file is unlinked when it is opened, so that a killed backup leaves no records on this machine. */
            @Override
            public FileChannel create(long first) throws IOException {
                return OwnerOnly.open(
                        Files.createTempFile("raftlog-backup", ".log"),
                        StandardOpenOption.READ,
                        StandardOpenOption.DELETE_ON_CLOSE);
            }

            @Override
            public RecordFile persist(RecordFile file, FileChannel content) throws IOException {
                RecordFile uploaded = file.withOrigin(name);
                store.put(keyOf(topic, partition, uploaded), contentOf(content));
                return uploaded;
            }

            @Override
            public void remove(long first) {}
        }
    }

    /** Each stream begins at the start of the file, and leaves it open. */
    private static ByteSource contentOf(FileChannel file) {
        return new ByteSource() {
            @Override
            public long size() throws IOException {
                return file.size();
            }

            @Override
            public InputStream openStream() throws IOException {
                return new FilterInputStream(Channels.newInputStream(file.position(0))) {
                    @Override
                    public void close() {}
                };
            }
        };
    }
}
