package io.raftlog.tools.cli.local;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.DefaultPorts;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.report.ReportFolder;
import io.raftlog.tools.cli.command.RegistryOption;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalConsole;
import io.raftlog.tools.console.Console;
import io.raftlog.tools.console.faults.FaultsPage;
import io.raftlog.tools.console.faults.LocalAdmin;
import io.raftlog.tools.console.faults.VerifyPages;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Section;
import io.raftlog.tools.console.web.WebServer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "console",
        description = "Serve the web console of a cluster on this machine, until Ctrl-C.",
        footer = {
            "",
            "For a local cluster it can also inject faults; raftlog local start starts such a console. On a secured cluster,"
                    + " each user logs in with a password. To serve other machines, set console.listen on the nodes."
        })
public final class ConsoleCommand extends LocalSubcommand {
    @Option(
            names = "--listen",
            paramLabel = "HOST:PORT",
            description = "A loopback address. Default: ${DEFAULT-VALUE}.")
    String listen = LocalCluster.HOST + ":" + DefaultPorts.CONSOLE;

    @Option(
            names = "--access",
            paramLabel = "LEVEL",
            description = "status shows no records, records changes nothing, change allows all. Default: change.")
    Access access = Access.CHANGE;

    @Mixin
    RegistryOption registry = new RegistryOption();

    private record Started(String url) {}

    @Override
    protected ExitCode run() throws InterruptedException {
        // Nodes that do not respond are the console's subject, and need no warning.
        logOnly("ERROR");
        NodeAddress address = address();
        Optional<LocalCluster> local = data != null
                ? Optional.of(cluster())
                : namesCluster() ? Optional.empty() : LocalCluster.open(dataDirectory());
        ClientConfig config = local.map(LocalCluster::clientConfig).orElseGet(this::clientConfig);
        List<Section> sections = Console.sections(registry.decoder(stdio()));
        boolean isDefault = local.stream()
                .allMatch(cluster -> cluster.root()
                        .equals(defaultDataDirectory().toAbsolutePath().normalize()));
        Optional<String> dataOption = isDefault ? Optional.empty() : Optional.of(shownDirectory());
        local.ifPresent(cluster -> {
            sections.add(FaultsPage.section(cluster, dataOption));
            sections.add(VerifyPages.section(cluster, stdio().directory().resolve(ReportFolder.DEFAULT_PARENT)));
        });

        var settings = new WebServer.Settings(
                address, access, Set.of(), List.of(), null, false, () -> config.tls() != null, () -> {
                    local.ifPresent(cluster -> LocalAdmin.requireNodeForLogin(cluster, dataOption));
                    return config;
                });
        try (var server = new WebServer(settings, sections, RaftlogClient::connect)) {
            output().print(new Started(server.url()), started -> List.of(LocalConsole.URL_PREFIX + started.url()));
            stdio().out().flush();
            new CountDownLatch(1).await();
            return ExitCode.OK;
        } catch (IOException e) {
            throw CommandFailure.of(
                    ErrorCode.ADDRESS_IN_USE,
                    "cannot listen on " + address + ": " + e.getMessage(),
                    "take any free port:  raftlog console --listen 127.0.0.1:0");
        }
    }

    private NodeAddress address() {
        try {
            NodeAddress address = NodeAddress.parse(listen);
            if (!address.isLoopback()) {
                throw CommandFailure.usage(
                        address + " is not a loopback address, and this console has no TLS",
                        "to serve other machines, set console.listen on the nodes");
            }
            return address;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }
}
