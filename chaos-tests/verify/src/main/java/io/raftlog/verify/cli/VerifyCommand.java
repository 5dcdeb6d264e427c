package io.raftlog.verify.cli;

import com.google.common.io.Closer;
import io.raftlog.broker.config.FoundingNodes;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.fault.BucketFaults;
import io.raftlog.fault.FaultKind;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.admin.report.VerifyResult;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.verify.ClientLibrary;
import io.raftlog.verify.ConsumerRacks;
import io.raftlog.verify.RaftlogLibrary;
import io.raftlog.verify.UnhealthyClusterException;
import io.raftlog.verify.Verification;
import io.raftlog.verify.VerifyPlan;
import io.raftlog.verify.WorkloadPlan;
import io.raftlog.verify.WorkloadUser;
import io.raftlog.verify.kafka.KafkaCluster;
import io.raftlog.verify.kafka.KafkaLibrary;
import io.raftlog.verify.kafka.ShareWorkload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        description = {
            "Inject faults into a cluster while clients use it, and check what they saw.",
            "",
            "Starts three nodes, or --nodes, in a temporary directory, with proxies between them. While producers,"
                    + " consumers, a consumer group and transactions are running, nodes are killed, paused,"
                    + " cut off and so on, sometimes two or three at once. Clients must make progress while a"
                    + " majority is healthy. Then all faults are healed, the nodes are"
                    + " restarted, the topics are read from the beginning, the replicas' files are compared byte by byte,"
                    + " and the nodes' logs are searched for errors that no fault explains."
                    + " With --bootstrap-server the same clients use that cluster, and no faults are injected."
        },
        footer = {"", "Exit code 0 only if no anomaly was found and enough was tested; else 5."},
        subcommands = {VerifyHistory.class})
public final class VerifyCommand extends Subcommand {
    private static final String ALL = "all";
    /**
     * The value in {@code --faults} that enables {@code ChurnWorkload}, which creates and deletes topics. Unlike a
     * fault, this workload runs all the time.
     */
    private static final String CHURN = "churn";

    private static final String DEFAULT_FAULTS = "kill,pause,restart,cut,one-way,slow,flap";
    private static final int MIN_NODES = 3;
    private static final int MAX_NODES = 12;
    private static final int MAX_PARTITIONS = 256;
    /** The maximum number of sends in a run. A longer history would take too long to check. */
    private static final double MAX_SENDS = 400_000;

    private static final double DEFAULT_RATE = 400;

    /** The cores that a node needs for the workload at full speed, and for hostile callers on top of it. */
    private static final double CORES_PER_NODE = 1.5;

    /** Short check intervals, so that retention and compaction run both during and between faults. */
    private static final Map<String, String> SHORT_INTERVALS =
            Map.of("retention.check.interval.ms", "1000", "compaction.check.interval.ms", "1000");

    /** A segment is sealed after a few seconds, and leaves the disk as soon as it is uploaded. */
    private static final Map<String, String> TIERING =
            Map.of("remote.storage.enable", "true", "local.retention.ms", "0", "segment.ms", "3000");

    @Option(
            names = "--duration",
            paramLabel = "DURATION",
            description = "How long all clients run; start, ramp-up and checks take about a minute more. Default: 60s.")
    Duration duration = Units.parseDuration("60s");

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Nodes to start, 3 to 12. Default: 3. With more than three, replicas can move between them.")
    @Nullable
    Integer nodes;

    @Option(
            names = "--racks",
            paramLabel = "N",
            description = "Racks, which the nodes and the consumers get in turn. Default: none.")
    int racks;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description =
                    "Partitions of each topic, 1 to 256. Default: 3, or one for each node if there are more than five.")
    @Nullable
    Integer partitions;

    @Option(
            names = "--faults",
            paramLabel = "KIND,..",
            description =
                    "The faults to inject: kill, pause, starve, restart, rolling, cut, one-way, link, slow, flap, reset,"
                            + " half-close, dns, bit-rot, truncate, wipe, rollback; fsync, bad-sector and slow-disk (need strace);"
                            + " disk-full, power and unplug (need root on Linux); clock (needs a C compiler);"
                            + " isolate-rack (needs three racks);"
                            + " move, node-gone and voter-gone (need four nodes); churn (creates and deletes topics during the whole run);"
                            + " hostile (attacks all ports of a node); or all, or none."
                            + " Default: " + DEFAULT_FAULTS + ".")
    @Nullable
    String faults;

    @Option(
            names = "--secure",
            description = "Start the nodes with TLS, logins and permissions. The clients log in with a password, and"
                    + " hostile callers attack both without a login and as a user with few rights.")
    boolean secure;

    @Option(
            names = "--queue",
            description = "Add a queue, which workers of both client libraries share. Some of its jobs are slow,"
                    + " and many fail during outages of their service.")
    boolean queue;

    @Option(
            names = "--tiered",
            description =
                    "Tier all topics, so that most records are only in a bucket, which fails and has damaged objects now and then."
                            + " With --mirror, those of the target; with --upgrade-from, after the upgrade, which raises the cluster level.")
    boolean tiered;

    @Option(
            names = "--upgrade-from",
            paramLabel = "DIST",
            description =
                    "Instead of faults: start the nodes with the raftlog in this directory, 0.10.0 or later, do a rolling"
                            + " upgrade to this version, roll back, and upgrade again.")
    @Nullable
    Path upgradeFrom;

    @Option(
            names = "--mirror",
            arity = "0..1",
            paramLabel = "KAFKA_LIBS",
            description = "Verify a move with raftlog mirror. Kafka's clients use a source for half of the time, and"
                    + " the promoted copy for the rest, while mirrors and nodes are killed. The source is a second"
                    + " raftlog, or a Kafka broker from the jars in this directory or class path.")
    @Nullable
    String mirror;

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
                    + " the run also tests trimming, retention, compaction and the recreation of topics, and"
                    + " --bootstrap-server can name any cluster that speaks Kafka's protocol. Default: raftlog, with"
                    + " additional transactions from Kafka's client if verify starts the cluster.")
    @Nullable
    WorkloadClient client;

    enum WorkloadClient {
        RAFTLOG,
        KAFKA
    }

    @Override
    protected ExitCode run() throws Exception {
        if (duration.compareTo(Duration.ofSeconds(1)) < 0) {
            throw CommandFailure.usage("--duration must be at least one second");
        }
        if (nodes() < MIN_NODES || nodes() > MAX_NODES) {
            throw CommandFailure.usage("--nodes must be " + MIN_NODES + " to " + MAX_NODES);
        }
        if (racks < 0 || racks > nodes()) {
            throw CommandFailure.usage("--racks must be 0 to the number of nodes, " + nodes());
        }
        if (partitions != null && (partitions < 1 || partitions > MAX_PARTITIONS)) {
            throw CommandFailure.usage("--partitions must be 1 to " + MAX_PARTITIONS);
        }
        if (upgradeFrom != null
                && (faults != null || client == WorkloadClient.KAFKA || global().bootstrapServers != null)) {
            throw CommandFailure.usage(
                    "--upgrade-from cannot be combined with --faults, --client kafka or --bootstrap-server");
        }
        if (mirror != null
                && (faults != null
                        || secure
                        || upgradeFrom != null
                        || client == WorkloadClient.RAFTLOG
                        || global().bootstrapServers != null)) {
            throw CommandFailure.usage("--mirror cannot be combined with --faults, --secure, --upgrade-from,"
                    + " --client raftlog or --bootstrap-server");
        }
        if (queue && (secure || mirror != null || upgradeFrom != null || global().bootstrapServers != null)) {
            throw CommandFailure.usage(
                    "--queue cannot be combined with --secure, --mirror, --upgrade-from or --bootstrap-server");
        }
        // Turn logging off if Kafka's client is used, because it logs errors during ordinary rebalances.
        boolean withKafka =
                client == WorkloadClient.KAFKA || (global().bootstrapServers == null && upgradeFrom == null);
        logOnly(withKafka ? "OFF" : "ERROR");
        long runSeed = seed == null ? System.nanoTime() % 1_000_000 : seed;
        Path folder = report(runSeed);
        ReportFolder.problemWith(folder).ifPresent(problem -> {
            throw CommandFailure.usage("--report: " + problem);
        });
        VerifyResult result = mirror != null
                ? verifyMirror(mirror, runSeed, folder)
                : global().bootstrapServers == null
                        ? verifyLocalCluster(runSeed, folder)
                        : verifyExternalCluster(runSeed, folder);
        output().print(result, VerifyView::lines);
        return exitCode(result);
    }

    private int nodes() {
        return nodes == null ? MIN_NODES : nodes;
    }

    static ExitCode exitCode(VerifyResult result) {
        return result.passed() ? ExitCode.OK : ExitCode.CHECK_FAILED;
    }

    private VerifyResult verifyLocalCluster(long runSeed, Path folder) throws IOException, InterruptedException {
        List<String> labels = Stream.of((faults == null ? DEFAULT_FAULTS : faults).split(","))
                .map(String::strip)
                .toList();
        Set<FaultKind> kinds = upgradeFrom == null ? kinds(labels) : Set.of(FaultKind.ROLLING);
        boolean churn = labels.contains(ALL) || labels.contains(CHURN);
        say("starting " + nodes() + (secure ? " secured" : "") + " nodes"
                + (racks == 0 ? "" : " in " + Units.plural(racks, "rack")) + " · seed " + runSeed + " · faults "
                + Stream.concat(kinds.stream().map(FaultKind::label), churn ? Stream.of(CHURN) : Stream.empty())
                        .collect(Collectors.joining(",")));
        TestbedFactory factory = new TestbedFactory(
                nodes(),
                racks,
                secure,
                kinds,
                Optional.ofNullable(upgradeFrom).map(this::resolved),
                client == WorkloadClient.KAFKA || tiered ? SHORT_INTERVALS : Map.of(),
                runSeed,
                this::say);
        return factory.verify(testbed -> {
            WorkloadPlan usual = workload("verify", runSeed);
            WorkloadPlan workload = churn ? usual.withChurn() : usual;
            VerifyPlan plan = upgradeFrom == null
                    ? VerifyPlan.random(workload, nodes(), racks, duration, kinds, folder, commandLine(runSeed))
                    : VerifyPlan.upgrade(workload, duration, folder, commandLine(runSeed));
            LocalCluster cluster = testbed.cluster();
            WorkloadUser user = WorkloadUser.create(cluster);
            ConsumerRacks consumerRacks = TestbedFactory.consumerRacks(testbed);
            ClientLibrary kafka =
                    new KafkaLibrary(cluster.kafkaServers(), groupProtocol(runSeed), user.kafkaConfig(), consumerRacks);
            ClientLibrary clients = client == WorkloadClient.KAFKA
                    ? kafka
                    : new RaftlogLibrary(user.clientConfig(), kafka.transactionalSenders(), consumerRacks);
            Consumer<String> progress = progress();
            try (Closer closer = Closer.create()) {
                if (tiered && upgradeFrom != null) {
                    Runnable tiering = () -> closer.register(startTiering(cluster, runSeed, progress));
                    return Verification.run(testbed, clients, plan.followedBy(tiering), progress);
                }
                closer.register(tiered ? startTiering(cluster, runSeed, progress) : null);
                return queue
                        ? Verification.run(testbed, clients, ShareWorkload.besideSdk(cluster), plan, progress)
                        : Verification.run(testbed, clients, plan, progress);
            }
        });
    }

    private BucketFaults startTiering(LocalCluster cluster, long runSeed, Consumer<String> progress) {
        try (RaftlogClient admin = RaftlogClient.connect(cluster.clientConfig())) {
            if (upgradeFrom != null) {
                progress.accept("raising the cluster level, and tiering all topics");
                admin.admin().raiseLevel().join();
            }
            admin.admin()
                    .alterTopicDefaults(TIERING, Set.of(), ChangeMode.APPLY)
                    .join();
        }
        return new BucketFaults(cluster.bucket(), runSeed, duration, progress);
    }

    /** @param libraries Kafka's jars; empty for a raftlog source */
    private VerifyResult verifyMirror(String libraries, long runSeed, Path folder)
            throws IOException, InterruptedException {
        Optional<String> kafka =
                libraries.isEmpty() ? Optional.empty() : KafkaCluster.classPath(libraries, stdio().directory());
        if (!libraries.isEmpty() && kafka.isEmpty()) {
            throw CommandFailure.usage(
                    "--mirror: there is no Kafka broker in " + libraries,
                    "name the directory libs of a Kafka distribution, or nothing for a raftlog source");
        }
        say("starting " + nodes() + " nodes as a mirror of " + (kafka.isPresent() ? "Kafka" : "raftlog") + " · seed "
                + runSeed);
        Set<FaultKind> kinds = Set.of(FaultKind.KILL);
        VerifyPlan plan = VerifyPlan.random(
                workload("verify", runSeed),
                nodes(),
                racks,
                duration.dividedBy(2),
                kinds,
                folder,
                commandLine(runSeed));
        var target = new TestbedFactory(
                nodes(),
                racks,
                false,
                kinds,
                Optional.empty(),
                tiered ? SHORT_INTERVALS : Map.of(),
                runSeed,
                this::say);
        var source = new TestbedFactory(MIN_NODES, 0, false, kinds, Optional.empty(), Map.of(), runSeed, this::say);
        return target.verify(testbed -> {
            Consumer<String> progress = progress();
            var run = new MirrorRun(testbed, plan, groupProtocol(runSeed), progress);
            try (BucketFaults bucket = tiered ? startTiering(testbed.cluster(), runSeed, progress) : null) {
                return kafka.isPresent() ? run.fromKafka(kafka.get()) : source.verify(run::fromRaftlog);
            }
        });
    }

    private VerifyResult verifyExternalCluster(long runSeed, Path folder) throws Exception {
        if (faults != null && !faults.equals("none")) {
            throw localClusterOnly("--faults");
        }
        if (nodes != null) {
            throw localClusterOnly("--nodes");
        }
        if (racks != 0) {
            throw localClusterOnly("--racks");
        }
        if (secure) {
            throw localClusterOnly("--secure");
        }
        if (tiered) {
            throw localClusterOnly("--tiered");
        }
        ClientLibrary clients = client == WorkloadClient.KAFKA
                ? new KafkaLibrary(bootstrapServers(), groupProtocol(runSeed), kafkaSettings(), ConsumerRacks.NONE)
                : new RaftlogLibrary(clientConfig());
        String topic = "verify-" + runSeed + "-" + System.currentTimeMillis();
        VerifyPlan plan = new VerifyPlan(
                workload(topic, runSeed).withReplicationFactor(clients.nodes() >= 3 ? 3 : 1),
                duration,
                duration,
                Optional.empty(),
                Map.of(),
                folder,
                commandLine(runSeed));
        try {
            return Verification.run(clients, global().timeout, plan, progress());
        } catch (UnhealthyClusterException e) {
            throw CommandFailure.of(
                    ErrorCode.NOT_READY,
                    String.valueOf(e.getMessage()),
                    client == WorkloadClient.KAFKA
                            ? "every partition needs a leader, and all replicas in sync"
                            : "see:  " + ShellCommand.of("cluster health").with("-b", bootstrapServers()));
        } finally {
            delete(clients, plan.workload());
        }
    }

    /** Derives the consumer group protocol from the seed, so that different runs cover both protocols. */
    private static String groupProtocol(long seed) {
        return seed % 2 == 0 ? "classic" : "consumer";
    }

    private static CommandFailure localClusterOnly(String option) {
        return CommandFailure.usage(
                option + " cannot be combined with --bootstrap-server", "omit one of the two options");
    }

    /** Deletes the run's topics and groups. A failure is printed, but does not change the verdict. */
    private void delete(ClientLibrary clients, WorkloadPlan workload) {
        for (WorkloadPlan topic : workload.topics()) {
            try {
                clients.delete(topic);
            } catch (IOException | RaftlogException e) {
                say("topic and group " + topic.topic() + " may still exist: " + e.getMessage());
            }
        }
    }

    private static Set<FaultKind> kinds(List<String> labels) {
        Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
        try {
            for (String label : labels.equals(List.of("none")) ? List.<String>of() : labels) {
                if (label.equals(ALL)) {
                    kinds.addAll(EnumSet.allOf(FaultKind.class));
                } else if (!label.equals(CHURN)) {
                    kinds.add(FaultKind.parse(label));
                }
            }
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "or " + CHURN + ", or " + ALL + ", or none");
        }
        return kinds;
    }

    /**
     * With observers there is a partition for each node, so that they lead some too. The clients are then slowed if the
     * nodes share few cores: on a saturated machine, a flood of connections keeps correct clients out for a minute.
     */
    private WorkloadPlan workload(String topic, long runSeed) {
        double rate = Math.min(DEFAULT_RATE, MAX_SENDS / duration.toSeconds());
        WorkloadPlan plan = WorkloadPlan.of(topic, runSeed).withRate(rate);
        if (nodes() > FoundingNodes.MAX_NODES) {
            double slowdown = CORES_PER_NODE * nodes() / Runtime.getRuntime().availableProcessors();
            plan = plan.withPartitions(nodes()).slowedBy(Math.max(1, slowdown));
        }
        return partitions == null ? plan : plan.withPartitions(partitions);
    }

    private Path report(long runSeed) {
        Path relative = report == null
                ? ReportFolder.DEFAULT_PARENT.resolve(runSeed + "-" + System.currentTimeMillis())
                : report;
        return resolved(relative);
    }

    private Path resolved(Path path) {
        return stdio().directory().resolve(path);
    }

    private String commandLine(long runSeed) {
        ShellCommand command = ShellCommand.of("verify")
                .with("--duration", duration.toMillis() + "ms")
                .with("--seed", runSeed);
        command = nodes == null ? command : command.with("--nodes", nodes);
        command = racks == 0 ? command : command.with("--racks", racks);
        command = partitions == null ? command : command.with("--partitions", partitions);
        command = secure ? command.with("--secure") : command;
        command = queue ? command.with("--queue") : command;
        command = tiered ? command.with("--tiered") : command;
        command = faults == null ? command : command.with("--faults", faults);
        command = client == WorkloadClient.KAFKA ? command.with("--client", "kafka") : command;
        if (mirror != null) {
            command = mirror.toString().isEmpty() ? command.with("--mirror") : command.with("--mirror", mirror);
        }
        command = upgradeFrom == null ? command : command.with("--upgrade-from", upgradeFrom);
        String servers = global().bootstrapServers;
        return (servers == null ? command : command.with("-b", servers)).toString();
    }

    /** Prints each step with the time since the start. */
    private Consumer<String> progress() {
        long began = System.nanoTime();
        return step -> say(String.format("%6s  %s", Units.duration(Duration.ofNanos(System.nanoTime() - began)), step));
    }
}
