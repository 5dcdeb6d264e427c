package io.raftlog.tools.cli.local;

import io.raftlog.broker.Node;
import io.raftlog.broker.config.ListenerSecurity;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Tls;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.console.Console;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.WebServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.GeneralSecurityException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Starts the console of {@code console.listen}, as a client of the node's default listener. */
final class NodeConsole {
    private NodeConsole() {}

    /** Returns null if the node has no console. Throws {@link CommandFailure} if the address cannot be bound. */
    static @Nullable WebServer start(Node node, NodeConfig config) {
        if (config.console().isEmpty()) {
            return null;
        }
        NodeConfig.Console console = config.console().get();
        boolean listenerIsSecured = config.addresses().clients().get(0).secured();
        if (node.keyManager().isPresent()
                && !listenerIsSecured
                && !console.listen().isLoopback()) {
            throw CommandFailure.of(
                            ErrorCode.CONFIG_BROKEN,
                            "the console uses the first listener of listen, which has no logins, and would open it to everybody who reaches "
                                    + console.listen(),
                            "put a secured listener first, or set console.listen to a loopback address")
                    .withExitCode(ExitCode.DO_NOT_RESTART);
        }
        Set<String> hosts = new HashSet<>(config.hosts());
        hosts.addAll(console.hosts());
        boolean behindProxy = console.security() == ListenerSecurity.PROXY;
        var settings = new WebServer.Settings(
                console.listen(),
                Access.valueOf(console.access().toUpperCase(Locale.ROOT)),
                hosts,
                peers(config),
                // Passwords must not cross a network in the clear.
                behindProxy || console.listen().isLoopback()
                        ? null
                        : node.keyManager().map(NodeConsole::tls).orElse(null),
                behindProxy,
                // In the mode open, other nodes may have no keys yet.
                () -> node.securityMode() != SecurityMode.OPEN && listenerIsSecured,
                () -> cluster(node, config));
        try {
            return new WebServer(
                    settings,
                    Console.sections(RecordDecoder.of(
                            console.schemaRegistry(),
                            Optional.ofNullable(System.getenv(RecordDecoder.USER_INFO_VARIABLE)))),
                    RaftlogClient::connect);
        } catch (IOException e) {
            throw CommandFailure.of(
                    ErrorCode.ADDRESS_IN_USE,
                    "cannot open the console's port " + console.listen() + ": " + e.getMessage(),
                    "stop the process that has the port, or change console.listen");
        }
    }

    /** The host of the console's address for a browser, which cannot connect to a wildcard address. */
    static String host(NodeConfig config) {
        NodeAddress listen = config.console().orElseThrow().listen();
        return listen.isWildcard()
                ? config.addresses()
                        .clients()
                        .get(0)
                        .advertised()
                        .map(NodeAddress::host)
                        .orElse("127.0.0.1")
                : listen.host();
    }

    /** The other nodes' consoles. Unless they are configured, their port is assumed to be that of this one. */
    static List<NodeAddress> peers(NodeConfig config) {
        NodeConfig.Console console = config.console().orElseThrow();
        if (!console.peers().isEmpty() || console.listen().isLoopback()) {
            return console.peers();
        }
        return config.otherFounders().stream()
                .filter(raft -> !raft.isLoopback())
                .map(raft -> new NodeAddress(raft.host(), console.listen().port()))
                .distinct()
                .toList();
    }

    private static ClientConfig cluster(Node node, NodeConfig config) {
        ClientConfig plain = ClientConfig.of(List.of(node.address())).withClusterId(config.clusterId());
        try {
            return node.keyManager().isEmpty() ? plain : plain.withTls(Tls.trusting(node.trusted()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SSLContext tls(KeyManager keys) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {keys}, null, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }
}
