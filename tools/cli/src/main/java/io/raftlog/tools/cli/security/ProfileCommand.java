package io.raftlog.tools.cli.security;

import io.raftlog.client.Profile;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.security.AclWords;
import io.raftlog.tools.cli.command.Profiles;
import io.raftlog.tools.cli.command.Subcommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "profile",
        description = "Save the addresses and logins of clusters under names.",
        subcommands = {
            ProfileCommand.Add.class,
            ProfileCommand.ListProfiles.class,
            ProfileCommand.Use.class,
            ProfileCommand.Remove.class
        })
public final class ProfileCommand {
    /**
     * A profile in the output of commands. It shows no secret.
     *
     * @param current whether commands use the profile if they name no cluster
     */
    private record ProfileView(String name, boolean current, String cluster, String servers, String login) {
        static ProfileView of(Profiles profiles, String name) {
            Profile profile = profiles.read(name);
            return new ProfileView(
                    name,
                    profiles.current().equals(Optional.of(name)),
                    profile.get(Profile.Key.CLUSTER_ID).orElse(""),
                    profile.get(Profile.Key.BOOTSTRAP_SERVERS).orElse(""),
                    profile.get(Profile.Key.USER)
                            .map(user -> "password of " + user)
                            .or(() -> profile.get(Profile.Key.TLS_CERTIFICATE).map(any -> "certificate"))
                            .or(() -> profile.get(Profile.Key.TOKEN_FILE).map(any -> "token"))
                            .or(() -> profile.get(Profile.Key.SECURITY_FILE).map(any -> "admin"))
                            .orElse("none"));
        }
    }

    @Command(
            name = "add",
            description = "Try the cluster and the login that the options give, and save them.",
            footer = {
                "",
                "  raftlog profile add prod -b rl1:9401,rl2:9401 --user ann --tls-ca ca.pem",
                "  raftlog profile add shop --profile shop.properties",
                "",
                "Profiles are files in ~/.config/raftlog that only you can read. They contain the password, if there is one."
            })
    static final class Add extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The name of the profile.")
        String name = "";

        @Override
        protected ExitCode run() throws Exception {
            var profiles = new Profiles(stdio());
            String user = AclWords.user(await(admin().security().whoAmI()).principal());
            if (profiles.isSaved(name)) {
                confirm("This replaces the profile " + name + ".", name);
            }
            Profile tried = target().with(Profile.Key.CLUSTER_ID, client().clusterId());
            Path file = profiles.save(name, ClientFormat.properties("", tried.settings()));
            output().print(
                            ProfileView.of(profiles, name),
                            view -> List.of(
                                    "saved " + name + "   " + user + " on " + view.cluster() + " · " + file,
                                    "next:  " + ShellCommand.of("profile use", name) + "     "
                                            + ShellCommand.of("whoami").with("--profile", name)));
            return ExitCode.OK;
        }
    }

    @Command(name = "list", description = "List the profiles.")
    static final class ListProfiles extends Subcommand {
        @Override
        protected ExitCode run() throws IOException {
            var profiles = new Profiles(stdio());
            List<ProfileView> all = profiles.names().stream()
                    .map(name -> ProfileView.of(profiles, name))
                    .toList();
            printList(all, ListProfiles::table, "no profiles; save one:  raftlog profile add NAME -b HOST:PORT,..");
            return ExitCode.OK;
        }

        private static List<String> table(List<ProfileView> all) {
            Table table = new Table("PROFILE", "IN USE", "CLUSTER", "LOGIN", "SERVERS");
            all.forEach(each -> table.row(
                    each.name(), each.current() ? "yes" : null, each.cluster(), each.login(), each.servers()));
            return table.lines();
        }
    }

    @Command(
            name = "use",
            description = "Choose the profile for commands that name no cluster.",
            footer = {"", "A local cluster in the working directory still comes first."})
    static final class Use extends Subcommand {
        @Parameters(arity = "0..1", paramLabel = "NAME", description = "The name of the profile.")
        @Nullable
        String name;

        @Option(names = "--none", description = "Use no profile.")
        boolean none;

        /** The command's output with {@code -o json}. */
        private record InUse(Optional<String> profile) {}

        @Override
        protected ExitCode run() throws IOException {
            var profiles = new Profiles(stdio());
            if (none == (name != null)) {
                throw CommandFailure.usage("give either the name of a profile or --none");
            } else if (name != null) {
                profiles.use(name);
            } else {
                profiles.useNone();
            }
            output().print(
                            new InUse(profiles.current()),
                            view -> List.of("using " + view.profile().orElse("no profile")));
            return ExitCode.OK;
        }
    }

    @Command(name = "remove", description = "Remove a profile.")
    static final class Remove extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The name of the profile.")
        String name = "";

        /** The command's output with {@code -o json}. */
        private record Removed(String profile) {}

        @Override
        protected ExitCode run() throws IOException {
            new Profiles(stdio()).delete(name);
            output().print(new Removed(name), view -> List.of("removed " + view.profile()));
            return ExitCode.OK;
        }
    }
}
