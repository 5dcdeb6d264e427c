package io.raftlog.broker;

import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.config.ConfigKeys;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.broker.listener.grpc.ClientServices;
import io.raftlog.broker.listener.grpc.GrpcListener;
import io.raftlog.broker.listener.http.HttpListener;
import io.raftlog.broker.listener.kafka.KafkaBackend;
import io.raftlog.broker.listener.kafka.KafkaListener;
import io.raftlog.broker.listener.network.HeaderLogin;
import io.raftlog.broker.listener.network.ServerTls;
import io.raftlog.broker.login.Logins;
import io.raftlog.broker.storage.OpenFileLimit;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.format.NewerCommandException;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Starts the listeners of a node, and turns bind failures into start-up errors with a hint for the operator. */
final class Listeners {
    /** The node stops reading from a produce stream that has more bytes than this in flight. */
    private static final int IN_FLIGHT_BYTES_PER_STREAM = 8 << 20;

    private Listeners() {}

    /** @param machines creates the state machine of a group, see {@link RaftHost#start} */
    static RaftHost raft(RaftHost.Config config, Function<UUID, ReplicatedStateMachine> machines)
            throws NodeStartException {
        requireKnownHost(config.bind(), ConfigKeys.RAFT_LISTEN);
        try {
            requireFree(config.bind());
            return RaftHost.start(config, machines);
        } catch (IOException | RuntimeException e) {
            throw refusal("the Raft server", config.bind(), ConfigKeys.RAFT_LISTEN, e);
        }
    }

    /** Checks the port in advance, because Ratis exits the process without an explanation if it cannot bind. */
    private static void requireFree(NodeAddress listen) throws IOException {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(listen.host(), listen.port()));
        }
    }

    private static void requireKnownHost(NodeAddress listen, String key) throws NodeStartException {
        if (new InetSocketAddress(listen.host(), listen.port()).isUnresolved()) {
            throw new NodeStartException(
                    ErrorCode.CONFIG_BROKEN,
                    "cannot listen on " + listen + ": unknown host \"" + listen.host() + "\"",
                    "set " + key
                            + " to an address of this machine, or to 0.0.0.0 for all interfaces, or make the name"
                            + " resolvable",
                    new UnknownHostException(listen.host()));
        }
    }

    static GrpcListener clients(
            NodeConfig.Listener settings,
            NodeContext node,
            EventLoops loops,
            Api api,
            Handlers handlers,
            Logins logins,
            Optional<IntFunction<Optional<NodeAddress>>> addresses)
            throws NodeStartException {
        NodeConfig config = node.config();
        NodeAddress listen = settings.listen();
        requireKnownHost(listen, ConfigKeys.LISTEN);
        try {
            return GrpcListener.start(
                    listen,
                    config.clusterId(),
                    new ClientServices(api, handlers, IN_FLIGHT_BYTES_PER_STREAM),
                    loops,
                    node.threads().requests(),
                    node.budgets(),
                    config.limits().maxIdle(),
                    node.tlsOf(settings),
                    new HeaderLogin(settings.name(), settings.secured() ? Optional.of(logins) : Optional.empty()),
                    addresses);
        } catch (IOException | RuntimeException e) {
            throw refusal("the client port", listen, ConfigKeys.LISTEN, e);
        }
    }

    static KafkaListener kafka(
            NodeConfig.Listener settings, NodeContext node, EventLoops loops, Logins logins, KafkaBackend backend)
            throws NodeStartException {
        NodeAddress listen = settings.listen();
        requireKnownHost(listen, ConfigKeys.KAFKA_LISTEN);
        try {
            return KafkaListener.start(
                    listen,
                    loops,
                    node.clock(),
                    node.budgets(),
                    node.tlsOf(settings),
                    settings.secured() ? Optional.of(logins) : Optional.empty(),
                    backend);
        } catch (IOException | RuntimeException e) {
            throw refusal("the port for Kafka clients", listen, ConfigKeys.KAFKA_LISTEN, e);
        }
    }

    static HttpListener http(NodeAddress listen, NodeBudgets budgets, ServerTls tls) throws NodeStartException {
        requireKnownHost(listen, ConfigKeys.HTTP_LISTEN);
        try {
            return HttpListener.start(listen, budgets, tls);
        } catch (IOException | RuntimeException e) {
            throw refusal("the port for health checks and metrics", listen, ConfigKeys.HTTP_LISTEN, e);
        }
    }

    /** @param key the configuration key that sets {@code listen}; the error's hint names this key */
    static NodeStartException refusal(String what, NodeAddress listen, String key, Exception failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NewerFormatException || cause instanceof NewerCommandException) {
                return new NodeStartException(
                        ErrorCode.VERSION_TOO_OLD,
                        String.valueOf(cause.getMessage()),
                        "run the version of raftlog that wrote it, or a later one",
                        failure);
            }
            if (HaltNote.meansTooManyFiles(cause)) {
                return new NodeStartException(
                        ErrorCode.TOO_MANY_OPEN_FILES,
                        what + " did not start: this process may have "
                                + OpenFileLimit.now().max()
                                + " files open, too few for the replicas that the node holds",
                        HaltNote.MORE_FILES,
                        failure);
            }
            if (cause instanceof BindException
                    && String.valueOf(cause.getMessage()).contains("assign")) {
                return new NodeStartException(
                        ErrorCode.CONFIG_BROKEN,
                        "cannot listen on " + listen + ": no network interface of this machine has that address",
                        "set " + key + " to an address of this machine; if its address has changed, see"
                                + " docs/how-to/machines.md",
                        cause);
            }
            if (cause instanceof BindException
                    || String.valueOf(cause.getMessage()).contains("already in use")) {
                return new NodeStartException(
                        ErrorCode.ADDRESS_IN_USE,
                        "cannot listen on " + listen + ": " + cause.getMessage(),
                        "stop the process that listens there, or set " + key + " to another address of this machine",
                        failure);
            }
        }
        return new NodeStartException(
                ErrorCode.STORAGE_FAILED,
                what + " did not start: " + failure,
                "see the node's log for details",
                failure);
    }
}
