package io.raftlog.partition.seed;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/** Validates the content of a downloaded seed before the seed is marked as complete. */
@FunctionalInterface
public interface SeedCheck {
    /**
     * @param wanted polled; the check stops when it returns false
     * @throws SeedUnavailableException if the check was stopped; the files may be fine
     * @throws IOException if the files cannot be opened as a replica, are damaged, or do not match the manifest
     */
    void check(Path directory, SeedManifest manifest, BooleanSupplier wanted) throws IOException;
}
