package io.raftlog.partition.seed;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The plan for resuming a download: which existing files to delete, and at which position to resume the others. The
 * source verifies the retained bytes by their CRC.
 *
 * <p>Immutable.
 *
 * @param discarded names of files to delete
 * @param transfers all files of the manifest, in its order
 */
record SeedPlan(List<String> discarded, List<Transfer> transfers) {
    /** A file to download, except for its first {@code heldBytes}. */
    record Transfer(SeedFile file, long heldBytes) {}

    SeedPlan {
        discarded = List.copyOf(discarded);
        transfers = List.copyOf(transfers);
    }

    /** @param held sizes of the files received earlier, by name */
    static SeedPlan of(SeedManifest wanted, Map<String, Long> held) {
        Set<String> kept = new HashSet<>();
        List<Transfer> transfers = new ArrayList<>();
        for (SeedFile file : wanted.files()) {
            // The checkpoint is small and differs each time, so it is always downloaded whole.
            long bytes = file.isCheckpoint() ? 0 : Math.min(held.getOrDefault(file.name(), 0L), file.sizeBytes());
            if (bytes > 0) {
                kept.add(file.name());
            }
            transfers.add(new Transfer(file, bytes));
        }
        return new SeedPlan(
                held.keySet().stream()
                        .filter(name -> !kept.contains(name))
                        .sorted()
                        .toList(),
                transfers);
    }

    long bytesToFetch() {
        return transfers.stream()
                .mapToLong(transfer -> transfer.file().sizeBytes() - transfer.heldBytes())
                .sum();
    }
}
