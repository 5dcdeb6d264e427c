package io.raftlog.log.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.ByteSource;
import io.raftlog.log.remote.MemoryStore.Put;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.v1.RemoteChange;
import io.raftlog.partition.v1.RemoteManifest;
import io.raftlog.partition.v1.TieredTopic;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;

/** Clusters upload, trim, elect and sweep in one bucket, whose store drops and garbles manifests. */
@Slow("sweeps a bucket thousands of times")
class RemoteHistoryProperties {
    private static final PartitionId ID = new PartitionId(PartitionId.toTopicId(new UUID(1, 2)), 0);
    private static final TieredTopic TOPIC =
            TieredTopic.newBuilder().setName("orders").build();
    private static final Duration DELAY = Duration.ofDays(1);

    private MemoryStore store = new MemoryStore();
    private RemoteLog objects = new RemoteLog(new Bucket(() -> store, Bucket.NONE.cache()), ID);
    private Random random = new Random(0);

    @AfterTry
    void emptyTheBucket() {
        store = new MemoryStore();
        objects = new RemoteLog(new Bucket(() -> store, Bucket.NONE.cache()), ID);
    }

    @Property(tries = 100)
    void aManifestAlwaysHasTheListAndNothingIsLeftBehind(@ForAll long seed) throws IOException {
        random = new Random(seed);
        var cluster = new Cluster();
        store.puts = key ->
                key.startsWith("claims/") || key.endsWith(".log") || key.endsWith(".index") || random.nextInt(4) > 0
                        ? Put.STORED
                        : List.of(Put.values()).get(random.nextInt(Put.values().length));
        for (int i = 0; i < 30; i++) {
            cluster.act();
            cluster.requireRestorable();
        }

        store.puts = _ -> Put.STORED;
        cluster.upload(true);
        cluster.start = cluster.end;
        cluster.remote = cluster.remote.from(cluster.start);
        assertThat(cluster.sweepForDays())
                .as("objects that are taken for foreign")
                .isEmpty();
        assertThat(store.list(objects.prefix()).keySet()).as("what is left").hasSize(1);
    }

    @Property(tries = 100)
    void aCloneDeletesNothingThatItsRunningOriginalNeeds(@ForAll long seed) throws IOException {
        random = new Random(seed);
        var original = new Cluster().act(10);
        var clone = new Cluster(original.act(random.nextInt(2)));
        for (int i = 0; i < 10; i++) {
            original.act(random.nextInt(2)).sweep();
            List<String> needed = original.neededKeys();
            store.beforeDelete =
                    key -> assertThat(key).as("what the clone deletes").isNotIn(needed);
            clone.act(2);
            store.beforeDelete = _ -> {};
            store.now = store.now.plus(Duration.ofHours(12));
            original.claim();
            original.requireRestorable();
        }
    }

    @Property(tries = 100)
    void aCloneDeletesNothingOfAnOriginalThatHasUploadedMoreAndStopped(@ForAll long seed) throws IOException {
        random = new Random(seed);
        var original = new Cluster().act(random.nextInt(10));
        var clone = new Cluster(original);
        original.act(random.nextInt(5)).upload(true);
        original.sweep();
        List<String> needed = original.neededKeys();
        store.beforeDelete = key -> assertThat(key).as("what the clone deletes").isNotIn(needed);

        clone.elect();
        clone.sweep();
        clone.act(20);

        assertThat(clone.sweepForDays()).contains(original.manifestKey);
        original.requireRestorable();
    }

    @Property(tries = 100)
    void aClusterWithoutACloneMayRemoveItsDeletedTopic(@ForAll long seed) throws IOException {
        random = new Random(seed);
        var cluster = new Cluster().act(random.nextInt(20));

        assertThat(cluster.deleteTopic()).isTrue();
    }

    @Property(tries = 200)
    void aCloneMayNotRemoveATopicOfWhichItsOriginalHasUploadedMore(@ForAll long seed) throws IOException {
        random = new Random(seed);
        var original = new Cluster().act(random.nextInt(10));
        original.upload(true);
        var clone = new Cluster(original);
        if (random.nextBoolean()) {
            clone.elect();
            clone.writeManifest();
            original.act(random.nextInt(3));
        }
        original.upload(true);
        original.act(random.nextInt(3)).upload(true);
        if (random.nextBoolean()) {
            original.sweepForDays();
            if (random.nextBoolean()) {
                store.put(original.manifestKey, ByteSource.wrap(new byte[9]));
            }
        }
        clone.act(random.nextBoolean() ? 0 : random.nextInt(5));

        assertThat(clone.deleteTopic()).as("the clone's deletion").isFalse();
        assertThat(original.deleteTopic()).as("the deletion in both").isTrue();
    }

    @Example
    void theLateManifestOfADeposedLeaderKeepsNoDeletedTopic() throws IOException {
        var deposed = new Cluster();
        deposed.upload(true);
        var successor = new Cluster(deposed);
        successor.elect();
        successor.upload(true);
        deposed.upload(false);

        assertThat(successor.deleteTopic())
                .as("before the deposed leader knows")
                .isFalse();
        deposed.remote = successor.remote;
        assertThat(deposed.deleteTopic()).isTrue();
    }

    @Example
    void aRestartedReplicaCoversTheManifestsWhoseSegmentsItLists() throws IOException {
        var cluster = new Cluster();
        cluster.upload(true);
        assertThat(Tombstones.coverAll(objects)).as("without a tombstone").isFalse();

        assertThat(new Cluster(cluster).deleteTopic()).isTrue();
    }

    @Example
    void aDamagedManifestKeepsADeletedTopicUntilItIsDeleted() throws IOException {
        var cluster = new Cluster();
        String other = objects.newManifestKey(9, 0);
        store.put(other, ByteSource.wrap(new byte[9]));
        cluster.sweepForDays();
        assertThat(cluster.deleteTopic()).isFalse();

        store.delete(other);

        assertThat(Tombstones.coverAll(objects)).isTrue();
    }

    @Property(tries = 100)
    void aRecoveryFromAFollowerWithEarlyUploadsKeepsWhatItHasGivenUp(@ForAll long seed) throws IOException {
        random = new Random(seed);
        var lost = new Cluster();
        lost.upload(true);
        var follower = new Cluster(lost);
        lost.end++;
        for (int uploads = 1 + random.nextInt(3); uploads > 0; uploads--) {
            lost.upload(true);
        }
        lost.sweep();
        follower.end = random.nextLong(follower.end + 1, lost.end);
        follower.remote = follower.remote.withEarly(lost.remote.uploadsFor(follower.remote.endOffset(), follower.end));
        List<String> needed = lost.neededKeys();
        store.beforeDelete =
                key -> assertThat(key).as("what the survivor deletes").isNotIn(needed);

        follower.generation++;
        follower.elect();
        assertThat(follower.sweep())
                .as("what is reported as unlisted")
                .doesNotContainAnyElementsOf(follower.neededKeys());
        follower.end += random.nextInt(10);
        follower.act(10);

        assertThat(follower.sweepForDays()).contains(lost.manifestKey);
    }

    @Example
    void theOldManifestStaysIfTheStoreDropsTheNewOne() throws IOException {
        var cluster = new Cluster();
        cluster.upload(true);
        List<RemoteLog.ManifestObject> before = objects.manifests();
        store.puts = _ -> Put.DROPPED;

        assertThatThrownBy(() -> cluster.history.writeManifest(
                        TOPIC.toBuilder().setPartitions(2).build(), cluster.log()))
                .hasMessageContaining("but lacks it");

        assertThat(objects.manifests()).hasSize(1).isEqualTo(before);
    }

    @Example
    void theManifestsOfAnOlderVersionExpireUnlessTheyHaveMore() throws IOException {
        var cluster = new Cluster();
        cluster.upload(true);
        String older = writeWithoutLineage(cluster.remote);
        String ahead = writeWithoutLineage(cluster.remote.plus(cluster.segment(cluster.end, cluster.end + 99), 0));
        cluster.elect();

        assertThat(cluster.sweepForDays()).containsExactly(ahead);

        assertThat(store.has(older)).isFalse();
    }

    private String writeWithoutLineage(RemoteSegments listed) throws IOException {
        String key = objects.newManifestKey(1, 0);
        objects.write(
                key,
                RemoteManifest.newBuilder()
                        .setTopic(TOPIC)
                        .setSegments(listed.toProto())
                        .build());
        return key;
    }

    @Example
    void onlyAManifestThatReachesALostStartMovesIt() throws IOException {
        assertThat(RemoteHistory.restoreStart(objects, 5, 1))
                .as("an empty bucket")
                .isEmpty();
        var cluster = new Cluster();
        cluster.upload(true);

        assertThat(RemoteHistory.restoreStart(objects, cluster.end + 1, 1))
                .as("an older copy")
                .isEmpty();
        assertThat(RemoteHistory.restoreStart(objects, cluster.end, 1).map(RemoteChange.Restored::getLogStartOffset))
                .contains(0L);
    }

    @Example
    void anOlderCopyOfTheBucketHasNotReceivedALaterSegment() throws IOException {
        var cluster = new Cluster();
        cluster.upload(true);
        RemoteSegment lost = cluster.remote.segments().getFirst();
        objects.keysOf(lost).forEach(store::delete);
        RemoteLog.Listing listing = objects.list(RemoteSegments.NONE);

        assertThat(RemoteHistory.hasReceived(objects, listing, lost)).isTrue();
        assertThat(RemoteHistory.hasReceived(objects, listing, cluster.segment(cluster.end, cluster.end + 1)))
                .isFalse();
    }

    /** A partition's replicated state, and its leader. A clone has the same id in its claims, and may elect in the same terms. */
    private final class Cluster {
        final RemoteLog objects = new RemoteLog(new Bucket(() -> store, Bucket.NONE.cache()), ID);
        final UUID claimant;
        long term;
        int generation;
        long start;
        long end;
        RemoteSegments remote = RemoteSegments.NONE;
        RemoteHistory history = new RemoteHistory(objects, 0, 0);
        String manifestKey = "";

        Cluster() throws IOException {
            claimant = new UUID(0, 1);
            elect();
        }

        /** Takes a snapshot. It writes nothing before its first election. */
        Cluster(Cluster original) {
            claimant = original.claimant;
            term = original.term;
            start = original.start;
            end = original.end;
            remote = original.remote;
        }

        RemoteHistory.Log log() {
            return new RemoteHistory.Log(start, end, remote);
        }

        Cluster act(int times) throws IOException {
            for (int i = 0; i < times; i++) {
                act();
            }
            return this;
        }

        void act() throws IOException {
            try {
                switch (history.term() == 0 ? 0 : random.nextInt(9)) {
                    case 0 -> elect();
                    case 1, 2, 3 -> upload(true);
                    case 4 -> upload(false);
                    case 5 -> {
                        start += random.nextLong(end - start + 1);
                        remote = remote.from(start);
                    }
                    case 6 -> writeManifest();
                    default -> sweep();
                }
            } catch (IOException failed) {
                history.classify(objects.manifests(), log());
            }
        }

        void elect() throws IOException {
            history = new RemoteHistory(objects, ++term, generation);
            history.classify(objects.manifests(), log());
        }

        RemoteSegment segment(long from, long to) {
            return new RemoteSegment(from, to, to, 1, 1, 0, 0, generation, random.nextLong());
        }

        /** @param commits false if the leader fails before its Raft entry */
        void upload(boolean commits) throws IOException {
            end += 1 + random.nextInt(3);
            RemoteSegment segment = segment(Math.max(start, remote.endOffset()), end);
            for (String key : objects.keysOf(segment)) {
                store.put(key, ByteSource.wrap(new byte[1]));
            }
            history.writeManifest(TOPIC, log(), segment);
            if (commits) {
                remote = remote.plus(segment, start);
            } else {
                elect();
            }
        }

        void writeManifest() throws IOException {
            List<RemoteLog.ManifestObject> before = objects.manifests();
            if (history.writeManifest(TOPIC, log())) {
                manifestKey = objects.manifests().stream()
                        .filter(manifest -> !before.contains(manifest))
                        .findAny()
                        .orElseThrow()
                        .key();
            }
        }

        /** Returns whether the objects may be removed. */
        boolean deleteTopic() throws IOException {
            Tombstones.write(objects, remote);
            return Tombstones.coverAll(objects);
        }

        void claim() throws IOException {
            Claims.writeNeeds(store, claimant, DELAY, Map.of(ID, new Claims.Need(start, term)));
        }

        List<String> sweep() throws IOException {
            writeManifest();
            store.now = store.now.plus(Duration.ofHours(1));
            claim();
            return history.sweep(this::log, Claims.list(store).collect(store.now))
                    .foreign();
        }

        List<String> sweepForDays() throws IOException {
            sweep();
            store.now = store.now.plus(DELAY.multipliedBy(2));
            return sweep();
        }

        /** Its segments and its manifest. A sweep must precede. */
        List<String> neededKeys() {
            List<String> keys = new ArrayList<>(List.of(manifestKey));
            remote.segments().forEach(segment -> keys.addAll(objects.keysOf(segment)));
            return keys;
        }

        void requireRestorable() throws IOException {
            List<RemoteSegments> lists = new ArrayList<>();
            for (RemoteLog.ManifestObject object : objects.manifests()) {
                lists.add(RemoteSegments.of(objects.read(object).getSegments()));
            }
            if (!remote.segments().isEmpty()) {
                assertThat(Catalog.list(store)).as("the catalog").isNotEmpty();
                assertThat(lists)
                        .as("a manifest with the list")
                        .anyMatch(listed -> listed.segments().containsAll(remote.segments()));
            }
            remote.segments()
                    .forEach(segment -> assertThat(objects.keysOf(segment)).allMatch(store::has));
        }
    }
}
