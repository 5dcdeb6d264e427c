package io.raftlog.tools.search;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A second cluster of one node, which takes restores. It starts at its first use, and no fault strikes it. On the cluster under test,
 * a restored record would pass for a copy of the original.
 *
 * <p>Confined to one thread.
 */
final class Spare implements Closeable {
    /** Only a starved machine is this slow. */
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final int NODE = 1;

    /** @param values by partition and offset; empty if the command has failed */
    record Restored(Command command, Map<Integer, Map<Long, ByteBuffer>> values) {
        List<Ledger.Entry> lacks(List<Ledger.Entry> entries) {
            return entries.stream()
                    .filter(entry -> !entry.isIn(values.getOrDefault(entry.partition, Map.of())))
                    .toList();
        }

        @Override
        public String toString() {
            return (command.succeeded()
                            ? values.values().stream().mapToInt(Map::size).sum() + " records are restored. "
                            : "the restore has failed. ")
                    + command.messages();
        }
    }

    private final Path folder;
    private final Ledger ledger;
    private @Nullable Machines machines;
    private int restores;

    Spare(Path folder, Ledger ledger) {
        this.folder = folder;
        this.ledger = ledger;
    }

    /** Restores the topics of these partitions under new names, and checks that each record was written. */
    Restored restore(List<String> source, List<Integer> partitions) throws IOException {
        Machines spare = started();
        String prefix = "restored-" + ++restores + "-";
        List<String> arguments = new ArrayList<>(List.of("restore", "--apply", "-c", "remote.storage.enable=false"));
        arguments.addAll(source);
        partitions.stream()
                .map(History::topicOf)
                .forEach(topic -> arguments.add("--rename=" + topic + "=" + prefix + topic));
        Command command = Command.run(spare, List.of(NODE), TIMEOUT, arguments);
        Map<Integer, Map<Long, ByteBuffer>> values = new HashMap<>();
        for (int partition : command.succeeded() ? partitions : List.<Integer>of()) {
            NodeProcess node = Objects.requireNonNull(spare.running().get(NODE));
            boolean complete = spare.await(
                    TIMEOUT,
                    () -> node.partitionOf(prefix + History.topicOf(partition))
                            .map(id -> Fetched.from(node, NODE, id))
                            .filter(fetched -> {
                                values.put(partition, fetched.values());
                                return fetched.outcome() == Fetched.Outcome.COMPLETE;
                            })
                            .isPresent());
            if (!complete) {
                return new Restored(new Command(false, "", "its topic cannot be read to its end"), Map.of());
            }
        }
        values.forEach(ledger::restored);
        return new Restored(command, values);
    }

    private Machines started() throws IOException {
        if (machines == null) {
            machines = new Machines(folder, new History.Setup(1, 0, 30_000), 0, Map.of(), Machines.Listener.FAILING);
            machines.start(NODE);
            NewCluster.awaitReady(machines, 0);
        }
        return machines;
    }

    @Override
    public void close() throws IOException {
        if (machines != null) {
            machines.close();
        }
    }
}
