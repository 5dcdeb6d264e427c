package io.raftlog.tools.cli.security;

import io.raftlog.client.admin.Identity;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.security.AclWords;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "whoami", description = "Show which cluster the commands reach, and as whom.")
public final class WhoAmICommand extends Subcommand {
    /**
     * The command's output with {@code -o json}.
     *
     * @param address the caller's IP address as the node sees it
     */
    private record IdentityView(
            String user, boolean superuser, boolean tls, String address, String clusterId, String mode) {}

    @Override
    protected ExitCode run() throws Exception {
        Identity me = await(admin().security().whoAmI());
        output().print(
                        new IdentityView(
                                AclWords.user(me.principal()),
                                me.superuser(),
                                me.encrypted(),
                                me.address(),
                                client().clusterId(),
                                me.mode().label()),
                        view -> List.of(
                                view.user() + "   " + (view.superuser() ? "superuser · " : "")
                                        + (view.tls() ? "TLS" : "no TLS") + " · from " + view.address(),
                                "cluster: " + view.clusterId() + " · " + view.mode()));
        return ExitCode.OK;
    }
}
