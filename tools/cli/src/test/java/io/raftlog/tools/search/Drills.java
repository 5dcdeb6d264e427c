package io.raftlog.tools.search;

import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.TrimPartitionRequest;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * Boots clones of a cluster in a network of their own. They reach the original's bucket through a server, which shows what they delete.
 *
 * <p>Confined to one thread, apart from the observer.
 */
final class Drills implements Closeable {
    /** The original's delay. Its claims must outlast its faults, because without them a clone is its legitimate successor. */
    static final Duration ORIGINAL_DELETE_DELAY = Duration.ofMinutes(2);

    private static final Duration DELETE_DELAY = Duration.ofSeconds(2);
    private static final Duration BOOT_TIMEOUT = Duration.ofSeconds(10);

    /** @param newestManifest whether it was the last manifest that the original has written for its partition */
    private record Deletion(String key, List<BatchScanner.Batch> batches, boolean newestManifest) {}

    private final Path folder;
    private final Path bucket;
    private final History history;
    private final List<PartitionId> partitions;
    private final Ledger ledger;
    private final Trace trace;
    private final DirectoryServer server;
    private final Set<Path> ofClones = ConcurrentHashMap.newKeySet();
    private final Queue<Deletion> deletions = new ConcurrentLinkedQueue<>();
    private int count;

    Drills(Path folder, Bucket bucket, History history, List<PartitionId> partitions, Ledger ledger, Trace trace)
            throws IOException {
        this.folder = folder;
        this.bucket = bucket.directory();
        this.history = history;
        this.partitions = partitions;
        this.ledger = ledger;
        this.trace = trace;
        this.server = new DirectoryServer(this.bucket, new Observer());
    }

    /** @param volumes the files of each node's snapshot */
    void run(Step.Drill step, Machines original, Map<Integer, Map<Path, byte[]>> volumes) throws IOException {
        Map<String, String> settings = Map.of(
                "remote.url", "s3://tiered",
                "remote.endpoint", server.endpoint(),
                "remote.delete.delay.ms", String.valueOf(DELETE_DELAY.toMillis()));
        try (var clone = new Machines(
                folder.resolve("clone-" + ++count),
                history.setup(),
                history.seed(),
                settings,
                (nodeId, reason) -> trace.detailOnce("in the clone, node " + nodeId + " " + reason))) {
            for (int nodeId : clone.ids()) {
                clone.replaceVolume(nodeId, Objects.requireNonNull(volumes.get(nodeId)));
                clone.start(nodeId);
            }
            for (PartitionId partition : partitions.subList(0, History.COMPACTED)) {
                if (!original.await(BOOT_TIMEOUT, () -> isLed(clone, partition, step.trims()))) {
                    trace.missed(step, "a partition of the clone has no leader");
                    break;
                }
            }
            original.pass(DELETE_DELAY.multipliedBy(step.trims() ? 3 : 2));
        }
        for (Deletion deletion; (deletion = deletions.poll()) != null; ) {
            if (deletion.newestManifest() || hasOwedRecord(deletion)) {
                trace.found(Finding.CLONE_DELETED, deletion.key());
            }
        }
    }

    /** @param trims whether the leader is told to delete all records */
    private static boolean isLed(Machines clone, PartitionId partition, boolean trims) throws IOException {
        clone.pass(Duration.ZERO);
        for (NodeProcess node : clone.running().values()) {
            ReplicaStatus replica = node.replica(partition).orElse(ReplicaStatus.getDefaultInstance());
            if (replica.getWritable()) {
                var request = TrimPartitionRequest.newBuilder()
                        .setPartition(partition)
                        .setBeforeOffset(replica.getHighWatermark());
                return !trims
                        || node.call(BrokerGrpc.getTrimPartitionMethod(), request.build())
                                .filter(response -> !response.hasError())
                                .isPresent();
            }
        }
        return false;
    }

    private boolean hasOwedRecord(Deletion deletion) {
        return ledger.owed().stream()
                .anyMatch(entry -> deletion.batches().stream().anyMatch(batch -> entry.isIn(batch.values())));
    }

    private final class Observer implements DirectoryServer.Observer {
        @Override
        public void beforePut(String key) {
            if (!Files.exists(bucket.resolve(key))) {
                ofClones.add(bucket.resolve(key));
            }
        }

        @Override
        public void beforeDelete(String key) throws IOException {
            Path object = bucket.resolve(key);
            long written = object.toFile().lastModified();
            if (key.startsWith(Bucket.TOPICS) && !ofClones.contains(object) && Files.exists(object)) {
                File[] siblings = object.toFile().getParentFile().listFiles();
                boolean newestManifest = isManifest(object)
                        && Stream.of(Objects.requireNonNullElse(siblings, new File[0]))
                                .filter(other -> isManifest(other.toPath()) && !ofClones.contains(other.toPath()))
                                .noneMatch(other -> !other.toPath().equals(object) && other.lastModified() >= written);
                deletions.add(new Deletion(key, BatchScanner.scan(Files.readAllBytes(object)), newestManifest));
            }
        }

        private static boolean isManifest(Path object) {
            return String.valueOf(object.getFileName()).startsWith("manifest");
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
