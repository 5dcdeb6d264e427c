package io.raftlog.fault;

import io.raftlog.common.FileTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;

/**
 * Kills a node, and gives it an earlier copy of its data directory. Healing restarts the node.
 *
 * @param replaced whether the node has run with an empty directory since the copy, as when its volume was not mounted
 */
public record OldDirectory(int node, boolean replaced) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.ROLLBACK;
    }

    @Override
    public boolean prepare(Testbed testbed) {
        testbed.kill(node);
        try {
            copy(testbed.node(node).data(), snapshot(testbed));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot copy the directory of node " + node, e);
        }
        if (replaced) {
            new WipedNode(node).inject(testbed);
        }
        testbed.startIfStopped(node);
        return true;
    }

    @Override
    public void inject(Testbed testbed) {
        new WipedNode(node).inject(testbed);
        try {
            copy(snapshot(testbed), testbed.node(node).data());
            FileTree.delete(snapshot(testbed));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot restore the directory of node " + node, e);
        }
    }

    private Path snapshot(Testbed testbed) {
        return testbed.node(node).data().resolveSibling("snapshot");
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.write(
                            target, Files.readAllBytes(file), StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
                }
            }
        }
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.startIfStopped(node);
    }

    @Override
    public String description() {
        return "node " + node + " back on " + (replaced ? "its replaced data directory" : "a snapshot of its disk");
    }
}
