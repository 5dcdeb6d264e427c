package io.raftlog.tools.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.tools.admin.output.Json;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes and prunes the backups of a cluster, and judges them by what a restore returns. A backup owes the records that the leaders have
 * served both before and after it, whatever the ledger excuses.
 *
 * <p>Confined to one thread.
 */
final class Backups implements Closeable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final List<Integer> PARTITIONS =
            IntStream.range(0, History.PARTITIONS).boxed().toList();

    private record Backup(Step.Store store, String location, int number, List<Ledger.Entry> readable) {}

    private final Path folder;
    private final Machines machines;
    private final Clients clients;
    private final Spare spare;
    private final Trace trace;

    /** The successful backups that are not pruned, the oldest first. */
    private final List<Backup> kept = new ArrayList<>();

    /** Those that were restored since the last pruning. */
    private final Set<String> restored = new HashSet<>();

    private int made;
    private @Nullable DirectoryServer server;

    Backups(Path folder, Machines machines, Clients clients, Spare spare, Trace trace) {
        this.folder = folder;
        this.machines = machines;
        this.clients = clients;
        this.spare = spare;
        this.trace = trace;
    }

    void make(Step.Backup step) throws IOException {
        Set<Integer> leaders = new TreeSet<>();
        for (int partition : PARTITIONS) {
            Optional<Integer> leader = clients.awaitLeader(partition) ? clients.leader(partition) : Optional.empty();
            // A command cannot be kept away from the nodes that a recovery has given up.
            if (leader.isEmpty() || !clients.avoided().isEmpty()) {
                trace.missed(step, "a partition has no leader, or the cluster has split");
                return;
            }
            leaders.add(leader.get());
        }
        List<Ledger.Entry> readable = readable();
        Command backup = Command.run(
                machines,
                leaders,
                TIMEOUT,
                with(step.store(), "backup", "--to", locationOf(step.store()), "--keep=" + step.keep(), "-o", "json"));
        readable.retainAll(readable());
        restored.clear();
        if (backup.succeeded()) {
            String location =
                    Json.read(backup.stdout().getBytes(UTF_8)).get("folder").asString();
            kept.add(new Backup(step.store(), location, ++made, readable));
            trace.detail("backup " + made + " owes " + readable.size() + " records. " + backup.messages());
        } else {
            trace.missed(step, backup.messages());
        }
        checkPruning(step, leaders, backup.succeeded());
    }

    private List<Ledger.Entry> readable() {
        return PARTITIONS.stream()
                .flatMap(partition -> clients.readable(partition).stream())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** A failed command may have left a complete backup too, which counts for {@code --keep}. */
    private void checkPruning(Step.Backup step, Set<Integer> nodes, boolean succeeded) throws IOException {
        List<Backup> before =
                kept.stream().filter(backup -> backup.store() == step.store()).toList();
        if (before.isEmpty()) {
            return;
        }
        Command list = Command.run(
                machines,
                nodes,
                Spare.TIMEOUT,
                with(step.store(), "backup", "--list", locationOf(step.store()), "-o", "json"));
        List<String> listed =
                list.succeeded() ? Json.read(list.stdout().getBytes(UTF_8)).findValuesAsString("folder") : List.of();
        if (listed.size() < Math.min(step.keep(), before.size())
                || (succeeded && !listed.contains(before.getLast().location()))) {
            trace.found(
                    Finding.BACKUP_LOST,
                    "of " + before.size() + " backups, " + listed + " are left. " + list.messages());
        }
        kept.removeIf(backup -> backup.store() == step.store() && !listed.contains(backup.location()));
    }

    /** Restores each backup that is left. */
    void restoreAll() throws IOException {
        for (Backup backup : kept) {
            if (!restored.add(backup.location())) {
                continue;
            }
            Spare.Restored result = spare.restore(with(backup.store(), backup.location()), PARTITIONS);
            List<Ledger.Entry> missing = result.lacks(backup.readable());
            String name = "backup " + backup.number();
            trace.detail(name + ": " + result);
            if (!result.command().succeeded()) {
                trace.found(Finding.BACKUP_LOST, name + " cannot be restored");
            } else if (!missing.isEmpty()) {
                trace.found(Finding.BACKUP_SHORT, name + " lacks " + Ledger.abbreviate(missing));
            }
        }
    }

    private String locationOf(Step.Store store) {
        return store == Step.Store.FOLDER ? folder.resolve("folder").toString() : "s3://backups/search";
    }

    /** Adds the options that reach the store. */
    private List<String> with(Step.Store store, String... arguments) throws IOException {
        List<String> all = new ArrayList<>(List.of(arguments));
        if (store == Step.Store.BUCKET) {
            if (server == null) {
                server = new DirectoryServer(
                        Files.createDirectories(folder.resolve("bucket")), new DirectoryServer.Observer() {});
            }
            all.add("--s3-endpoint=" + server.endpoint());
        }
        return all;
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
