package io.raftlog.broker;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import io.raftlog.broker.AddressFindings.Cause;
import io.raftlog.broker.AddressFindings.Fault;
import io.raftlog.broker.AddressFindings.Report;
import io.raftlog.broker.NodePort.Kind;
import io.raftlog.broker.config.ListenerSecurity;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.listener.grpc.GrpcProbe;
import io.raftlog.broker.listener.kafka.KafkaProbe;
import io.raftlog.broker.listener.network.TlsProbe;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.common.Throwables;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.SecurityMode;
import io.raftlog.peer.v1.Ping;
import io.raftlog.protocol.Names;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.host.RaftPeers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Probes the addresses that this node and the other nodes advertise, and exchanges pings with the other nodes. {@link
 * AddressFindings} decides what is probed and what is reported.
 *
 * <p>Thread-safe. Probes block, so the Raft ports and the client ports are checked on separate threads.
 */
final class AddressCheck {
    /** A ping tells the receiver that the sender is running, and which ports the sender has. */
    private static final PeerPort.Method<Ping, Empty> PING =
            new PeerPort.Method<>("ping", Ping.parser(), Empty.parser()).sentBy(Ping::getNodeId);

    private static final Duration INTERVAL = Duration.ofSeconds(2);
    /** A probe of a client port needs a new connection, so ports that work are probed less often. */
    private static final Duration CLIENT_PORT_INTERVAL = Duration.ofSeconds(10);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);
    /** The maximum number of ports taken from one ping, so that a peer cannot make this node run unlimited probes. */
    private static final int MAX_PORTS = 16;

    private final NodeContext node;
    private final Consensus consensus;
    private final AddressFindings findings;
    /** Returns empty if the expected node is at the other end of the socket, and otherwise says who is. */
    private interface Recognition {
        Optional<String> mismatch(Socket socket, InetSocketAddress address) throws IOException;
    }

    /** Starts serving pings. The node's listeners must be open. */
    AddressCheck(NodeContext node, Consensus consensus, Serving serving) {
        this.node = node;
        this.consensus = consensus;
        this.findings = findings(node, serving);
        findings.setMembers(consensus.metadata().members());
        node.resources().add(consensus.host().peers().port().serveCalls(PING, ping -> {
            findings.onPing(ping.getNodeId(), decode(ping));
            node.security().peerShows(ping.getNodeId(), ping.getCertificate().toByteArray());
            return CompletableFuture.completedFuture(Empty.getDefaultInstance());
        }));
    }

    private static AddressFindings findings(NodeContext node, Serving serving) {
        NodeConfig config = node.config();
        NodeConfig.Addresses addresses = config.addresses();
        int id = config.nodeId();
        var raft = new NodePort(id, Kind.RAFT, "", addresses.raftAdvertised());
        List<NodePort> own = new ArrayList<>();
        Map<NodePort, NodeAddress> listen = new HashMap<>(Map.of(raft, addresses.raftListen()));
        for (Kind kind : List.of(Kind.CLIENT, Kind.KAFKA)) {
            Map<String, NodeAddress> advertised =
                    kind == Kind.CLIENT ? serving.clientAddresses() : serving.kafkaAddresses();
            for (NodeConfig.Listener listener : listeners(config, kind)) {
                var port = new NodePort(
                        id, kind, portName(listener), Objects.requireNonNull(advertised.get(listener.name())));
                own.add(port);
                listener.advertised().ifPresent(set -> listen.put(port, listener.listen()));
            }
        }
        config.http().ifPresent(http -> own.add(new NodePort(id, Kind.HTTP, "", http)));
        return new AddressFindings(raft, serving.incarnation(), own, listen, addresses.routes());
    }

    private static List<NodeConfig.Listener> listeners(NodeConfig config, Kind kind) {
        return kind == Kind.CLIENT
                ? config.addresses().clients()
                : config.kafka().map(NodeConfig.KafkaListenerConfig::listeners).orElse(List.of());
    }

    private static String portName(NodeConfig.Listener listener) {
        return listener.name().equals(NodeConfig.Listener.DEFAULT) ? "" : listener.name();
    }

    /** @param admitted whether the cluster has accepted this node */
    List<StatusNotice> notices(boolean admitted) {
        return findings.notices(admitted);
    }

    /** Probes the Raft ports of all nodes, and pings those that respond. Returns the delay before the next check. */
    Duration checkRaftPorts() {
        findings.setMembers(consensus.metadata().members());
        Ping ping = encode(findings.report());
        for (NodePort port : findings.raftPorts()) {
            Optional<String> reason =
                    consensus.host().peers().unreachable(new RaftMember(port.nodeId(), port.address()), movedTo(port));
            findings.onProbe(
                    port,
                    reason.map(text -> new Fault(
                            text.equals(RaftPeers.NO_RESPONSE) ? Cause.NO_RESPONSE : Cause.UNREACHABLE, text)));
            if (reason.isEmpty() && port.nodeId() != ping.getNodeId()) {
                consensus.host().peers().port().call(port.nodeId(), PING, ping, INTERVAL);
            }
        }
        return INTERVAL;
    }

    /**
     * Returns a node's new Raft address if the node has moved to another host. The Raft groups keep the original
     * address, so the new host is taken from the node's client address. That address comes from the node's last ping if
     * possible, because the metadata learns of a move later.
     */
    private Optional<NodeAddress> movedTo(NodePort raft) {
        return findings.clientAddress(raft.nodeId())
                .or(() -> node.images().latest().node(raft.nodeId()).map(RegisteredNode::clientAddress))
                .map(client -> new NodeAddress(client.host(), raft.address().port()))
                .filter(address -> !address.equals(raft.address()));
    }

    /** Probes the client and Kafka ports. Returns the delay before the next check. */
    Duration checkClientPorts() throws InterruptedException {
        for (NodePort port : findings.clientPorts()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            findings.onProbe(
                    port,
                    node.security().mode() == SecurityMode.OPEN && !has(port, ListenerSecurity.PROXY)
                            ? probe(port, node.config().clusterId())
                            : probeWithoutRequest(port));
        }
        return findings.hasFailingClientPort() ? INTERVAL : CLIENT_PORT_INTERVAL;
    }

    /** Connects to a client or Kafka port as a client does. Returns empty if the port's node responds. */
    static Optional<Fault> probe(NodePort port, String clusterId) {
        return probe(
                port,
                (socket, address) -> port.kind() == Kind.KAFKA
                        ? KafkaProbe.mismatch(socket, clusterId, port.nodeId(), RESPONSE_TIMEOUT)
                        : GrpcProbe.mismatch(address, clusterId, port.nodeId(), RESPONSE_TIMEOUT));
    }

    /**
     * Probes a port of a secured cluster. A request would be refused, or reported as that of an anonymous client. So a
     * port is recognized by its certificate, and one without TLS of its own is only connected to.
     */
    private Optional<Fault> probeWithoutRequest(NodePort port) {
        boolean hasTls = has(port, ListenerSecurity.ON);
        ByteString certificate = certificateOf(port.nodeId());
        return probe(
                port,
                (socket, address) -> hasTls && !certificate.isEmpty()
                        ? TlsProbe.mismatch(socket, port.address().host(), certificate.toByteArray(), RESPONSE_TIMEOUT)
                        : Optional.empty());
    }

    private boolean has(NodePort port, ListenerSecurity security) {
        return listeners(node.config(), port.kind()).stream()
                .anyMatch(listener -> portName(listener).equals(port.name()) && listener.security() == security);
    }

    private ByteString certificateOf(int nodeId) {
        Optional<X509Certificate> shown = node.security().serverCertificate(nodeId);
        try {
            return shown.isPresent() ? ByteString.copyFrom(shown.get().getEncoded()) : ByteString.EMPTY;
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Optional<Fault> probe(NodePort port, Recognition recognition) {
        // Resolve the host name before gRPC does, because gRPC logs a stack trace for each lookup that fails.
        var address =
                new InetSocketAddress(port.address().host(), port.address().port());
        if (address.isUnresolved()) {
            return fault(Cause.UNREACHABLE, "this machine cannot resolve the name");
        }
        Cause cause = Cause.UNREACHABLE;
        // Unlike a plain socket, the socket of a SocketChannel can be interrupted, so a probe does not delay shutdown.
        try (Socket socket = SocketChannel.open().socket()) {
            socket.connect(address, (int) CONNECT_TIMEOUT.toMillis());
            cause = Cause.NO_RESPONSE;
            return recognition.mismatch(socket, address).flatMap(reason -> fault(Cause.WRONG_NODE, reason));
        } catch (IOException e) {
            return fault(cause, Throwables.message(e));
        }
    }

    /** Sanitizes the reason, because it may contain text that an unknown program has sent. */
    private static Optional<Fault> fault(Cause cause, String reason) {
        return Optional.of(new Fault(cause, Names.printable(reason)));
    }

    private Ping encode(Report report) {
        Ping.Builder ping = Ping.newBuilder()
                .setNodeId(node.config().nodeId())
                .setIncarnation(report.incarnation())
                .setCertificate(certificateOf(node.config().nodeId()));
        for (NodePort port : report.ports()) {
            ping.addPortsBuilder()
                    .setKind(Ping.Kind.valueOf(port.kind().name()))
                    .setName(port.name())
                    .setAddress(port.address().toString())
                    .setFailing(report.failing().contains(port));
        }
        return ping.build();
    }

    /** @throws IllegalArgumentException if an address is invalid */
    private static Report decode(Ping ping) {
        List<NodePort> ports = new ArrayList<>();
        Set<NodePort> failing = new HashSet<>();
        for (Ping.Port sent : ping.getPortsList().subList(0, Math.min(MAX_PORTS, ping.getPortsCount()))) {
            // A newer node may have kinds of ports that this version does not know.
            if (sent.getKind() != Ping.Kind.UNRECOGNIZED) {
                var port = new NodePort(
                        ping.getNodeId(),
                        Kind.valueOf(sent.getKind().name()),
                        Names.printable(sent.getName()),
                        NodeAddress.parse(sent.getAddress()));
                if (port.kind() != Kind.HTTP) {
                    port.address().requireDialable();
                }
                ports.add(port);
                if (sent.getFailing()) {
                    failing.add(port);
                }
            }
        }
        return new Report(ping.getIncarnation(), ports, failing);
    }
}
