package io.raftlog.tools.console.faults;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.model.Acl.Operation;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.console.web.Route;
import java.util.Optional;

/** Authorizes the actions that pass through no node: signals to processes, and reading files on this machine. */
public final class LocalAdmin {
    private LocalAdmin() {}

    /**
     * Makes a handler need Alter on the cluster, if the cluster is secured. An open cluster is not asked, so that its
     * nodes can be started when none of them responds.
     */
    static Route.Handler only(LocalCluster cluster, Route.Handler handler) {
        return request -> {
            if (cluster.keys().isPresent()) {
                request.await(request.admin().security().check(AccessCheck.onCluster(Operation.ALTER)));
            }
            return handler.handle(request);
        };
    }

    /**
     * Throws {@link CommandFailure} with the command that starts a secured cluster, if all its nodes are stopped. The console
     * cannot offer a button for that, because it cannot authenticate the user.
     */
    public static void requireNodeForLogin(LocalCluster cluster, Optional<String> dataOption) {
        if (cluster.keys().isPresent() && !cluster.isRunning()) {
            throw CommandFailure.of(
                    ErrorCode.UNREACHABLE,
                    "no node can check the login, because none is running",
                    "start them:  " + command("start", dataOption));
        }
    }

    /** Returns a command of {@code raftlog local}, with {@code --data} if that has a value. */
    static String command(String subcommand, Optional<String> dataOption) {
        ShellCommand command = ShellCommand.of("local " + subcommand);
        return dataOption
                .map(data -> command.with("--data", data))
                .orElse(command)
                .toString();
    }
}
