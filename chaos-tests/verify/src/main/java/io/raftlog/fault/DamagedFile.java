package io.raftlog.fault;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Kills a node and corrupts one of its segment files, its saved Raft logs or its journal. Healing restarts the node, which must detect
 * the damage, and repair or rebuild the replica from the other nodes. A flipped bit may be detected only after the node has
 * started serving, so {@link #awaitRepair(Testbed)} waits until the file has been repaired.
 *
 * @param seed the seed that selects the file and the position in it
 */
public record DamagedFile(int node, Damage damage, long seed) implements NodeFault {
    /** The kind of damage. */
    public enum Damage {
        FLIPPED_BIT(FaultKind.BIT_ROT),
        /** A flipped bit in the last batch of each partition, where it looks like a torn write. */
        FLIPPED_TAILS(FaultKind.BIT_ROT),
        TRUNCATION(FaultKind.TRUNCATE);

        private final FaultKind kind;

        Damage(FaultKind kind) {
            this.kind = kind;
        }
    }

    /**
     * Damage is limited to this leading fraction of a file. The node may not know that the tail was synced, and would
     * treat damage there as a torn write.
     */
    private static final double DAMAGEABLE_FRACTION = 0.7;

    /** The fault skips files up to this size, such as those of a new topic. */
    private static final long MIN_FILE_BYTES = 4 << 10;

    private static final String LOG = ".log";
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Override
    public FaultKind kind() {
        return damage.kind;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.kill(node);
        try {
            var random = new Random(seed);
            List<Path> files = files(testbed.node(node).data());
            if (damage == Damage.FLIPPED_TAILS) {
                for (Path file : activeSegments(testbed.node(node).data())) {
                    damage(file, random);
                }
            } else if (!files.isEmpty()) {
                damage(files.get(random.nextInt(files.size())), random);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot damage a file of node " + node, e);
        }
    }

    private void damage(Path file, Random random) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long position = damage == Damage.FLIPPED_TAILS
                    ? channel.size() - 1
                    : (long) (random.nextDouble() * DAMAGEABLE_FRACTION * channel.size());
            if (damage == Damage.TRUNCATION) {
                channel.truncate(position);
            } else {
                long covered =
                        file.toString().endsWith(LOG) ? BatchFile.read(channel).coveredAt(position) : position;
                ByteBuffer flipped = ByteBuffer.allocate(1);
                channel.read(flipped, covered);
                flipped.put(0, (byte) (flipped.get(0) ^ 1 << random.nextInt(Byte.SIZE)))
                        .flip();
                channel.write(flipped, covered);
            }
        }
    }

    /** Returns the partitions' segment files, saved Raft logs and journal files that are large enough to be damaged. */
    private static List<Path> files(Path data) throws IOException {
        List<String> partitions;
        try (Stream<Path> directories = Files.list(data.resolve("partitions"))) {
            partitions = directories.map(each -> each.getFileName().toString()).toList();
        }
        try (Stream<Path> all = Files.walk(data)) {
            return all.filter(file -> isOfPartitions(file, partitions))
                    .filter(Files::isRegularFile)
                    .filter(file -> file.toFile().length() > MIN_FILE_BYTES)
                    .sorted()
                    .toList();
        }
    }

    /** The last segment of each partition that is large enough to be damaged. */
    static Collection<Path> activeSegments(Path data) {
        return Stream.ofNullable(data.resolve("partitions").toFile().listFiles())
                .flatMap(Stream::of)
                .flatMap(partition -> Stream.ofNullable(partition.listFiles())
                        .flatMap(Stream::of)
                        .filter(file -> file.getName().endsWith(LOG) && file.length() > MIN_FILE_BYTES)
                        .map(File::toPath)
                        .max(Comparator.naturalOrder())
                        .stream())
                .toList();
    }

    private static boolean isOfPartitions(Path file, List<String> partitions) {
        String name = file.getFileName().toString();
        return name.startsWith("partitions.")
                || ((name.endsWith(LOG) || name.equals("raft.entries"))
                        && partitions.stream().anyMatch(file.toString()::contains));
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.startIfStopped(node);
    }

    @Override
    public void awaitRepair(Testbed testbed) {
        if (damage != Damage.TRUNCATION) {
            awaitRepair(testbed.node(node).data().resolve("partitions"));
        }
    }

    private void awaitRepair(Path partitions) {
        long deadline = System.nanoTime() + REPAIR_TIMEOUT.toNanos();
        while (!isIntact(partitions)) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException(
                        "node " + node + " has not replaced the replica with a flipped bit after "
                                + REPAIR_TIMEOUT.toSeconds() + " s");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static boolean isIntact(Path partitions) {
        try (Stream<Path> all = Files.walk(partitions)) {
            for (Path file : all.filter(each -> each.getFileName().toString().endsWith(LOG))
                    .toList()) {
                try (FileChannel channel = FileChannel.open(file)) {
                    if (!BatchFile.read(channel).isIntact()) {
                        return false;
                    }
                }
            }
            return true;
        } catch (IOException | UncheckedIOException beingReplaced) {
            return false;
        }
    }

    @Override
    public String description() {
        return (damage == Damage.FLIPPED_TAILS ? "each last batch" : "a log file") + " of node " + node
                + (damage == Damage.TRUNCATION ? " truncated" : " with a flipped bit");
    }
}
