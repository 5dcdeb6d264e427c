package io.raftlog.verify;

import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.NodeClassPath;
import io.raftlog.verify.Programs.Program;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The first half of {@code raftlog verify --mirror}. The clients use the source while two processes of
 * {@code raftlog mirror} copy it, and while these processes and the nodes of both sides are killed. Then the clients
 * stop, and the copy is compared and promoted. {@link Verification} continues the same history on the target.
 *
 * <p>Confined to one thread.
 */
public final class Migration {
    /**
     * The cluster that the clients leave.
     *
     * @param servers its addresses for Kafka's protocol
     */
    public record Source(ClientLibrary clients, String servers, Killable nodes) {}

    /** The source's clients are numbered above this, so that their values differ from those of the target's. */
    private static final int CLIENT_NUMBERS = 100;

    private static final int MAX_PAUSE_MS = 4_000;
    private static final int MAX_HOLD_MS = 4_000;

    /** The heap that a mirror must get by with. */
    private static final String HEAP = "256m";

    /** @param kind the kind of fault in the report */
    private record Victim(String kind, String name, Killable processes) {}

    private final Source source;
    private final LocalCluster target;
    private final Programs programs;
    private final VerifyPlan plan;
    private final WorkloadPlan onSource;
    private final Consumer<String> progress;
    private final Random random;
    private final Victim mirrors = new Victim("kill-mirror", "mirror", new Mirrors());
    private final Victim targetNodes;
    private final List<InjectedFault> faults = new ArrayList<>();

    /** @param plan the plan of the second half. The first has the same workload, and lasts at least as long */
    public Migration(
            Source source, LocalCluster target, Programs programs, VerifyPlan plan, Consumer<String> progress) {
        this.source = source;
        this.target = target;
        this.programs = programs;
        this.plan = plan;
        this.onSource =
                plan.workload().withReplicationFactor(source.nodes().ids().size());
        this.progress = progress;
        this.random = new Random(plan.workload().seed() * 53);
        this.targetNodes = new Victim("kill", "target node", Killable.nodesOf(target));
    }

    /** Starts the source, creates its topics, and starts the mirrors. */
    void prepare() throws IOException, InterruptedException {
        progress.accept("starting the source and the mirrors");
        start(source.nodes(), source.nodes().ids());
        Verification.createTopics(source.clients(), Optional.empty(), onSource, Verification.RECOVERY_TIMEOUT);
        start(mirrors.processes(), mirrors.processes().ids());
    }

    /**
     * Runs the clients on the source, in rounds that each kill a mirror, a node of the source and a node of the target.
     * Returns when the clients have stopped and their transactions have ended.
     *
     * @param problems receives the failures of the clients
     */
    void useSource(WorkloadJournal journal, List<String> problems) throws IOException, InterruptedException {
        // The availability of the source is not judged, and neither is the pause of the cutover.
        journal.recorder()
                .nemesis(
                        "move",
                        EventPayload.NOTHING,
                        Details.of("step", "begin").with("majority", false));
        List<Victim> round = new ArrayList<>(
                List.of(mirrors, targetNodes, new Victim("kill-source", "source node", source.nodes())));
        try (Workload workload = Workload.portable(source.clients(), onSource, journal, CLIENT_NUMBERS)) {
            try {
                workload.start();
                long until = System.nanoTime() + plan.duration().toNanos();
                do {
                    Collections.shuffle(round, random);
                    for (Victim victim : round) {
                        Thread.sleep(random.nextInt(MAX_PAUSE_MS));
                        killAndRestart(victim, journal);
                        workload.awaitOneSecondOfSends();
                    }
                } while (until - System.nanoTime() > 0);
            } finally {
                problems.addAll(workload.finish());
            }
        }
        WorkloadCounters counters = journal.counters();
        require(journal, "sends before the move", counters.acknowledgedAfterRampUp());
        for (String kind : List.of("transactions", "offset commits")) {
            require(journal, kind + " before the move", counters.progress().getOrDefault(kind, 0L));
        }
        awaitHealthy(source.clients().health(onSource), true);
    }

    /** Runs {@code raftlog mirror compare}. Throws if it finds a difference. */
    void compare() throws IOException, InterruptedException {
        raftlog("compare", "mirror", "compare").awaitSuccess();
    }

    /** Runs {@code raftlog mirror promote}. The mirrors keep running, and must leave the promoted topics alone. */
    void promote(WorkloadJournal journal) throws IOException, InterruptedException {
        raftlog("promote", "mirror", "promote", "--apply").awaitSuccess();
        journal.moved();
        journal.recorder()
                .nemesis("move", EventPayload.NOTHING, Details.of("step", "end").with("majority", true));
    }

    /** Kills the mirrors. Throws if one has exited by itself. */
    void stopMirrors() throws IOException {
        for (int id : mirrors.processes().ids()) {
            mirrors.processes().kill(id);
        }
    }

    /** The kills so far. Only those of the target's nodes name nodes. */
    List<InjectedFault> faults() {
        return List.copyOf(faults);
    }

    /** Reports a count. The run is vacuous if it is too low. */
    static void require(WorkloadJournal journal, String counter, long count) {
        journal.activity("mirror").require(counter).add(counter, count);
    }

    private void killAndRestart(Victim victim, WorkloadJournal journal) throws IOException, InterruptedException {
        List<Integer> all = victim.processes().ids();
        // A mirror that survives does the other's work, so only a kill of both builds up a lag.
        List<Integer> ids =
                victim.equals(mirrors) && random.nextBoolean() ? all : List.of(all.get(random.nextInt(all.size())));
        String what =
                "kill -9 of " + ids.stream().map(id -> victim.name() + " " + id).collect(Collectors.joining(" and "));
        progress.accept(what);
        journal.recorder()
                .nemesis(
                        victim.kind(),
                        EventPayload.NOTHING,
                        Details.of("step", "begin").with("what", what));
        long began = System.nanoTime();
        long healed = began;
        try {
            for (int id : ids) {
                victim.processes().kill(id);
            }
            Thread.sleep(random.nextInt(MAX_HOLD_MS));
            start(victim.processes(), ids);
            healed = System.nanoTime();
            journal.recorder()
                    .nemesis(
                            victim.kind(),
                            EventPayload.NOTHING,
                            Details.of("step", "heal").with("what", what));
            awaitHealthy(source.clients().health(onSource), false);
            awaitHealthy(new ClusterObserver(target.clientConfig(), plan.workload()), false);
        } finally {
            Set<Integer> nodes = victim.equals(targetNodes) ? Set.copyOf(ids) : Set.of();
            faults.add(new InjectedFault(victim.kind(), what, nodes, true, began, healed, System.nanoTime(), ""));
        }
    }

    private static void start(Killable processes, List<Integer> ids) throws IOException, InterruptedException {
        for (int id : ids) {
            processes.start(id);
        }
    }

    private void awaitHealthy(ClusterHealth health, boolean idle) throws IOException, InterruptedException {
        try (health) {
            List<String> problems = health.awaitRecovery(idle, Nemesis.recoveryTimeout(onSource));
            if (!problems.isEmpty()) {
                throw new IOException("not recovered: " + String.join("; ", problems));
            }
        }
    }

    private Program raftlog(String name, String... words) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(NodeClassPath.MAIN_CLASS));
        arguments.addAll(List.of(words));
        arguments.addAll(List.of("--from", source.servers(), "-b", target.bootstrapServers(), "--timeout", "60s"));
        return programs.start(name, HEAP, NodeClassPath.ofThisBuild(), arguments);
    }

    private final class Mirrors implements Killable {
        private final Map<Integer, Program> running = new HashMap<>();

        @Override
        public List<Integer> ids() {
            return List.of(1, 2);
        }

        @Override
        public void kill(int id) throws IOException {
            Objects.requireNonNull(running.remove(id)).kill();
        }

        @Override
        public void start(int id) throws IOException, InterruptedException {
            Program mirror = raftlog("mirror-" + id, "mirror", "--apply");
            running.put(id, mirror);
            // Until it has printed its plan, a mirror may give up if a side is down.
            mirror.await(() -> mirror.output().contains("mirroring "));
        }
    }
}
