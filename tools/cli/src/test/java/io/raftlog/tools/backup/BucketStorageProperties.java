package io.raftlog.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteSource;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/**
 * Several processes make backups and prune them in one bucket. Before each request of one, others may take steps. Requests fail before or
 * after their effect, and processes are killed. A day may pass between steps, but not within one, which no lease could withstand.
 */
@Slow("makes and prunes many backups")
class BucketStorageProperties {
    private static final int STEPS = 60;

    @Property(tries = 100)
    void aCompleteBackupAlwaysHasItsFilesAndOnlyANewerOneDisplacesIt(@ForAll long seed) throws Exception {
        var world = new World(seed);

        for (int step = 0; step < STEPS; step++) {
            world.step();
            world.requireLaws();
        }
    }

    @Property(tries = 30)
    void onceTheFaultsHaveEndedPruningLeavesOnlyTheFilesOfTheKeptBackups(@ForAll long seed) throws Exception {
        var world = new World(seed);
        for (int step = 0; step < STEPS; step++) {
            world.step();
        }
        world.faulty = false;
        world.now = world.now.plus(BucketStorage.LEASE_DURATION).plusSeconds(1);

        for (Series series : World.SERIES) {
            for (World.Job job = world.new Job(series); job.step(); ) {
                world.requireLaws();
            }
        }

        List<StoredBackup> kept = world.bucket.list();
        assertThat(kept).hasSameSizeAs(World.SERIES);
        assertThat(world.objects.keySet())
                .containsExactlyInAnyOrderElementsOf(kept.stream()
                        .flatMap(backup -> world.locationsOf(backup).stream())
                        .distinct()
                        .toList());
    }

    private record Series(String clusterId, Set<String> selection) {}

    private static final class World extends MemoryBucket {
        static final List<Series> SERIES = List.of(
                new Series("east", Set.of()), new Series("east", Set.of("orders")), new Series("west", Set.of()));

        final BackupStore bucket;
        volatile boolean faulty = true;

        private final Random random;
        private final ConcurrentLinkedQueue<Job> idle = new ConcurrentLinkedQueue<>();
        private final AtomicBoolean interleaving = new AtomicBoolean();
        private final Map<Series, Instant> newest = new HashMap<>();
        private int logEnd;

        World(long seed) throws IOException {
            random = new Random(seed);
            bucket = BackupStore.inBucket("s3://bucket", url -> this, () -> now);
        }

        /** One command {@code backup --keep 1}. */
        final class Job {
            private final Series series;
            private final List<RecordFile> files = new ArrayList<>();
            private int end;
            private Instant begun = now;
            private @Nullable NewBackup target;
            private @Nullable StoredBackup complete;

            Job(Series series) {
                this.series = series;
            }

            /** Returns whether there are further steps. */
            boolean step() throws Exception {
                if (complete != null) {
                    try {
                        Pruning.prune(bucket, complete, 1, new ModelCluster().copies(), line -> {});
                    } catch (CommandFailure lacksFiles) {
                        assertThat(objects)
                                .as("a newer backup has displaced this one")
                                .doesNotContainKey(complete.location());
                    }
                    return false;
                } else if (target == null) {
                    now = now.plusSeconds(1);
                    begun = now;
                    end = ++logEnd;
                    target = bucket.begin(begun, series.selection());
                    for (StoredBackup earlier : target.predecessors()) {
                        share(earlier);
                    }
                } else if (next() < end) {
                    try (var writer = new RecordFileWriter(target.writer(topic(), 0), next())) {
                        writer.write(ModelCluster.batch(next(), 1, next(), -1));
                        files.add(writer.finish());
                    }
                    target.checkpoint(manifest());
                } else {
                    try {
                        complete = target.complete(manifest());
                    } catch (CommandFailure notStored) {
                        assertThat(notStored).hasMessageEndingWith("is missing");
                        throw new IOException(notStored);
                    }
                    target.close();
                    newest.merge(series, begun, (one, other) -> one.isAfter(other) ? one : other);
                }
                return true;
            }

            private void share(StoredBackup earlier) throws IOException {
                for (RecordFile file :
                        earlier.manifest().topics().getFirst().files().toList()) {
                    if (file.first() == next()
                            && file.end() <= end
                            && earlier.files(topic(), 0).bytesOf(file).isPresent()) {
                        files.add(file);
                    }
                }
            }

            private long next() {
                return files.isEmpty()
                        ? Math.max(0, end - 3)
                        : files.get(files.size() - 1).end();
            }

            private Topic topic() {
                return new Topic(
                        "orders",
                        new UUID(0, 1),
                        3,
                        false,
                        Map.of(),
                        List.of(Partition.of(0, Math.max(0, end - 3), end, files)));
            }

            private Manifest manifest() {
                return new Manifest(
                        Manifest.FORMAT,
                        series.clusterId(),
                        begun,
                        List.of(topic()),
                        List.of(),
                        Map.of(),
                        Optional.empty(),
                        series.selection(),
                        Optional.of(Manifest.Coverage.FULL));
            }
        }

        void step() throws Exception {
            Job job = idle.size() < 2 && random.nextInt(3) == 0 ? null : idle.poll();
            if (job == null) {
                job = new Job(SERIES.get(Math.max(0, random.nextInt(6) - 3)));
            }
            if (!interleaving.get() && random.nextInt(12) == 0) {
                now = now.plus(Duration.ofHours(1 + random.nextInt(30)));
            }
            try {
                if (job.step() && random.nextInt(40) > 0) {
                    idle.add(job);
                }
            } catch (IOException failed) {
                if (job.target != null) {
                    job.target.close();
                }
            }
        }

        void requireLaws() throws IOException {
            boolean wasFaulty = faulty;
            faulty = false;
            List<StoredBackup> backups = bucket.list();
            for (StoredBackup backup : backups) {
                assertThat(objects.keySet()).containsAll(locationsOf(backup));
            }
            newest.forEach((series, begun) -> assertThat(backups)
                    .as("%s since %s", series, begun)
                    .map(StoredBackup::manifest)
                    .anyMatch(kept -> new Series(kept.clusterId(), kept.selection()).equals(series)
                            && !kept.begun().isBefore(begun)));
            faulty = wasFaulty;
        }

        List<String> locationsOf(StoredBackup backup) {
            List<String> locations = new ArrayList<>(List.of(backup.location()));
            for (Topic topic : backup.manifest().topics()) {
                topic.files()
                        .forEach(file -> locations.add(backup.files(topic, 0).locationOf(file)));
            }
            return locations;
        }

        /** Other processes take their steps, and then the request may fail. */
        private void beforeRequest() throws IOException {
            if (faulty && random.nextInt(6) == 0 && interleaving.compareAndSet(false, true)) {
                try {
                    for (int steps = random.nextInt(8); steps > 0; steps--) {
                        step();
                    }
                } catch (Exception e) {
                    throw new AssertionError(e);
                } finally {
                    interleaving.set(false);
                }
            }
            maybeFail();
        }

        private void maybeFail() throws IOException {
            if (faulty && random.nextInt(80) == 0) {
                throw new IOException("the request or its response is lost");
            }
        }

        @Override
        public void put(String key, ByteSource content) throws IOException {
            beforeRequest();
            super.put(key, content);
            maybeFail();
        }

        @Override
        public InputStream get(String key, long position, long end) throws IOException {
            beforeRequest();
            return super.get(key, position, end);
        }

        @Override
        public void forEach(String prefix, Visitor visitor) throws IOException {
            beforeRequest();
            super.forEach(prefix, visitor);
        }

        @Override
        public void delete(String key) throws IOException {
            beforeRequest();
            super.delete(key);
            maybeFail();
        }
    }
}
