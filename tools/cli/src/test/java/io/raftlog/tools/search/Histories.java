package io.raftlog.tools.search;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * Generates histories. Each has only a few kinds of faults, so that these repeat and interact ("Swarm Testing", ISSTA 2012).
 */
final class Histories {
    /** The number of steps that give each history something to lose. */
    private static final int FIRST_STEPS = 3;

    private Histories() {}

    /** Returns the same history for the same arguments. Must be called on the thread of a jqwik test. */
    static History of(long seed, boolean tiered) {
        // Consecutive seeds would begin with similar numbers.
        var random = new Random(new SplittableRandom(seed).nextLong());
        History history = setups().flatMap(setup -> steps(setup.nodes()).map(steps -> new History(seed, setup, steps)))
                .generator(100)
                .next(random)
                .value();
        history = random.nextBoolean() ? history : withFinalPowerCut(history);
        history = history.setup().nodes() > 1 && random.nextInt(5) == 0 ? grown(history, random) : history;
        history = random.nextInt(16) == 0 ? withoutVolumes(history, random) : history;
        history = random.nextInt(4) == 0 ? withBackups(history, random) : history;
        history = tiered ? tiered(history, random) : history;
        history = tiered && random.nextInt(3) == 0 ? withTieredRestore(history, random) : history;
        return history.setup().origin() == History.Origin.GROWN && random.nextInt(3) == 0
                ? new History(seed, history.setup().with(History.Origin.GROWN_AS_GUIDED), history.steps())
                : history;
    }

    /** The cluster was grown from one node, and loses any of its machines. */
    private static History grown(History history, Random random) {
        Step loss = new Step.Wipe(Set.of(pick(random, history.setup().ids())));
        return interleave(
                new History(history.seed(), history.setup().with(History.Origin.GROWN), history.steps()),
                List.of(loss),
                random);
    }

    private static History withoutVolumes(History history, Random random) {
        List<Integer> order = new ArrayList<>(history.setup().ids());
        Collections.shuffle(order, random);
        return interleave(history, List.of(new Step.StartWithoutVolumes(order)), random);
    }

    /** Adds backups, trims and restores. Half of these histories also roll back all volumes. */
    private static History withBackups(History history, Random random) {
        int partition = random.nextInt(History.COMPACTED);
        Step.Store store = pick(random, List.of(Step.Store.values()));
        Supplier<Step> backup = () -> new Step.Backup(store, random.nextInt(1, 4));
        Supplier<Step> trim = () -> new Step.Trim(partition, pick(random, List.of(1, 4, 10)));
        List<Supplier<Step>> kinds = List.of(
                backup, backup, trim, trim, () -> new Step.Write(partition, 4, 3_000), Step.RestoreBackups::new);
        List<Step> added = Stream.generate(() -> pick(random, kinds).get())
                .limit(random.nextInt(3, 6))
                .collect(Collectors.toCollection(ArrayList::new));
        if (random.nextBoolean()) {
            added.add(random.nextInt(2), new Step.Snapshot(0));
            added.add(
                    added.size() - random.nextInt(2),
                    new Step.Restore(new TreeSet<>(history.setup().ids())));
        }
        // A backup shares only large files with the next. Several replicas of so many bytes would slow down each check.
        boolean large = history.setup().nodes() == 1 && random.nextInt(3) > 0;
        added.addFirst(large ? Step.Write.large(partition) : new Step.Write(partition, 4, 3_000));
        added.add(backup.get());
        return interleave(history, added, random);
    }

    /** Adds pauses in which records leave the disks, and outages of the bucket. */
    private static History tiered(History history, Random random) {
        List<Step> steps = new ArrayList<>(
                List.of(new Step.Write(0, 4, 3_000), new Step.Write(1, 4, 3_000), new Step.Pause(1_500)));
        for (Step step : history.steps()) {
            steps.add(step);
            if (step instanceof Step.Transact || step instanceof Step.Write) {
                steps.add(new Step.Pause(pick(random, List.of(0, 700, 2_000))));
            }
            if (random.nextInt(8) == 0) {
                steps.add(new Step.SetBucket(random.nextBoolean()));
            }
        }
        return new History(history.seed(), history.setup().withTiering(), steps);
    }

    /** Ends with a restore from the bucket. Before that the cluster uploads more, and a clone may share its bucket. */
    private static History withTieredRestore(History history, Random random) {
        List<Step> added = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            added.addAll(List.of(new Step.Write(1, 4, 3_000), new Step.Pause(1_500)));
        }
        if (random.nextInt(3) > 0) {
            int snapshot = random.nextInt(3);
            added.add(snapshot, new Step.Snapshot(0));
            added.add(random.nextInt(snapshot + 1, added.size() + 1), new Step.Drill(random.nextInt(3) == 0));
        }
        List<Step> last = List.of(
                new Step.StartAll(),
                new Step.SetBucket(true),
                new Step.Write(1, 1, 20),
                new Step.Pause(2_500),
                new Step.RestoreTiered());
        return new History(
                history.seed(),
                history.setup(),
                concat(List.of(interleave(history, added, random).steps(), last)));
    }

    /** Puts further steps, in their order, at random places after the first ones. */
    private static History interleave(History history, List<Step> added, Random random) {
        List<Step> steps = new ArrayList<>(history.steps());
        int[] places = random.ints(added.size(), FIRST_STEPS, steps.size() + 1)
                .sorted()
                .toArray();
        for (int i = 0; i < places.length; i++) {
            steps.add(places[i] + i, added.get(i));
        }
        return new History(history.seed(), history.setup(), steps);
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Most files are read only at a start, and from the device only after a power cut. */
    private static History withFinalPowerCut(History history) {
        Step cut = new Step.Stop(new TreeSet<>(history.setup().ids()), Step.Ending.POWER_CUT, true);
        return new History(history.seed(), history.setup(), concat(List.of(history.steps(), List.of(cut))));
    }

    private static Arbitrary<History.Setup> setups() {
        return Combinators.combine(
                        Arbitraries.frequency(Tuple.of(2, 1), Tuple.of(5, 3), Tuple.of(3, 4)),
                        Arbitraries.of(0L, 1_000L, 86_400_000L),
                        Arbitraries.of(300, 30_000))
                .as(History.Setup::new);
    }

    private static Arbitrary<List<Step>> steps(int nodes) {
        return Arbitraries.of(0, 1, History.COMPACTED).flatMap(focus -> {
            // Most steps act on one partition, which has something to lose from the start.
            Arbitrary<Integer> partitions = Arbitraries.of(focus, focus, focus, 0, 1, History.COMPACTED);
            List<Step> first = List.of(
                    new Step.Write(focus, 4, 3_000), new Step.Transact(focus, true), new Step.Transact(focus, false));
            return Arbitraries.of(faults(nodes, partitions))
                    .list()
                    .ofMinSize(1)
                    .ofMaxSize(3)
                    .flatMap(kinds -> rounds(work(partitions), Arbitraries.oneOf(kinds)))
                    .map(rounds -> concat(List.of(first, rounds)));
        });
    }

    private static Arbitrary<List<Step>> rounds(Arbitrary<Step> work, Arbitrary<List<Step>> faults) {
        return Combinators.combine(work.list().ofMaxSize(2), faults)
                .as((first, then) -> concat(List.of(first, then)))
                .list()
                .ofMinSize(1)
                .ofMaxSize(3)
                .map(Histories::concat);
    }

    private static List<Step> concat(List<List<Step>> parts) {
        return parts.stream().flatMap(List::stream).toList();
    }

    private static Arbitrary<Step> work(Arbitrary<Integer> partitions) {
        return Arbitraries.frequencyOf(
                Tuple.of(
                        4,
                        Combinators.combine(partitions, Arbitraries.of(1, 4, 10), Arbitraries.of(20, 3_000))
                                .as(Step.Write::new)),
                Tuple.of(
                        3,
                        Combinators.combine(partitions, Arbitraries.of(true, false))
                                .as(Step.Transact::new)),
                Tuple.of(
                        4,
                        Arbitraries.of(
                                new Step.Compact(),
                                new Step.Read(),
                                new Step.Pause(700),
                                new Step.Pause(2_500),
                                new Step.StartAll(),
                                new Step.DropCaches())));
    }

    private static List<Arbitrary<List<Step>>> faults(int count, Arbitrary<Integer> partitions) {
        List<Integer> ids = IntStream.rangeClosed(1, count).boxed().toList();
        Arbitrary<Set<Integer>> nodes = Combinators.combine(Arbitraries.shuffle(ids), Arbitraries.of(ids))
                .as((order, size) -> new TreeSet<>(order.subList(0, size)));
        Arbitrary<Boolean> coin = Arbitraries.of(true, false);
        Arbitrary<Step.Moment> moments = Arbitraries.of(Step.Moment.class);
        Arbitrary<Step.Ending> endings = Arbitraries.of(Step.Ending.class);
        Arbitrary<Map<Integer, Integer>> records = Combinators.combine(
                        nodes, Arbitraries.of(0, 1, 5).list().ofSize(count))
                .as((damaged, picks) ->
                        new TreeMap<>(damaged.stream().collect(Collectors.toMap(id -> id, id -> picks.get(id - 1)))));
        Arbitrary<List<Step>> damagedFiles = single(Combinators.combine(
                        nodes,
                        Arbitraries.of(Step.FileKind.class),
                        Arbitraries.of(false, false, false, true),
                        Arbitraries.of(Step.Harm.class),
                        moments)
                .as(Step.DamageFiles::new));
        return List.of(
                single(Combinators.combine(nodes, endings, coin).as(Step.Stop::new)),
                single(Combinators.combine(nodes, Arbitraries.of(Volume.Fault.FAILING_WRITEBACK, Volume.Fault.FULL))
                        .as(Step.FailDisks::new)),
                single(Combinators.combine(coin, nodes).as(Step.SetNetwork::new)),
                single(Combinators.combine(partitions, records, moments).as(Step.DamageRecords::new)),
                // This kind has by far the most variants.
                damagedFiles,
                damagedFiles,
                damagedFiles,
                Combinators.combine(
                                Arbitraries.of(0, 1_200),
                                work(partitions).list().ofMaxSize(2),
                                nodes)
                        .as((gap, work, restored) -> concat(
                                List.of(List.of(new Step.Snapshot(gap)), work, List.of(new Step.Restore(restored))))),
                single(nodes.map(Step.Clone::new)),
                single(nodes.map(Step.Wipe::new)),
                single(Arbitraries.oneOf(
                        Combinators.combine(partitions, Arbitraries.shuffle(ids), Arbitraries.of(1, 3, 3))
                                .as((partition, order, size) ->
                                        new Step.Move(partition, List.copyOf(order.subList(0, Math.min(size, count))))),
                        Combinators.combine(partitions, Arbitraries.of(1, 3)).as(Step.SetReplicationFactor::new),
                        Arbitraries.of(ids).map(Step.Drain::new))),
                Combinators.combine(nodes, endings)
                        .as((down, ending) -> List.of(new Step.Stop(down, ending, false), new Step.Recover())));
    }

    private static Arbitrary<List<Step>> single(Arbitrary<? extends Step> step) {
        return step.map(List::of);
    }
}
