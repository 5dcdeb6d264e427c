package io.raftlog.fault.disk;

import io.raftlog.fault.system.CleanupSteps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The loop devices that hold the nodes' data directories.
 *
 * <p>Confined to one thread.
 */
public final class NodeDisks implements AutoCloseable {
    /** The instance for a cluster without loop devices. */
    public static final NodeDisks NONE = new NodeDisks(Map.of(), Optional.empty());

    private final Map<Integer, LoopDisk> disks;
    private final Optional<Path> images;

    private NodeDisks(Map<Integer, LoopDisk> disks, Optional<Path> images) {
        this.disks = disks;
        this.images = images;
    }

    /**
     * Creates empty disks.
     *
     * @param data the mount point of each disk, by node
     * @param images a new directory for the disk images
     */
    public static NodeDisks mountedAt(Map<Integer, Path> data, Path images, long bytes) {
        NodeDisks disks = new NodeDisks(new TreeMap<>(), Optional.of(images));
        try {
            data.forEach((node, mountPoint) ->
                    disks.disks.put(node, new LoopDisk(images.resolve("disk-" + node), mountPoint)));
            disks.disks.values().forEach(disk -> disk.formatAndMount(bytes));
            return disks;
        } catch (RuntimeException e) {
            disks.close();
            disks.delete();
            throw e;
        }
    }

    public LoopDisk of(int node) {
        LoopDisk disk = disks.get(node);
        if (disk == null) {
            throw new IllegalStateException("node " + node + " has no loop device");
        }
        return disk;
    }

    public Collection<LoopDisk> all() {
        return disks.values();
    }

    /** Unmounts all disks permanently; no file on them may be open. The images remain. */
    @Override
    public void close() {
        CleanupSteps.runAll(
                disks.values().stream().map(disk -> (Runnable) disk::close).toList());
    }

    /** Deletes the images of unmounted disks. */
    public void delete() {
        try {
            for (LoopDisk disk : disks.values()) {
                Files.deleteIfExists(disk.image());
            }
            if (images.isPresent()) {
                Files.deleteIfExists(images.get());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
