package io.raftlog.tools.cli.security;

import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.SecurityStatus;
import io.raftlog.client.admin.UserListing;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tls.CertifiedKey;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.SecretFile;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.kafka.ClientLogin;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "config",
        description =
                "Print the settings with which a client logs in as a user. They work as they are, and are secret.",
        footer = {
            "",
            "  raftlog user config shop --for java --to shop.properties",
            "",
            "The cluster does not know the user's password. If you give it, the settings use it. Otherwise they contain",
            "a new client certificate, which needs cluster.pem. For librdkafka, PEM files are written next to the settings."
        })
final class UserConfig extends Subcommand {
    @Parameters(paramLabel = "USER", description = "The name of the user.")
    String name = "";

    @Option(names = "--for", required = true, paramLabel = "CLIENT", description = "${COMPLETION-CANDIDATES}.")
    ClientFormat format = ClientFormat.JAVA;

    @Mixin
    PasswordSource source = new PasswordSource();

    @Option(
            names = "--valid",
            paramLabel = "DURATION",
            description = "How long the certificate is valid. Default: 365d.")
    Duration lifetime = UserCertificate.DEFAULT_LIFETIME;

    @Option(
            names = "--listener",
            paramLabel = "NAME",
            description = "The listener whose addresses the client uses. Default: the first one with security.")
    @Nullable
    String listener;

    @Option(names = "--to", paramLabel = "FILE", description = "Write the settings to a file that only you can read.")
    @Nullable
    Path to;

    /**
     * The command's output with {@code -o json}.
     *
     * @param settings the text of the settings; empty if they were written to a file
     * @param files the files that were written
     * @param expires when the certificate expires; empty if the settings have a password
     */
    private record Config(String user, Optional<String> settings, List<String> files, Optional<Instant> expires) {}

    @Override
    protected ExitCode run() throws Exception {
        Optional<String> password = source.read(stdio(), global(), name);
        UserListing user = UserCommand.find(this, name);
        List<String> servers = servers(await(admin().security().status()), password.isPresent());
        password.ifPresent(this::tryLogin);
        Optional<CertifiedKey> certificate = password.isPresent()
                ? Optional.empty()
                : Optional.of(UserCertificate.issue(
                        target(),
                        user,
                        lifetime,
                        "or use the user's password:  --ask-password  or  --password-from FILE"));
        var login = new ClientLogin(ClientLogin.authorities(clientConfig()), name, password, certificate);
        Path directory = to == null
                ? stdio().directory()
                : stdio().directory().resolve(to).resolveSibling("");
        ClientFormat.Files made = format.files(client().clusterId(), servers, login, directory);

        List<String> written = new ArrayList<>();
        if (to != null) {
            written.add(SecretFile.write(stdio().directory().resolve(to), made.settings())
                    .toString());
        }
        for (var file : made.others().entrySet()) {
            written.add(SecretFile.write(file.getKey(), file.getValue()).toString());
        }
        Optional<String> printed = to == null ? Optional.of(made.settings()) : Optional.empty();
        output().print(
                        new Config(name, printed, written, certificate.map(CertifiedKey::expiry)),
                        view -> view.settings().stream().flatMap(String::lines).toList());
        written.forEach(file -> say("wrote " + file));
        return ExitCode.OK;
    }

    /** A wrong password would otherwise show only when the application starts. No password is sent without TLS. */
    private void tryLogin(String password) {
        if (clientConfig().tls() == null) {
            return;
        }
        try {
            RaftlogClient.connect(clientConfig().withCredentials(Credentials.password(name, password)))
                    .close();
        } catch (RefusedException e) {
            if (e.code() != ErrorCode.AUTHENTICATION_FAILED) {
                throw e;
            }
            throw CommandFailure.of(
                    e.code(),
                    "this is not the password of " + name,
                    "to set a new one:  " + ShellCommand.of("user password", name));
        }
    }

    /** Returns the addresses of one listener on all nodes that have responded. */
    private List<String> servers(SecurityStatus status, boolean hasPassword) {
        if (status.nodes().stream().noneMatch(SecurityStatus.Node::hasKeys)) {
            throw CommandFailure.failed(
                    "the nodes have no keys, so clients cannot log in", "see:  raftlog security status");
        }
        boolean kafka = format != ClientFormat.RAFTLOG;
        List<SecurityStatus.Listener> usable = status.nodes().stream()
                .flatMap(node -> node.listeners().stream())
                .filter(each -> each.kafka() == kafka && each.secured())
                .sorted(Comparator.comparing(SecurityStatus.Listener::behindProxy))
                .toList();
        if (usable.isEmpty()) {
            throw CommandFailure.failed(
                    "no node has a listener with security for " + format, "set " + (kafka ? "kafka.listen" : "listen"));
        }
        List<String> names =
                usable.stream().map(SecurityStatus.Listener::name).distinct().toList();
        String chosen = listener == null ? names.get(0) : listener;
        if (!names.contains(chosen)) {
            throw CommandFailure.usage(
                    "there is no listener \"" + chosen + "\" with security for " + format,
                    "there is: " + String.join(", ", names));
        }
        if (usable.stream().anyMatch(each -> each.name().equals(chosen) && each.behindProxy())) {
            if (!hasPassword) {
                throw CommandFailure.usage(
                        "a proxy ends TLS for the listener \"" + chosen + "\", so no certificate logs in there",
                        "use the user's password:  --ask-password  or  --password-from FILE");
            }
            say("a proxy ends TLS for this listener; if it has another CA than the nodes, put that into the settings");
        }
        return usable.stream()
                .filter(each -> each.name().equals(chosen))
                .map(each -> each.advertised().toString())
                .toList();
    }
}
