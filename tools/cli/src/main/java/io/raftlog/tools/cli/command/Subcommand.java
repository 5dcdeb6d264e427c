package io.raftlog.tools.cli.command;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.cli.output.CommandFailure;
import io.raftlog.tools.cli.output.ExitCode;
import io.raftlog.tools.cli.output.Output;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of all commands. It provides the global options, the output and the connection to the cluster. */
public abstract class Subcommand implements Callable<Integer> {
    /** The root command. */
    public interface Root {
        Stdio stdio();

        GlobalOptions global();
    }

    /** The system property from which {@code logback.xml} reads the log level. */
    private static final String LOG_LEVEL = "raftlog.log.level";

    @Spec
    protected CommandSpec spec;

    private @Nullable RaftlogClient client;

    /** Runs the command. Data goes to {@link #output}, messages to {@link #say}. */
    protected abstract ExitCode run() throws Exception;

    @Override
    public final Integer call() throws Exception {
        try {
            ExitCode code = run();
            stdio().out().flush();
            return code.number();
        } finally {
            if (client != null) {
                client.close();
            }
        }
    }

    protected final Stdio stdio() {
        return root().stdio();
    }

    protected final GlobalOptions global() {
        return root().global();
    }

    protected Output output() {
        return new Output(stdio().out(), global().output);
    }

    /** Prints a message on standard error. */
    public final void say(String line) {
        stdio().err().println(escaped(line));
    }

    /** Prints a line of the result, unless the output is JSON or YAML. */
    protected final void print(String line) {
        if (global().output.isText()) {
            stdio().out().line(escaped(line));
            stdio().out().flush();
        }
    }

    /** Escapes control characters other than line feeds, because a message may quote an id that a client chose. */
    private static String escaped(String text) {
        return Stream.of(text.split("\n", -1)).map(Names::escaped).collect(Collectors.joining("\n"));
    }

    /**
     * Prints a list. If the list is empty and the output format is a table, prints {@code hint} on standard error
     * instead.
     */
    protected final <T> void printList(List<T> rows, Function<List<T>, List<String>> table, String hint) {
        if (rows.isEmpty() && global().output.isText()) {
            say(hint);
        } else {
            output().print(rows, table);
        }
    }

    /**
     * Sets the log level, unless the user gave {@code -v}. Commands that inject faults use this to hide expected client
     * warnings.
     */
    protected static void logOnly(String level) {
        // The property has an effect only if it is set before the first logger is created.
        if (System.getProperty(LOG_LEVEL) == null) {
            System.setProperty(LOG_LEVEL, level);
        }
    }

    /** Returns the client, connecting on the first call. The client is closed when the command ends. */
    protected final RaftlogClient client() {
        if (client == null) {
            client = RaftlogClient.connect(clientConfig());
        }
        return client;
    }

    public final Admin admin() {
        return client().admin();
    }

    protected static ChangeMode mode(boolean dryRun) {
        return dryRun ? ChangeMode.DRY_RUN : ChangeMode.APPLY;
    }

    protected final ClientConfig clientConfig() {
        try {
            return namedServers()
                    .map(ClientConfig::of)
                    .or(() -> installedNode().map(InstalledNode::clientConfig))
                    .orElseGet(() -> runningLocalCluster().clientConfig())
                    .withClientId("raftlog-cli")
                    .withRequestTimeout(global().timeout);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "give addresses as -b host:port,host:port");
        }
    }

    /** The addresses that {@link #clientConfig} uses. */
    public final String bootstrapServers() {
        return namedServers()
                .orElseGet(() -> clientConfig().bootstrapServers().stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(",")));
    }

    /** The bootstrap servers for Kafka's clients. */
    protected final String kafkaServers() {
        return namedServers()
                .or(() -> installedNode().map(InstalledNode::kafkaServers))
                .orElseGet(() -> runningLocalCluster().kafkaServers());
    }

    /** The servers given by {@code --bootstrap-server}, or else by {@code RAFTLOG_BOOTSTRAP}. */
    protected final Optional<String> namedServers() {
        return Optional.ofNullable(global().bootstrapServers)
                .or(() -> Optional.ofNullable(stdio().environment().get("RAFTLOG_BOOTSTRAP"))
                        .filter(servers -> !servers.isBlank()));
    }

    /**
     * Returns the node that is installed on this machine, if any. Returns empty if the user means a local cluster
     * instead: the working directory has one, or {@code RAFTLOG_DATA} is set.
     */
    protected final Optional<InstalledNode> installedNode() {
        boolean meansLocalCluster =
                !stdio().environment().getOrDefault("RAFTLOG_DATA", "").isBlank()
                        || LocalCluster.open(defaultDataDirectory()).isPresent();
        return meansLocalCluster ? Optional.empty() : InstalledNode.find(stdio());
    }

    /**
     * Returns the running local cluster of the working directory. Commands never fall back to a default address,
     * because an unrelated cluster may be listening there.
     */
    private LocalCluster runningLocalCluster() {
        Path directory = defaultDataDirectory();
        LocalCluster cluster = LocalCluster.open(directory)
                .orElseThrow(() -> CommandFailure.usage(
                        "no cluster is named, and there is none in " + directory,
                        "name its nodes:  -b HOST:PORT,..  or RAFTLOG_BOOTSTRAP",
                        "or create one here:  raftlog local start"));
        if (!cluster.isRunning()) {
            throw CommandFailure.of(
                    ErrorCode.UNREACHABLE,
                    "the cluster " + cluster.clusterId() + " in " + directory + " is not running",
                    "start it:  raftlog local start",
                    "or name another one's nodes:  -b HOST:PORT,..");
        }
        return cluster;
    }

    protected final Path defaultDataDirectory() {
        String fromEnvironment = stdio().environment().getOrDefault("RAFTLOG_DATA", "");
        return stdio().directory().resolve(fromEnvironment.isBlank() ? ".raftlog/local" : fromEnvironment);
    }

    /**
     * Waits for a response. The wait is 5 s longer than {@code --timeout}, so that the client times out first and its
     * error is reported.
     */
    public final <T> T await(CompletableFuture<T> response) throws ExecutionException, InterruptedException {
        long millis = global().timeout.plusSeconds(5).toMillis();
        try {
            return response.get(millis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw CommandFailure.of(
                    ErrorCode.TIMED_OUT,
                    "no response within " + global().timeout.toSeconds() + " s");
        }
    }

    /**
     * Prompts the user to confirm by typing {@code expected}, unless {@code --yes} was given. Throws if the input does
     * not match or the session is not interactive.
     */
    protected void confirm(String question, String expected) {
        if (global().yes) {
            return;
        }
        if (global().noInput || !stdio().isInteractive()) {
            throw CommandFailure.usage(question + " That needs to be confirmed.", "add --yes to confirm");
        }
        stdio().err().print(Names.escaped(question + " Type " + expected + " to confirm: "));
        stdio().err().flush();
        try {
            BufferedReader reader = new BufferedReader(new InputStreamReader(stdio().in(), StandardCharsets.UTF_8));
            if (!Names.escaped(expected).equals(reader.readLine())) {
                throw CommandFailure.usage("not confirmed; nothing was changed");
            }
        } catch (IOException e) {
            throw CommandFailure.usage("not confirmed (" + e.getMessage() + "); nothing was changed");
        }
    }

    private Root root() {
        return (Root) spec.root().userObject();
    }
}
