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
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The backups below a prefix of a bucket; see {@code docs/design/mirror.md}.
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
final class BucketStorage implements Storage {
    private static final String BACKUPS = "backups/";
    private static final String RECORDS = "records/";

    /** It sorts before the other two. So a listing that misses a released lease sees the manifest that was written before. */
    private static final String LEASE = ".active";

    private static final String CHECKPOINT = ".incomplete";
    private static final String MANIFEST = ".json";
    private static final String PIN = ".pinned";
    private static final Pattern BACKUP_KEY = Pattern.compile(BACKUPS + NAME + "\\.(active|incomplete|json)");
    private static final Pattern RECORD_KEY = Pattern.compile(RECORDS + NAME + "/[0-9a-f-]{36}/\\d+/\\d{20}\\.log");
    private static final Pattern MANIFEST_URL = Pattern.compile("(.*)/" + BACKUPS + "(" + NAME + ")\\.json");

    /** Each checkpoint renews the lease. A backup gives up after half of this, so that clocks need not agree. */
    static final Duration LEASE_DURATION = Duration.ofDays(1);

    private static final Duration PIN_RENEWAL_INTERVAL = Duration.ofHours(1);

    private final ObjectStore store;
    private final Optional<Entry> named;
    private final InstantSource clock;
    private volatile @Nullable Pin pin;

    private BucketStorage(ObjectStore store, Optional<Entry> named, InstantSource clock) {
        this.store = store;
        this.named = named;
        this.clock = clock;
    }

    /** @param url of a prefix, or of a manifest in it */
    static BucketStorage at(String url, BackupStore.Connector connector, InstantSource clock) throws IOException {
        Matcher manifest = MANIFEST_URL.matcher(url);
        return manifest.matches()
                ? new BucketStorage(
                        connector.open(manifest.group(1)), Optional.of(new Entry(manifest.group(2), true)), clock)
                : new BucketStorage(connector.open(url), Optional.empty(), clock);
    }

    @Override
    public Optional<Entry> named() {
        return named;
    }

    @Override
    public List<Entry> list() throws IOException {
        return entriesOf(catalog());
    }

    /** Lists the leases, checkpoints and manifests. */
    private NavigableMap<String, Metadata> catalog() throws IOException {
        NavigableMap<String, Metadata> objects = store.list(BACKUPS);
        objects.keySet().removeIf(BACKUP_KEY.asMatchPredicate().negate());
        return objects;
    }

    private static List<Entry> entriesOf(NavigableMap<String, Metadata> catalog) {
        return catalog.descendingKeySet().stream()
                .filter(key -> !key.endsWith(LEASE))
                .map(key -> new Entry(key.substring(BACKUPS.length(), key.lastIndexOf('.')), key.endsWith(MANIFEST)))
                .toList();
    }

    private static String keyOf(Entry entry) {
        return BACKUPS + entry.name() + (entry.complete() ? MANIFEST : CHECKPOINT);
    }

    private static String pinOf(Entry backup) {
        return BACKUPS + backup.name() + PIN;
    }

    @Override
    public String locationOf(Entry entry) {
        return store.urlOf(keyOf(entry));
    }

    @Override
    public Manifest read(Entry entry) throws IOException {
        return Manifest.parse(store.read(keyOf(entry)), locationOf(entry));
    }

    @Override
    public BiFunction<Topic, Integer, PartitionFiles> files(Entry entry) {
        var sizes = new Sizes();
        return (topic, partition) -> new RecordObjects(topic, partition, sizes);
    }

    @Override
    public Draft begin(String name) throws IOException {
        var upload = new Upload(name);
        try {
            upload.renewLease();
            return upload;
        } catch (IOException | RuntimeException e) {
            upload.close();
            throw e;
        }
    }

    @Override
    public void pin(Entry backup, Consumer<String> warnings) {
        var created = new Pin(pinOf(backup), warnings);
        created.renewIfDue();
        pin = created;
    }

    @Override
    public boolean isPinned(Entry backup) throws IOException {
        return store.list(pinOf(backup)).values().stream().anyMatch(this::isLive);
    }

    private boolean isLive(Metadata lease) {
        return lease.modified().isAfter(clock.instant().minus(LEASE_DURATION));
    }

    @Override
    public void delete(Entry entry) throws IOException {
        if (entry.complete()) {
            store.delete(pinOf(entry));
        }
        store.delete(keyOf(entry));
    }

    @Override
    public Optional<String> deleteUnusedFiles(Entry kept) throws Exception {
        NavigableMap<String, Metadata> catalog = catalog();
        if (!catalog.containsKey(keyOf(kept))) {
            return Optional.of("the bucket does not list " + locationOf(kept));
        }
        List<String> garbage = new ArrayList<>();
        for (Map.Entry<String, Metadata> object : catalog.entrySet()) {
            if (object.getKey().endsWith(LEASE)) {
                if (isLive(object.getValue())) {
                    return Optional.of("the backup of " + store.urlOf(object.getKey())
                            + " is running, or was killed less than a day ago");
                }
                garbage.add(object.getKey());
            }
        }
        Set<String> used = new HashSet<>();
        for (Entry entry : entriesOf(catalog)) {
            try {
                used.addAll(keysOf(read(entry)));
            } catch (NoSuchFileException _) {
                return Optional.of(locationOf(entry) + " is listed, but not there");
            }
        }
        store.forEach(RECORDS, (key, _) -> {
            if (RECORD_KEY.matcher(key).matches() && !used.contains(key)) {
                garbage.add(key);
            }
        });
        // A backup that begins after this check can share only files of the manifests that were read.
        if (!catalog().equals(catalog)) {
            return Optional.of("another backup has begun meanwhile");
        }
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

    private final class RecordObjects implements PartitionFiles {
        private final Topic topic;
        private final int partition;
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

    /** What its manifest does not name is garbage for {@link #deleteUnusedFiles}. */
    private final class Upload implements Draft {
        private final String name;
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

        @Override
        public PartitionWriter writer(Topic topic, int partition) {
            return new Writer(topic, partition);
        }

        @Override
        public void checkpoint(Manifest manifest) throws IOException {
            write(new Entry(name, false), manifest);
        }

        @Override
        public void publish(Manifest manifest) throws IOException {
            write(new Entry(name, true), manifest);
        }

        private void write(Entry entry, Manifest manifest) throws IOException {
            renewLease();
            store.put(keyOf(entry), ByteSource.wrap(manifest.toBytes()));
        }

        @Override
        public void close() {
            try {
                store.delete(BACKUPS + name + LEASE);
            } catch (IOException expiresByItself) {
                // Until then, each deletion of files says that it waits for this lease.
            }
        }

        private final class Writer implements PartitionWriter {
            private final Topic topic;
            private final int partition;

            Writer(Topic topic, int partition) {
                this.topic = topic;
                this.partition = partition;
            }

            /** The manifest names the file's origin, and that is all it takes. */
            @Override
            public boolean share(Entry earlier, RecordFile file) {
                return true;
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
            public void discard(long first) {}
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
