package io.raftlog.log.remote;

import io.raftlog.partition.v1.StoredTombstone;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The objects by which the replicas of a deleted partition say which history was deleted. The topic's id cannot tell that, because a clone
 * has it too. A tombstone <i>covers</i> the manifests that its replica has written, those whose segments it has listed, and their predecessors.
 *
 * <p>All methods block.
 */
public final class Tombstones {
    private static final String PREFIX = "tombstone-";

    private Tombstones() {}

    /**
     * Writes a replica's tombstone, and reads it back. A bucket without a manifest of the partition needs none, and may be the wrong one.
     *
     * @param listed the replica's last list. It must write no manifest afterwards
     */
    public static void write(RemoteLog objects, RemoteSegments listed) throws IOException {
        if (objects.manifests().isEmpty()) {
            return;
        }
        String key = objects.prefix() + PREFIX + UUID.randomUUID();
        FramedObjects.write(
                objects.store(),
                key,
                StoredTombstone.newBuilder()
                        .setSegments(listed.toProto())
                        .addAllManifests(objects.ownManifests())
                        .build());
        if (FramedObjects.read(objects.store(), key, StoredTombstone.parser()).isEmpty()) {
            throw new IOException("the store has acknowledged " + objects.urlOf(key) + ", but lacks it");
        }
    }

    /** Whether each manifest of a partition is of a history that has deleted it. */
    public static boolean coverAll(RemoteLog objects) throws IOException {
        Set<String> covered = new HashSet<>();
        List<RemoteSegments> lists = new ArrayList<>();
        for (StoredTombstone tombstone : read(objects)) {
            covered.addAll(tombstone.getManifestsList());
            lists.add(RemoteSegments.of(tombstone.getSegments()));
        }
        List<RemoteLog.ManifestObject> manifests = objects.manifests();
        for (StoredManifest manifest : RemoteHistory.intactManifests(objects, manifests)) {
            if (covered.contains(manifest.key()) || lists.stream().anyMatch(manifest::isListedBy)) {
                covered.add(manifest.key());
                covered.addAll(manifest.predecessors());
            }
        }
        return manifests.stream().allMatch(manifest -> covered.contains(manifest.key()));
    }

    private static List<StoredTombstone> read(RemoteLog objects) throws IOException {
        List<StoredTombstone> intact = new ArrayList<>();
        objects.store().forEach(objects.prefix() + PREFIX, (key, _) -> {
            try {
                FramedObjects.read(objects.store(), key, StoredTombstone.parser())
                        .ifPresent(intact::add);
            } catch (DamagedObjectException _) {
                // It covers nothing.
            }
        });
        return intact;
    }
}
