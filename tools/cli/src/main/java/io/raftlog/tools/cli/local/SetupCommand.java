package io.raftlog.tools.cli.local;

import io.raftlog.broker.config.FoundingNodes;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.config.TlsSettings;
import io.raftlog.client.ClientConfig;
import io.raftlog.client.Profile;
import io.raftlog.client.RaftlogClient;
import io.raftlog.common.OwnerOnly;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.DefaultPorts;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ClientLogins;
import io.raftlog.tools.cli.command.Subcommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "setup",
        description =
                "Write the node configuration for this machine. Run the same command on every machine of the cluster.",
        footer = {
            "",
            "  raftlog setup --cluster prod --nodes rl1,rl2,rl3 --security-file cluster.pem",
            "",
            "Create cluster.pem once, with raftlog security init. It is copied next to the configuration.",
            "The node listens on the ports 9401 (commands and the SDK), 9092 (Kafka clients), 9480 (HTTP) and 9501 (Raft).",
            "If --nodes names a host more than once, node 2 uses 9402, 9093 and 9481, and so on.",
            "To add a machine to a running cluster, keep --nodes unchanged and give the new machine's name as --host."
        })
public final class SetupCommand extends Subcommand {
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final String SERVICE_USER = "raftlog";
    private static final List<Path> UNITS = List.of(Path.of("/etc/systemd/system"), Path.of("/lib/systemd/system"));

    @Option(
            names = "--cluster",
            required = true,
            paramLabel = "NAME",
            description = "The name of the cluster. It cannot be changed later.")
    String clusterId = "";

    @Option(
            names = "--nodes",
            required = true,
            paramLabel = "HOST,..",
            description = "The initial nodes, in the same order on every machine. Prefer host names: IP addresses may"
                    + " change. Write HOST:PORT for a Raft port other than " + DefaultPorts.RAFT
                    + ". The first five found the cluster, and the others join them.")
    String nodes = "";

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description = "The name under which other nodes reach this machine. Default: its entry in --nodes.")
    @Nullable
    String host;

    @Option(
            names = "--replace",
            description = "This machine replaces a lost one: it waits for the cluster, and never founds a new one.")
    boolean replace;

    @Option(
            names = "--rack",
            paramLabel = "NAME",
            description = "The rack, zone or data centre of this machine. Replicas are spread over the racks.")
    @Nullable
    String rack;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The file to write. Default: /etc/raftlog/node.properties.")
    @Nullable
    Path file;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Directory for the node's data. Default: ${DEFAULT-VALUE}.")
    Path data = Path.of("/var/lib/raftlog");

    @Option(
            names = "--security-off",
            description = "Write security=off: everybody who reaches the node can read, write and delete everything.")
    boolean securityOff;

    /**
     * The command's output with {@code -o json}.
     *
     * @param others the other founders
     * @param start the command that starts the node
     */
    private record SetupView(String file, String clusterId, int nodeId, List<Other> others, String start) {
        /**
         * The reachability of another node.
         *
         * @param state {@code reachable}, or the reason why the node cannot be reached
         */
        record Other(String address, String state) {}

        List<String> lines() {
            List<String> lines = new ArrayList<>();
            lines.add("wrote " + file + ": node " + nodeId + " of " + clusterId);
            others.forEach(other -> lines.add("  " + other.address() + "  " + other.state()));
            lines.add("start it:  " + start);
            return lines;
        }
    }

    @Override
    protected ExitCode run() throws Exception {
        List<NodeAddress> listed =
                Arrays.stream(nodes.split(",", -1)).map(SetupCommand::address).toList();
        List<NodeAddress> founders = listed.subList(0, Math.min(listed.size(), FoundingNodes.MAX_NODES));
        NodeAddress own = host == null ? thisMachine(listed) : address(host);
        boolean isFounder = founders.contains(own);
        int nodeId = listed.contains(own) ? listed.indexOf(own) + 1 : reserveNodeId(listed, own);

        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("cluster.id", clusterId);
        settings.put("node.id", Integer.toString(nodeId));
        if (rack != null) {
            settings.put("node.rack", rack);
        }
        settings.put("data.dir", stdio().directory().resolve(data).toString());
        settings.put(
                "cluster.nodes",
                IntStream.range(0, founders.size())
                        .mapToObj(i -> (i + 1) + "@" + founders.get(i))
                        .collect(Collectors.joining(",")));
        if (replace) {
            settings.put("cluster.state", "existing");
        }
        if (!isFounder) {
            settings.put("raft.advertised", own.toString());
        }
        boolean sharesHost = listed.stream()
                .anyMatch(node -> !node.equals(own) && node.host().equals(own.host()));
        addListeners(settings, sharesHost ? nodeId - 1 : 0);
        Path written = file == null
                ? stdio().serviceConfiguration()
                : stdio().directory().resolve(file);
        Path keysCopy = written.resolveSibling("cluster.pem");
        Optional<String> keys = addSecurity(settings, keysCopy);
        write(written, settings);
        if (keys.isPresent() && !Files.exists(keysCopy)) {
            install(keysCopy, keys.get(), isService(written));
        }
        output().print(
                        new SetupView(
                                written.toString(),
                                clusterId,
                                nodeId,
                                founders.stream()
                                        .filter(node -> !node.equals(own))
                                        .map(node -> new SetupView.Other(node.toString(), stateOf(node)))
                                        .toList(),
                                startCommand(written)),
                        SetupView::lines);
        return ExitCode.OK;
    }

    /** Opens the Kafka and HTTP ports on the same interfaces as the client port. */
    private static void addListeners(Map<String, String> settings, int portOffset) {
        String bindHost = parse(settings).addresses().listen().host();
        if (portOffset != 0) {
            settings.put("listen", new NodeAddress(bindHost, DefaultPorts.CLIENT + portOffset).toString());
        }
        settings.put("kafka.listen", new NodeAddress(bindHost, DefaultPorts.KAFKA + portOffset).toString());
        settings.put("http.listen", new NodeAddress(bindHost, DefaultPorts.HTTP + portOffset).toString());
    }

    /**
     * Adds the settings without which the node would refuse to start.
     *
     * @param copy where the node reads the cluster's file
     * @return the content of the cluster's file, if one was given
     */
    private Optional<String> addSecurity(Map<String, String> settings, Path copy) {
        Optional<String> keys = Optional.ofNullable(global().securityFile)
                .or(() -> stdio().variable("RAFTLOG_SECURITY_FILE").map(Path::of))
                .map(given -> ClientLogins.authority(stdio().directory().resolve(given))
                        .toPem());
        if (keys.isPresent()) {
            if (Files.exists(copy) && !ClientLogins.authority(copy).toPem().equals(keys.get())) {
                throw CommandFailure.usage(
                        copy + " exists with other keys", "move it away, or give it as --security-file");
            }
            settings.put(TlsSettings.SECURITY_FILE, copy.toString());
        }
        if (securityOff) {
            settings.put(TlsSettings.SECURITY, "off");
        } else if (keys.isEmpty() && parse(settings).exposedAddress().isPresent()) {
            throw CommandFailure.usage(
                    "without keys, everybody who reaches this node could read, write and delete everything",
                    "run  raftlog security init  once, copy its file to each machine, and add:  --security-file cluster.pem",
                    "or accept that:  --security-off");
        }
        return keys;
    }

    /** Writes the cluster's file so that only the node's user can read it. */
    private static void install(Path copy, String keys, boolean isService) throws IOException {
        OwnerOnly.write(copy, keys);
        if (isService) {
            try {
                Files.setOwner(
                        copy,
                        copy.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(SERVICE_USER));
            } catch (UserPrincipalNotFoundException e) {
                throw CommandFailure.failed(
                        "the service cannot read " + copy + ", because its user does not exist",
                        "useradd --system " + SERVICE_USER + "; chown " + SERVICE_USER + " "
                                + Names.shellWord(copy.toString()));
            }
        }
    }

    private static NodeConfig parse(Map<String, String> settings) {
        try {
            return NodeConfig.of(settings);
        } catch (NodeStartException e) {
            throw CommandFailure.usage(
                    String.valueOf(e.getMessage()), e.refusal().hint());
        }
    }

    /** Parses a Raft address whose port is optional. */
    public static NodeAddress address(String text) {
        String stripped = text.strip();
        try {
            return (stripped.contains(":") ? NodeAddress.parse(stripped) : new NodeAddress(stripped, DefaultPorts.RAFT))
                    .requireDialable();
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(e.getMessage() + "; expected HOST or HOST:PORT");
        }
    }

    private static NodeAddress thisMachine(List<NodeAddress> founders) throws IOException {
        List<NodeAddress> local = new ArrayList<>();
        for (NodeAddress founder : founders) {
            if (isLocal(founder.host())) {
                local.add(founder);
            }
        }
        if (local.size() != 1) {
            throw CommandFailure.usage(
                    local.isEmpty()
                            ? "none of --nodes is an address of this machine"
                            : "more than one of --nodes is this machine: " + local,
                    "specify this machine's entry:  --host HOST",
                    "to add this machine to the running cluster, give its own name as --host");
        }
        return local.get(0);
    }

    private static boolean isLocal(String name) throws IOException {
        try {
            for (InetAddress address : InetAddress.getAllByName(name)) {
                // A loopback address counts as this machine, because a machine's own host name often resolves to one.
                if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
                    return true;
                }
            }
            return false;
        } catch (UnknownHostException e) {
            throw CommandFailure.usage(
                    "this machine cannot resolve the name " + name,
                    "every machine must be able to resolve all names in --nodes");
        }
    }

    /** Returns the node id of this machine if it is already a member of the cluster, and otherwise reserves one. */
    private int reserveNodeId(List<NodeAddress> listed, NodeAddress own) throws Exception {
        String servers = namedServers()
                .orElseGet(() -> listed.stream()
                        .map(node -> new NodeAddress(node.host(), DefaultPorts.CLIENT).toString())
                        .collect(Collectors.joining(",")));
        ClientConfig running = clientConfig(
                Profile.EMPTY.with(Profile.Key.BOOTSTRAP_SERVERS, servers).with(Profile.Key.CLUSTER_ID, clusterId));
        try (RaftlogClient client = RaftlogClient.connect(running)) {
            return await(client.admin().placement().reserveNodeId(own, listed.size()));
        }
    }

    /** Writes the node's configuration file. Refuses to replace an existing file that has different content. */
    private static void write(Path target, Map<String, String> settings) throws IOException {
        List<String> lines = settings.entrySet().stream()
                .map(setting -> setting.getKey() + "=" + Names.propertyValue(setting.getValue()))
                .toList();
        if (Files.exists(target) && !Files.readAllLines(target).equals(lines)) {
            throw CommandFailure.usage(
                    target + " exists with different content",
                    "edit the file, or move it away",
                    "the new content would be:  " + String.join("  ", lines));
        }
        if (target.getParent() != null) {
            Files.createDirectories(target.getParent());
        }
        Files.write(target, lines);
    }

    /**
     * Returns the command that starts the node. The systemd service is preferred, because a node started manually as
     * root creates files that the service user cannot write.
     */
    private String startCommand(Path configuration) {
        return isService(configuration)
                ? "systemctl enable --now raftlog"
                : ShellCommand.of("server start")
                        .with("--config", configuration)
                        .toString();
    }

    private boolean isService(Path configuration) {
        return configuration.equals(stdio().serviceConfiguration())
                && UNITS.stream().anyMatch(folder -> Files.exists(folder.resolve("raftlog.service")));
    }

    private static String stateOf(NodeAddress node) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(node.host(), node.port()), CONNECT_TIMEOUT_MS);
            return "reachable";
        } catch (UnknownHostException e) {
            return "this machine cannot resolve the name";
        } catch (IOException e) {
            return "not reachable yet: " + e.getMessage();
        }
    }
}
