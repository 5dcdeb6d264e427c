package io.raftlog.fuzz;

import io.raftlog.common.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs inputs against the target of a surface, under the {@link Laws}. Confined to one thread. */
final class Harness implements AutoCloseable {
    private final Surface surface;
    private final Path directory;
    private final Laws laws = new Laws();
    private final FuzzTarget target;

    /** @param parent the directory in which the harness creates its own */
    Harness(Surface surface, Path parent) throws Exception {
        this.surface = surface;
        this.directory = Files.createTempDirectory(parent, "raftlog-fuzz-");
        this.target = surface.open(directory, laws);
    }

    /** Returns the first seeds, and the whole corpus of earlier findings. */
    List<byte[]> inputs(int maxSeeds) throws Exception {
        List<byte[]> inputs =
                new ArrayList<>(target.seeds().stream().limit(maxSeeds).toList());
        inputs.addAll(Inputs.corpus(surface));
        return inputs;
    }

    /** Throws if the input breaks a law. The message contains the input as a line of the corpus. */
    void run(byte[] input) {
        try {
            laws.check(target, input);
        } catch (Exception | AssertionError e) {
            throw new AssertionError(e + "\n" + surface.label() + ".txt: " + Inputs.encode(input), e);
        }
    }

    @Override
    public void close() throws IOException {
        try (laws) {
            target.close();
        }
        FileTree.delete(directory);
    }
}
