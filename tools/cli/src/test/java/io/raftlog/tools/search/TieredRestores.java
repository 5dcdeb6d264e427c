package io.raftlog.tools.search;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs {@code restore --tiered} while the cluster runs. The bucket holds at least what a leader serves from it. If a restore succeeds,
 * it must return all that, or name another history that does.
 *
 * <p>Confined to one thread.
 */
record TieredRestores(Machines machines, Bucket bucket, Clients clients, Ledger ledger, Spare spare, Trace trace) {
    private static final Pattern CHOICE = Pattern.compile("--history [0-9a-f]{8}|--generation \\d+");

    /** A leader may replace a manifest while the command reads it. */
    private static final int MAX_ATTEMPTS = 3;

    void run(Step step) throws IOException {
        boolean judged = false;
        for (int partition = 0; partition < History.COMPACTED && bucket.isAvailable(); partition++) {
            judged |= run(partition);
        }
        if (!judged) {
            trace.missed(step, "no leader serves records from the bucket, or none can be restored");
        }
    }

    /** Returns whether a restore was judged. */
    private boolean run(int partition) throws IOException {
        Optional<Integer> leader = clients.awaitLeader(partition) ? clients.leader(partition) : Optional.empty();
        var copies = new Copies(machines, bucket);
        List<Ledger.Entry> remote =
                new ArrayList<>(leader.map(nodeId -> ledger.among(partition, clients.read(nodeId, partition)))
                        .orElse(List.of()));
        remote.removeIf(entry -> copies.of(entry).stream().noneMatch(Copies.Copy::isInBucket)
                || copies.of(entry).stream()
                        .anyMatch(copy -> copy.isInReplica() && leader.equals(Optional.of(copy.nodeId()))));
        if (remote.isEmpty()) {
            return false;
        }
        List<Spare.Restored> results = new ArrayList<>();
        restore(partition, List.of(), remote, results);
        remote.retainAll(clients.readable(partition));
        if (isAnyWhole(results, remote)) {
            return true;
        }
        boolean refused = results.stream()
                .map(Spare.Restored::command)
                .anyMatch(command -> !command.succeeded() && choicesOf(command).isEmpty());
        // After a trim and a rollback, the log may list objects that are deleted. A refusal is then right.
        if (refused && ledger.wasTrimmed(partition)) {
            return false;
        }
        trace.found(
                refused ? Finding.RESTORE_REFUSED : Finding.RESTORE_SHORT,
                "the leader serves " + Ledger.abbreviate(remote) + " from the bucket, and no restore has them all");
        return true;
    }

    private static boolean isAnyWhole(List<Spare.Restored> results, List<Ledger.Entry> wanted) {
        return results.stream().anyMatch(result -> result.lacks(wanted).isEmpty());
    }

    /** Restores with these options, and then with each further one that the command names, until a result has all wanted records. */
    private void restore(int partition, List<String> options, List<Ledger.Entry> wanted, List<Spare.Restored> results)
            throws IOException {
        List<String> source = new ArrayList<>(List.of("--tiered", bucket.url(), "-t", History.topicOf(partition)));
        source.addAll(options);
        Spare.Restored result;
        int attempts = 0;
        do {
            result = spare.restore(source, List.of(partition));
            trace.detail(History.topicOf(partition) + " " + options + ": " + result);
        } while (!result.command().succeeded() && choicesOf(result.command()).isEmpty() && ++attempts < MAX_ATTEMPTS);
        results.add(result);
        for (String choice : choicesOf(result.command())) {
            String name = choice.substring(0, choice.indexOf(' '));
            if (!options.contains(name) && !isAnyWhole(results, wanted)) {
                restore(
                        partition,
                        Stream.concat(options.stream(), Stream.of(choice.split(" ")))
                                .toList(),
                        wanted,
                        results);
            }
        }
    }

    private static List<String> choicesOf(Command command) {
        return CHOICE.matcher(command.stdout() + command.stderr())
                .results()
                .map(MatchResult::group)
                .distinct()
                .toList();
    }
}
