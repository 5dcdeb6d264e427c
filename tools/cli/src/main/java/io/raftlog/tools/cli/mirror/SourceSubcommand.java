package io.raftlog.tools.cli.mirror;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Security;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.NodeAddress;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.kafka.ClientLogin;
import io.raftlog.tools.kafka.KafkaAccess;
import io.raftlog.tools.kafka.KafkaSource;
import io.raftlog.tools.mirror.AccessCopy;
import io.raftlog.tools.mirror.AccessSync;
import io.raftlog.tools.mirror.Mirror;
import io.raftlog.tools.mirror.RaftlogSource;
import io.raftlog.tools.mirror.Refusals;
import io.raftlog.tools.mirror.Source;
import io.raftlog.tools.mirror.TailFile;
import io.raftlog.tools.mirror.TopicSelection;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command that reads the source of a mirror. */
abstract class SourceSubcommand extends ChangingSubcommand {
    @Option(
            names = "--from",
            paramLabel = "HOST:PORT,..",
            description = "The source: brokers of Kafka, or the Kafka ports of a raftlog cluster.")
    @Nullable
    String from;

    @Option(
            names = "--from-config",
            paramLabel = "FILE",
            description = "The properties with which Kafka's clients connect to the source, for TLS and SASL.")
    @Nullable
    Path fromConfig;

    @Option(
            names = "--from-profile",
            paramLabel = "NAME",
            description =
                    "A saved profile of a secured raftlog source, or its file. It logs in there, which consistent moments, the jobs of queues and users need.")
    @Nullable
    String fromProfile;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC,..",
            split = ",",
            description = "Only these topics and their committed offsets. A pattern may have * and ?. Default: all.")
    List<String> topics = List.of();

    @Option(
            names = "--exclude",
            paramLabel = "TOPIC,..",
            split = ",",
            description = "Leave out these topics. A pattern may have * and ?.")
    List<String> excluded = List.of();

    @Option(names = "--partial", description = "Leave out what the source denies or the target refuses. Default: fail.")
    boolean partial;

    private @Nullable RaftlogClient sourceClient;

    final TopicSelection selection() {
        return new TopicSelection(Set.copyOf(topics), Set.copyOf(excluded));
    }

    /** Runs the command with the source, which is closed afterwards. */
    abstract ExitCode run(KafkaSource source) throws Exception;

    @Override
    protected ExitCode run() throws Exception {
        if (from == null) {
            throw CommandFailure.usage("--from is missing", "name the source's brokers:  --from kafka1:9092");
        }
        client();
        try (KafkaSource source = KafkaSource.connect(from, sourceSettings(), global().timeout)) {
            return run(source);
        } finally {
            if (sourceClient != null) {
                sourceClient.close();
            }
        }
    }

    private Map<String, String> sourceSettings() throws IOException {
        Map<String, String> settings = new HashMap<>(fromProfile == null ? Map.of() : kafkaSettingsOf(fromProfile));
        if (fromConfig != null) {
            var properties = new Properties();
            try (InputStream file = Files.newInputStream(stdio().directory().resolve(fromConfig))) {
                properties.load(file);
            }
            properties.stringPropertyNames().forEach(key -> settings.put(key, properties.getProperty(key)));
        }
        return settings;
    }

    /** Reads the source's ACLs and quotas, and its users if a profile leads to them. */
    final AccessSync.Access access(KafkaSource source, Consumer<String> notes) throws Exception {
        if (fromProfile == null) {
            return KafkaAccess.of(source, notes);
        }
        return new AccessSync.Access(
                AccessCopy.of(
                        connect(source, clientConfigOf(fromProfile)).admin().security()),
                /* hasAcls= */ true,
                /* hasUsers= */ true,
                Set.of());
    }

    private RaftlogClient connect(KafkaSource source, ClientConfig config) {
        if (sourceClient == null) {
            sourceClient = RaftlogClient.connect(config);
        }
        if (!sourceClient.clusterId().equals(source.id())) {
            throw CommandFailure.usage("--from names the cluster " + source.id() + ", and --from-profile the cluster "
                    + sourceClient.clusterId());
        }
        return sourceClient;
    }

    /** Adds what only a raftlog source has, if its own protocol can be reached. {@code notes} gets why it cannot. */
    final Source withRaftlog(KafkaSource source, Consumer<String> notes) throws Exception {
        String without = ", so there are no consistent moments, and queues start at their oldest unfinished jobs";
        ClientConfig config;
        if (fromProfile != null) {
            config = clientConfigOf(fromProfile);
            warnOfAuthorities(config, notes);
        } else {
            List<NodeAddress> addresses = source.raftlogAddresses();
            if (addresses.isEmpty()) {
                return source;
            } else if (!source.isPlaintext()) {
                notes.accept("the source is a raftlog, but --from-profile is missing" + without);
                return source;
            }
            config = ClientConfig.of(addresses)
                    .withClusterId(source.id())
                    .withClientId("raftlog-mirror")
                    .withRequestTimeout(global().timeout);
        }
        try {
            RaftlogClient raftlog = connect(source, config);
            Security security = raftlog.admin().security();
            if (!await(security.allows(AccessCheck.onCluster(Operation.CLUSTER_ACTION)))
                    && !await(security.allows(AccessCheck.onCluster(Operation.ALTER)))) {
                notes.accept("the source's user lacks cluster-action on the cluster, so it gets few consistent moments"
                        + " while transactions commit; see docs/how-to/standby.md");
            }
            return new RaftlogSource(source, raftlog, selection());
        } catch (RaftlogException e) {
            notes.accept("the source's client port cannot be used" + without + ": " + e.getMessage());
            return source;
        }
    }

    private void warnOfAuthorities(ClientConfig source, Consumer<String> notes) throws IOException {
        Optional<String> own = ClientLogin.authorities(clientConfig());
        if (own.isPresent()
                && ClientLogin.authorities(source)
                        .filter(trusted ->
                                trusted.contains(own.get()) || own.get().contains(trusted))
                        .isEmpty()) {
            notes.accept(
                    "the two clusters have different CAs; clients must trust both before they switch, see docs/how-to/standby.md");
        }
    }

    /** The lines that tell of the records that a cut removes. */
    static List<String> linesOf(List<TailFile.Cut> cuts) {
        if (cuts.isEmpty()) {
            return List.of();
        }
        Table table = new Table("CUT FROM", "OFFSET", "RECORDS", "SAVED TO");
        cuts.forEach(cut -> table.row(
                cut.topic() + "/" + cut.partition(),
                cut.offset(),
                Units.count(cut.records()),
                cut.file().orElse(null)));
        return table.lines();
    }

    /** How to replay the saved records; empty if there are none. */
    static List<String> replayNotes(List<TailFile.Cut> cuts) {
        List<String> notes = new ArrayList<>();
        if (cuts.stream().anyMatch(cut -> cut.file().isPresent())) {
            notes.add(
                    "replay a file on the cluster in use:  raftlog produce TOPIC --input-format jsonl --keep-partitions < FILE");
        }
        List<String> transactional = cuts.stream()
                .filter(TailFile.Cut::transactional)
                .map(TailFile.Cut::topic)
                .distinct()
                .toList();
        if (!transactional.isEmpty()) {
            notes.add(
                    "do not replay what an exactly-once application writes again by itself; these topics lose transactions: "
                            + Mirror.names(transactional));
        }
        return notes;
    }

    /** Throws if a part is refused, unless {@code --partial} was given. */
    final void requireComplete(Refusals refusals, String message) {
        if (partial) {
            refusals.lines().forEach(line -> say("left out: " + line));
        } else {
            refusals.throwIfAny(message, "--partial leaves these parts out");
        }
    }

    /** Throws unless the source has each topic that {@code --topic} names, except for those that are excused. */
    final void requireTopics(KafkaSource source, List<String> excused) throws InterruptedException {
        var denied = new Refusals();
        if (!topics.isEmpty()) {
            Set<String> found = Stream.concat(
                            source.topics(selection(), denied).stream().map(Source.Topic::name), excused.stream())
                    .collect(Collectors.toSet());
            if (denied.isEmpty()) {
                requireComplete(selection().unmatched(found).stream()
                        .map(name -> "topic " + name + ": the source does not have it")
                        .toList());
            }
        }
    }

    private void requireComplete(List<String> missing) {
        var refusals = new Refusals();
        missing.forEach(line -> refusals.add(line, ""));
        requireComplete(refusals, "--topic names what does not exist");
    }
}
