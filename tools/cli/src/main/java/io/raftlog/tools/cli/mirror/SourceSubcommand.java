package io.raftlog.tools.cli.mirror;

import io.raftlog.client.RaftlogClient;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.kafka.KafkaAccess;
import io.raftlog.tools.kafka.KafkaSource;
import io.raftlog.tools.mirror.AccessCopy;
import io.raftlog.tools.mirror.AccessSync;
import io.raftlog.tools.mirror.Refusals;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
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
                    "A saved profile of a raftlog source, or its file. It logs in there, and --with-acls then includes users.")
    @Nullable
    String fromProfile;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC,..",
            split = ",",
            description = "Only these topics and their committed offsets. Default: all.")
    List<String> topics = List.of();

    @Option(names = "--partial", description = "Leave out what the source denies or the target refuses. Default: fail.")
    boolean partial;

    private @Nullable RaftlogClient sourceClient;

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
        if (sourceClient == null) {
            sourceClient = RaftlogClient.connect(clientConfigOf(fromProfile));
        }
        if (!sourceClient.clusterId().equals(source.id())) {
            throw CommandFailure.usage("--from names the cluster " + source.id() + ", and --from-profile the cluster "
                    + sourceClient.clusterId());
        }
        return new AccessSync.Access(
                AccessCopy.of(sourceClient.admin().security()), /* hasAcls= */ true, /* hasUsers= */ true, Set.of());
    }

    /** Throws if a part is refused, unless {@code --partial} was given. */
    final void requireComplete(Refusals refusals, String message) {
        if (partial) {
            refusals.lines().forEach(line -> say("left out: " + line));
        } else {
            refusals.throwIfAny(message, "--partial leaves these parts out");
        }
    }

    /** Throws unless the source has each topic that {@code --topic} names. */
    final void requireTopics(KafkaSource source) throws InterruptedException {
        var denied = new Refusals();
        Set<String> unknown = new TreeSet<>(topics);
        if (!unknown.isEmpty()) {
            source.topics(Set.copyOf(topics), denied).forEach(topic -> unknown.remove(topic.name()));
        }
        if (!unknown.isEmpty() && denied.isEmpty()) {
            requireComplete(unknown.stream()
                    .map(name -> "topic " + name + ": the source does not have it")
                    .toList());
        }
    }

    private void requireComplete(List<String> missing) {
        var refusals = new Refusals();
        missing.forEach(line -> refusals.add(line, ""));
        requireComplete(refusals, "--topic names what does not exist");
    }
}
