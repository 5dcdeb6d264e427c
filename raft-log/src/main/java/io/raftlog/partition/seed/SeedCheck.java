package io.raftlog.partition.seed;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/** Validates the content of a downloaded seed before the seed is marked as complete. */
@FunctionalInterface
public interface SeedCheck {
    /**
     * @param wanted polled during the check, which is cancelled when it returns false
     * @throws SeedUnavailableException if the check was cancelled; the files may still be valid
     * @throws IOException if the files cannot be opened as a replica, or do not match the manifest
     */
    void check(Path directory, SeedManifest manifest, BooleanSupplier wanted) throws IOException;
}
