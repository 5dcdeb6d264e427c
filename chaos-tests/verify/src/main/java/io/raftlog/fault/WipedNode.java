package io.raftlog.fault;

import io.raftlog.common.FileTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Kills a node and deletes all its data, to simulate a replaced disk. Healing restarts the node. */
public record WipedNode(int node) implements NodeFault {
    @Override
    public FaultKind kind() {
        return FaultKind.WIPE;
    }

    @Override
    public void inject(Testbed testbed) {
        testbed.kill(node);
        Path data = testbed.node(node).data();
        // Keep the directory itself, because a disk may be mounted there.
        try (Stream<Path> entries = Files.list(data)) {
            for (Path entry : entries.toList()) {
                FileTree.delete(entry);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot wipe " + data, e);
        }
    }

    @Override
    public void heal(Testbed testbed) {
        testbed.startIfStopped(node);
    }

    @Override
    public String description() {
        return "the disk of node " + node + " replaced by an empty one";
    }
}
