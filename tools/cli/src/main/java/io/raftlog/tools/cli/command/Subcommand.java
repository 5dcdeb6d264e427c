package io.raftlog.tools.cli.command;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.error.RefusedException;
import io.raftlog.common.Futures;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Output;
import io.raftlog.tools.admin.security.Visibility;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalKeys;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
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
    private @Nullable Profile target;

    /** Runs the command. Data goes to {@link #output}, messages to {@link #say}. */
    protected abstract ExitCode run() throws Exception;

    /**
     * The permissions that the command's requests need. A request is refused for only one permission, so after a refusal
     * these are checked, and the error names all that are missing. A command with a single request need not list any.
     */
    protected List<AccessCheck> permissions() {
        return List.of();
    }

    /**
     * Throws if the user lacks any of the permissions, with the commands that grant all of them.
     *
     * @param alternatives what the user can do without them
     */
    protected final void require(List<AccessCheck> permissions, String... alternatives)
            throws ExecutionException, InterruptedException {
        List<RefusedException> denials = new ArrayList<>();
        for (AccessCheck permission : permissions) {
            try {
                await(admin().security().check(permission));
            } catch (ExecutionException e) {
                denials.add(denial(e).orElseThrow(() -> e));
            }
        }
        if (!denials.isEmpty()) {
            int others = denials.size() - 1;
            throw CommandFailure.of(
                    ErrorCode.NOT_AUTHORIZED,
                    denials.get(0).reason() + (others == 0 ? "" : "; it lacks " + others + " more"),
                    Stream.concat(denials.stream().map(RefusedException::hint).distinct(), Stream.of(alternatives))
                            .toArray(String[]::new));
        }
    }

    private static Optional<RefusedException> denial(Exception thrown) {
        return Futures.cause(thrown) instanceof RefusedException refused && refused.code() == ErrorCode.NOT_AUTHORIZED
                ? Optional.of(refused)
                : Optional.empty();
    }

    @Override
    public final Integer call() throws Exception {
        try {
            ExitCode code = run();
            stdio().out().flush();
            return code.number();
        } catch (Exception e) {
            if (denial(e).isPresent()) {
                require(permissions());
            }
            throw e;
        } finally {
            if (client != null) {
                client.close();
            }
        }
    }

    /** The command line as it was typed. */
    protected final ShellCommand command() {
        return ShellCommand.ofArguments(
                spec.root().commandLine().getParseResult().originalArgs());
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

    /** Prints a message on standard error. It stays one line, whatever names it quotes. */
    public final void say(String line) {
        stdio().err().println(Names.escaped(line));
    }

    /** Prints a line of the result, unless the output is JSON or YAML. */
    protected final void print(String line) {
        if (global().output.isText()) {
            stdio().out().line(Names.escaped(line));
            stdio().out().flush();
        }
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

    /** Prints a list that the nodes filter by the user's rules. If it may be incomplete, the caveat replaces {@code hint}. */
    protected final <T> void printList(
            List<T> rows, Function<List<T>, List<String>> table, String hint, Visibility visibility) {
        printList(rows, table, visibility.caveat().isEmpty() ? hint : "nothing to show");
        sayIfPartial(visibility);
    }

    /** Asks whether the user sees all resources of these types. */
    public final Visibility visibility(ResourceType... types) throws ExecutionException, InterruptedException {
        return await(Visibility.of(admin().security(), types));
    }

    /** Says on standard error what the output may lack. */
    public final void sayIfPartial(Visibility visibility) {
        visibility.caveat().ifPresent(this::say);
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
        return configOf(target());
    }

    /** The configuration for a cluster that the command has found itself, with the login that the user has given. */
    protected final ClientConfig clientConfig(Profile cluster) {
        return configOf(withLogin(Profile.EMPTY, cluster));
    }

    /** The configuration for a second cluster, from a saved profile or its file. */
    protected final ClientConfig clientConfigOf(String profile) {
        return configOf(new Profiles(stdio()).read(profile));
    }

    /** Like {@link #kafkaSettings()}, for a second cluster. */
    protected final Map<String, String> kafkaSettingsOf(String profile) throws IOException {
        return kafkaSettings(new Profiles(stdio()).read(profile));
    }

    private ClientConfig configOf(Profile profile) {
        try {
            return ClientLogins.clientConfig(profile)
                    .withClientId("raftlog-cli")
                    .withRequestTimeout(global().timeout);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** The cluster that the command is about, and the login for it. It is kept, because it may have needed a prompt. */
    protected final synchronized Profile target() {
        if (target == null) {
            Optional<String> servers = namedServers();
            List<NodeAddress> addresses = servers.map(Subcommand::addresses).orElse(List.of());
            Profile cluster = namedProfile()
                    .map(new Profiles(stdio())::read)
                    .orElseGet(() -> servers.isPresent() ? keysFor(addresses.get(0)) : unnamedCluster());
            target = withLogin(Profile.EMPTY.with(Profile.Key.BOOTSTRAP_SERVERS, servers.orElse(null)), cluster);
        }
        return target;
    }

    private static List<NodeAddress> addresses(String servers) {
        try {
            return ClientConfig.of(servers).bootstrapServers();
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), "give addresses as -b host:port,host:port");
        }
    }

    private Profile unnamedCluster() {
        return profileInUse()
                .map(new Profiles(stdio())::read)
                .or(() -> installedNode().map(InstalledNode::profile))
                .orElseGet(() -> profileOf(runningLocalCluster()));
    }

    protected static Profile profileOf(LocalCluster cluster) {
        return keysOf(cluster)
                .with(Profile.Key.BOOTSTRAP_SERVERS, cluster.bootstrapServers())
                .with(Profile.Key.CLUSTER_ID, cluster.clusterId());
    }

    private static Profile keysOf(LocalCluster cluster) {
        return Profile.EMPTY.with(
                Profile.Key.SECURITY_FILE,
                cluster.keys().map(LocalKeys::clusterFile).orElse(null));
    }

    /** Returns the keys of the local cluster or of this machine's node, if the address belongs to that cluster. */
    private Profile keysFor(NodeAddress address) {
        if (!meansLocalCluster()) {
            return InstalledNode.find(stdio())
                    .map(node -> node.keysFor(address))
                    .orElse(Profile.EMPTY);
        }
        return LocalCluster.open(defaultDataDirectory())
                .filter(cluster -> InstalledNode.isLoopback(address)
                        && addresses(cluster.bootstrapServers() + "," + cluster.kafkaServers()).stream()
                                .anyMatch(each -> each.port() == address.port()))
                .map(Subcommand::keysOf)
                .orElse(Profile.EMPTY);
    }

    /** Adds the login of the options and the environment. An explicit {@code --profile} overrides the environment. */
    private Profile withLogin(Profile servers, Profile cluster) {
        Profile options = global().asProfile(stdio());
        if (global().plain) {
            return ClientLogins.addressesOf(List.of(servers, cluster));
        }
        Profile environment = global().profile == null ? LoginOptions.ofEnvironment(stdio()) : Profile.EMPTY;
        Profile merged = ClientLogins.merge(
                List.of(servers, options, environment, cluster),
                user -> Passwords.prompt(
                        stdio(), global(), "password of " + user, "give it with --password-file or $RAFTLOG_PASSWORD"));
        if (options.get(Profile.Key.PASSWORD).isPresent()
                && merged.get(Profile.Key.USER).isEmpty()) {
            throw CommandFailure.usage(
                    "--password-file is for logging in, and needs --user",
                    "the commands of raftlog user take a user's password with --password-from FILE");
        }
        return merged;
    }

    /** The addresses that {@link #clientConfig} uses. */
    public final String bootstrapServers() {
        return target().get(Profile.Key.BOOTSTRAP_SERVERS).orElse("");
    }

    /** The settings with which Kafka's Java client uses TLS and logs in; empty if it needs neither. */
    protected final Map<String, String> kafkaSettings() throws IOException {
        return kafkaSettings(target());
    }

    private static Map<String, String> kafkaSettings(Profile profile) throws IOException {
        try {
            return ClientLogins.kafkaSettings(profile);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** Whether an option or the environment names a cluster, by its addresses or by a profile. */
    protected final boolean namesCluster() {
        return namedServers().or(this::namedProfile).isPresent();
    }

    /** The servers given by {@code --bootstrap-server}, or else by {@code RAFTLOG_BOOTSTRAP}. */
    protected final Optional<String> namedServers() {
        return Optional.ofNullable(global().bootstrapServers)
                .or(() -> stdio().variable("RAFTLOG_BOOTSTRAP").filter(any -> global().profile == null));
    }

    private Optional<String> namedProfile() {
        return Optional.ofNullable(global().profile).or(() -> stdio().variable("RAFTLOG_PROFILE"));
    }

    private Optional<String> profileInUse() {
        return meansLocalCluster() ? Optional.empty() : new Profiles(stdio()).current();
    }

    private boolean meansLocalCluster() {
        return stdio().variable("RAFTLOG_DATA").isPresent()
                || LocalCluster.open(defaultDataDirectory()).isPresent();
    }

    /**
     * Returns the node that is installed on this machine, if any. Returns empty if the user means a local cluster
     * instead: the working directory has one, or {@code RAFTLOG_DATA} is set.
     */
    protected final Optional<InstalledNode> installedNode() {
        return meansLocalCluster() ? Optional.empty() : InstalledNode.find(stdio());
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
