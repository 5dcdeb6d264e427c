package io.raftlog.verify.cli;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.Testbed;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.Units;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.ReportFolder;
import io.raftlog.verify.ReproductionCommand;
import io.raftlog.verify.UnhealthyClusterException;
import io.raftlog.verify.Verification;
import io.raftlog.verify.VerifyPlan;
import io.raftlog.verify.VerifyResult;
import io.raftlog.verify.WorkloadPlan;
import io.raftlog.verify.kafka.KafkaLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        description = {
            "Inject faults into a cluster while clients use it, and check what they saw.",
            "",
            "Three nodes, or as many as asked for, are started in a temporary directory, with proxies between them."
                    + " While producers, consumers, a"
                    + " consumer group and transactions are at work, one node at a time is killed, paused, cut off and so on, sometimes by two"
                    + " faults at once. Then everything"
                    + " is healed, restarted, read from the beginning, the replicas' files are compared byte by byte, and"
                    + " the nodes' logs are searched for what no fault explains."
                    + " With --bootstrap-server the same clients use that cluster, and nothing is broken."
        },
        footer = {"", "Exit code 0 only if no anomaly was found and enough was tested; else 5."},
        subcommands = {VerifyHistory.class})
public final class VerifyCommand extends Subcommand {
    private static final String ALL = "all";
    private static final String USUAL = "kill,pause,restart,cut,one-way,slow,flap";
    private static final int LEAST_NODES = 3;
    private static final int MOST_NODES = 5;
    /** More operations than this would take too long to check. */
    private static final double MOST_SENDS = 400_000;

    private static final double USUAL_RATE = 400;

    /** Retention, compaction and the expiry of members then happen between two faults, and during them. */
    private static final Map<String, String> SHORT_INTERVALS = Map.of(
            "retention.check.interval.ms",
            "1000",
            "compaction.check.interval.ms",
            "1000",
            "group.consumer.min.session.timeout.ms",
            "10000",
            "group.consumer.session.timeout.ms",
            "10000",
            "group.consumer.min.heartbeat.interval.ms",
            "1000",
            "group.consumer.heartbeat.interval.ms",
            "1000");

    @Option(
            names = "--duration",
            paramLabel = "DURATION",
            description = "How long all clients run; start, ramp-up and checks take about a minute more. Default: 60s.")
    Duration duration = Units.parseDuration("60s");

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Nodes to start, 3 to 5. Default: 3. With more than three, replicas can move between them.")
    @Nullable
    Integer nodes;

    @Option(
            names = "--faults",
            paramLabel = "KIND,..",
            description = "The faults to inject: kill, pause, restart, rolling, cut, one-way, slow, flap, reset,"
                    + " half-close, bit-rot, truncate, wipe; with strace fsync, slow-disk; as root on Linux"
                    + " disk-full, power, unplug; with a C compiler clock; with four nodes move; all for all of them,"
                    + " none for nothing."
                    + " Default: " + USUAL + ".")
    @Nullable
    String faults;

    @Option(
            names = "--upgrade-from",
            paramLabel = "DIST",
            description = "Instead of faults: start the nodes with the raftlog in this directory, upgrade one after the"
                    + " other to this version, go back, and upgrade again.")
    @Nullable
    Path upgradeFrom;

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Seed of all random decisions. The same seed repeats the run, except for thread timing.")
    @Nullable
    Long seed;

    @Option(
            names = "--report",
            paramLabel = "DIR",
            description = "The directory for history, verdict, diagram and logs; new or empty. Default:"
                    + " .raftlog/verify/SEED-TIME.")
    @Nullable
    Path report;

    @Option(
            names = "--client",
            paramLabel = "NAME",
            description = "The client library: raftlog, or kafka for Kafka's own Java client. With kafka,"
                    + " there are also topics that are trimmed, expire, are compacted and are created again, and"
                    + " --bootstrap-server can name any cluster that speaks Kafka's protocol. Default: raftlog, with"
                    + " some transactions of Kafka's client where verify injects faults.")
    Client client = Client.RAFTLOG;

    enum Client {
        RAFTLOG,
        KAFKA
    }

    @Override
    protected ExitCode run() throws Exception {
        if (duration.compareTo(Duration.ofSeconds(1)) < 0) {
            throw CommandFailure.usage("--duration must be a second at least");
        }
        if (nodes() < LEAST_NODES || nodes() > MOST_NODES) {
            throw CommandFailure.usage("--nodes must be " + LEAST_NODES + " to " + MOST_NODES);
        }
        if (upgradeFrom != null && (faults != null || client == Client.KAFKA || global().bootstrapServers != null)) {
            throw CommandFailure.usage(
                    "--upgrade-from starts a cluster of its own, without --faults and without Kafka's client");
        }
        // Kafka's client logs errors during ordinary rebalances.
        boolean withKafka = client == Client.KAFKA || (global().bootstrapServers == null && upgradeFrom == null);
        logOnly(withKafka ? "OFF" : "ERROR");
        long chosen = seed == null ? System.nanoTime() % 1_000_000 : seed;
        Path folder = report(chosen);
        ReportFolder.objectionTo(folder).ifPresent(objection -> {
            throw CommandFailure.usage("--report: " + objection);
        });
        VerifyResult result =
                global().bootstrapServers == null ? ofOwnCluster(chosen, folder) : ofGivenCluster(chosen, folder);
        output().print(result, VerifyView::lines);
        return exitCode(result);
    }

    private int nodes() {
        return nodes == null ? LEAST_NODES : nodes;
    }

    static ExitCode exitCode(VerifyResult result) {
        return result.passed() ? ExitCode.OK : ExitCode.CHECK_FAILED;
    }

    private VerifyResult ofOwnCluster(long chosen, Path folder) throws IOException, InterruptedException {
        Set<FaultKind> kinds = upgradeFrom == null ? kinds(faults == null ? USUAL : faults) : Set.of(FaultKind.ROLLING);
        say("starting " + nodes() + " nodes · seed " + chosen + " · faults "
                + kinds.stream().map(FaultKind::label).collect(Collectors.joining(",")));
        OwnTestbed own = new OwnTestbed(
                nodes(),
                kinds,
                Optional.ofNullable(upgradeFrom).map(this::resolved),
                client == Client.KAFKA ? SHORT_INTERVALS : Map.of(),
                chosen,
                this::say);
        Temporary<Testbed> testbed = own.started();
        boolean passed = false;
        try {
            WorkloadPlan workload = workload("verify", chosen);
            VerifyPlan plan = upgradeFrom == null
                    ? VerifyPlan.random(workload, nodes(), duration, kinds, folder, repro(chosen))
                    : VerifyPlan.upgrade(workload.withoutTransactions(), duration, folder, repro(chosen));
            LocalCluster cluster = testbed.get().cluster();
            ClientLibrary kafka = new KafkaLibrary(cluster.kafkaServers(), groupProtocol(chosen));
            ClientLibrary clients = client == Client.KAFKA
                    ? kafka
                    : new RaftlogLibrary(cluster.clientConfig(), kafka.transactionalSenders());
            VerifyResult result = Verification.run(testbed.get(), clients, plan, story());
            passed = result.passed();
            return result;
        } finally {
            if (passed) {
                testbed.remove();
            } else {
                testbed.finish(own::keep);
            }
        }
    }

    private VerifyResult ofGivenCluster(long chosen, Path folder) throws Exception {
        if (faults != null && !faults.equals("none")) {
            throw notForAGivenCluster("--faults are");
        }
        if (nodes != null) {
            throw notForAGivenCluster("--nodes is");
        }
        ClientLibrary clients = client == Client.KAFKA
                ? new KafkaLibrary(bootstrapServers(), groupProtocol(chosen))
                : new RaftlogLibrary(clientConfig());
        String topic = "verify-" + chosen + "-" + System.currentTimeMillis();
        VerifyPlan plan = new VerifyPlan(
                workload(topic, chosen).withReplicationFactor(clients.nodes() >= 3 ? 3 : 1),
                duration,
                duration,
                Optional.empty(),
                Map.of(),
                folder,
                repro(chosen));
        try {
            return Verification.run(clients, global().timeout, plan, story());
        } catch (UnhealthyClusterException e) {
            throw CommandFailure.of(
                    ErrorCode.NOT_READY,
                    String.valueOf(e.getMessage()),
                    client == Client.KAFKA
                            ? "every partition needs a leader, and all replicas in sync"
                            : "look at it:  raftlog cluster health -b " + global().bootstrapServers);
        } finally {
            delete(clients, plan.workload());
        }
    }

    /** Every cluster has the classic one; which of the two is asked of this one is a decision of the seed. */
    private static String groupProtocol(long seed) {
        return seed % 2 == 0 ? "classic" : "consumer";
    }

    private static CommandFailure notForAGivenCluster(String option) {
        return CommandFailure.usage(
                option + " for a cluster of its own, not for one given with --bootstrap-server",
                "leave one of the two out");
    }

    /** A failed deletion is reported, but does not change the result. */
    private void delete(ClientLibrary clients, WorkloadPlan workload) {
        for (WorkloadPlan topic : workload.topics()) {
            try {
                clients.delete(topic);
            } catch (IOException | RaftlogException e) {
                say("topic and group " + topic.topic() + " may still be there: " + e.getMessage());
            }
        }
    }

    private Set<FaultKind> kinds(String text) {
        Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
        try {
            for (String label : text.equals("none") ? new String[0] : text.split(",")) {
                kinds.addAll(
                        label.equals(ALL)
                                ? Arrays.asList(FaultKind.values())
                                : List.of(FaultKind.parse(label.strip())));
            }
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "or " + ALL + ", or none");
        }
        return kinds;
    }

    private WorkloadPlan workload(String topic, long chosen) {
        double rate = Math.min(USUAL_RATE, MOST_SENDS / duration.toSeconds());
        return WorkloadPlan.of(topic, chosen).withRate(rate);
    }

    private Path report(long chosen) {
        Path relative =
                report == null ? Path.of(".raftlog", "verify", chosen + "-" + System.currentTimeMillis()) : report;
        return resolved(relative);
    }

    private Path resolved(Path path) {
        return stdio().directory().resolve(path);
    }

    private ReproductionCommand repro(long chosen) {
        return new ReproductionCommand("raftlog verify --duration " + duration.toMillis() + "ms --seed " + chosen
                + (nodes == null ? "" : " --nodes " + nodes)
                + (faults == null ? "" : " --faults " + faults)
                + (client == Client.RAFTLOG ? "" : " --client kafka")
                + (upgradeFrom == null ? "" : " --upgrade-from " + upgradeFrom)
                + (global().bootstrapServers == null ? "" : " -b " + global().bootstrapServers));
    }

    /** Prints each step with the time since the start. */
    private Consumer<String> story() {
        long began = System.nanoTime();
        return step -> say(String.format("%6s  %s", Units.duration(Duration.ofNanos(System.nanoTime() - began)), step));
    }
}
