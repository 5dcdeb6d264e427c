package io.raftlog.fuzz;

import io.raftlog.common.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Runs inputs against the target of a surface, under the {@link Laws}. Confined to one thread. */
final class Harness implements AutoCloseable {
    /** The target is restored only after this many inputs, because restoring it costs as much as several inputs. */
    private static final int INPUTS_PER_RECOVERY = 32;

    private final Surface surface;
    private final Path directory;
    private final Laws laws = new Laws();
    private final FuzzTarget target;
    /** The inputs since the last recovery. */
    private final List<byte[]> recent = new ArrayList<>();

    /** Thrown when an input breaks one of the {@link Laws}. */
    static final class Finding extends AssertionError {
        private static final long serialVersionUID = 1L;

        /** @param inputs the suspected inputs, as lines of a corpus */
        private Finding(Throwable cause, String inputs) {
            super(cause + "\n" + inputs, cause);
        }
    }

    /** @param parent the directory in which the harness creates its working directory */
    Harness(Surface surface, Path parent) throws Exception {
        this.surface = surface;
        this.directory = Files.createTempDirectory(parent, "raftlog-fuzz-");
        this.target = surface.open(directory, laws);
    }

    FuzzTarget target() {
        return target;
    }

    /** Expands a seed, or bytes from the fuzzer, into an input for the target. */
    byte[] expand(byte[] bytes) {
        Grammar grammar = target.grammar();
        return grammar == null ? bytes : grammar.expand(bytes);
    }

    /** @throws Finding if the input breaks a law */
    void run(byte[] input) {
        recent.add(input);
        try {
            laws.check(target, input);
        } catch (AssertionError e) {
            throw finding(e, List.of(input));
        }
    }

    boolean needsRecovery() {
        return target.hasChanged() || recent.size() >= INPUTS_PER_RECOVERY;
    }

    /** @throws Finding if the inputs since the last recovery have left the node unable to serve */
    void recover() {
        try {
            laws.checkRecovery(target);
        } catch (AssertionError e) {
            throw finding(e, recent);
        } finally {
            recent.clear();
        }
    }

    private Finding finding(Throwable cause, List<byte[]> inputs) {
        return new Finding(
                cause,
                inputs.stream()
                        .map(input -> surface.label() + ".txt: " + Inputs.encode(input))
                        .collect(Collectors.joining("\n")));
    }

    @Override
    public void close() throws IOException {
        try (laws) {
            target.close();
        }
        FileTree.delete(directory);
    }
}
