package io.raftlog.tools.cli.security;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.DeletedUser;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.User;
import io.raftlog.client.admin.UserListing;
import io.raftlog.model.Acl;
import io.raftlog.model.QuotaEntity;
import io.raftlog.model.ScramCredential;
import io.raftlog.model.ScramMechanism;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.admin.security.AclView;
import io.raftlog.tools.admin.security.AclWords;
import io.raftlog.tools.admin.security.RandomPassword;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "user",
        description = "Create users, and print the settings with which their clients log in.",
        subcommands = {
            UserCommand.Create.class,
            UserConfig.class,
            UserCommand.ListUsers.class,
            UserCommand.Describe.class,
            UserCommand.Password.class,
            UserCertificate.class,
            UserCommand.Revoke.class,
            UserCommand.Alter.class,
            UserCommand.Delete.class
        })
public final class UserCommand {

    private static String shownOnce(String password) {
        return "password: " + password + "   (shown only now)";
    }

    /** Returns the user with this name. Throws {@link CommandFailure} if there is none. */
    static UserListing find(Subcommand command, String name) throws Exception {
        return command.await(command.admin().security().listUsers()).stream()
                .filter(user -> user.name().equals(name))
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.UNKNOWN_USER,
                        "user \"" + name + "\" does not exist",
                        "list them:  raftlog user list",
                        "or create it:  " + ShellCommand.of("user create", name)));
    }

    /** The logins of an external user that the cluster has not issued, and so cannot end. */
    private static Stream<String> externalLogins(UserListing user) {
        return user.external()
                ? Stream.of("tokens and the certificates of other CAs still log in as " + user.name()
                        + "; to shut them out, add rules that deny, or append a CRL to tls.client.ca")
                : Stream.empty();
    }

    private static Stream<String> unconfirmed(List<Integer> nodes) {
        return nodes.stream()
                .map(node -> "node " + node
                        + " has not confirmed this; if it runs, it may serve the user for another minute");
    }

    private static List<String> mechanisms(UserListing user) {
        return user.mechanisms().stream().map(ScramMechanism::mechanismName).toList();
    }

    @Command(
            name = "create",
            description = "Create a user with the rules for what it does. Prints a generated password once.",
            footer = {
                "",
                "  raftlog user create shop --writes 'orders.*' --reads payments --group shop",
                "",
                "A name that ends in * is a prefix. Change the rules later with raftlog acl."
            })
    static final class Create extends ChangingSubcommand {
        @Parameters(paramLabel = "USER", description = "The name of the user.")
        String name = "";

        @Mixin
        GrantOptions grants = new GrantOptions();

        @Mixin
        PasswordSource source = new PasswordSource();

        @Option(
                names = "--no-password",
                description = "The user logs in only with certificates, or as --external allows.")
        boolean noPassword;

        @Option(
                names = "--external",
                description = "Tokens and the certificates of tls.client.ca may log in under this name.")
        boolean external;

        @Option(names = "--dry-run", description = "Only show what would be created.")
        boolean dryRun;

        /**
         * The command's output with {@code -o json}.
         *
         * @param password the generated password; empty if none was generated
         */
        private record Created(String user, boolean created, Optional<String> password, List<AclView> acls) {
            List<String> lines() {
                List<String> lines = new ArrayList<>(List.of((created ? "created " : "would create ") + user));
                password.ifPresent(generated -> lines.add(shownOnce(generated)));
                lines.addAll(AclView.table(acls));
                if (created) {
                    lines.add(
                            acls.isEmpty()
                                    ? "next:  " + ShellCommand.of("acl add", user, "read", "topic", "NAME")
                                    : "next:  "
                                            + ShellCommand.of("user config", user)
                                                    .with("--for", "java"));
                }
                return lines;
            }
        }

        @Override
        protected ExitCode run() throws Exception {
            List<Acl> acls = grants.toGrants().aclsOf(name);
            Optional<String> given = source.readNew(stdio(), global(), name);
            if (noPassword && given.isPresent()) {
                throw CommandFailure.usage("--no-password excludes the options that give a password");
            }
            Optional<String> generated = noPassword || dryRun || given.isPresent()
                    ? Optional.empty()
                    : Optional.of(RandomPassword.generate());
            List<ScramCredential> credentials =
                    given.or(() -> generated).map(ScramCredential::ofPassword).orElse(List.of());
            Security security = admin().security();
            SecurityMode securityMode = await(security.whoAmI()).mode();
            await(security.createUser(new User(name, credentials, external, 0), acls, mode(dryRun)));
            output().print(new Created(name, !dryRun, generated, AclView.of(acls)), Created::lines);
            if (securityMode != SecurityMode.ENFORCE) {
                say("rules are not enforced yet: the mode is " + securityMode.label()
                        + "; see raftlog security status");
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "list", description = "List the users.")
    static final class ListUsers extends Subcommand {
        /**
         * An element of the command's output with {@code -o json}.
         *
         * @param acls the number of rules that name the user
         */
        private record Row(String user, List<String> mechanisms, long acls) {}

        @Override
        protected ExitCode run() throws Exception {
            Map<String, Long> rules = AclCommand.visibleRules(this).stream()
                    .collect(Collectors.groupingBy(Acl::principal, Collectors.counting()));
            List<Row> rows = await(admin().security().listUsers()).stream()
                    .map(user -> new Row(
                            user.name(), mechanisms(user), rules.getOrDefault(Acl.USER_PREFIX + user.name(), 0L)))
                    .toList();
            printList(rows, ListUsers::table, "no users; create one:  raftlog user create NAME");
            return ExitCode.OK;
        }

        private static List<String> table(List<Row> rows) {
            Table table = new Table("USER", "PASSWORD", "RULES");
            rows.forEach(row -> table.row(row.user(), row.mechanisms().isEmpty() ? "no" : "yes", row.acls()));
            return table.lines();
        }
    }

    @Command(name = "describe", description = "Show a user with the rules and quotas that apply to it.")
    static final class Describe extends Subcommand {
        @Parameters(paramLabel = "USER", description = "The name of the user.")
        String name = "";

        /** The command's output with {@code -o json}. */
        private record Description(
                String user, List<String> mechanisms, boolean external, List<AclView> acls, List<QuotaView> quotas) {
            List<String> lines() {
                List<String> lines = new ArrayList<>();
                lines.add(user + "   "
                        + (mechanisms.isEmpty() ? "no password" : "password for " + String.join(", ", mechanisms))
                        + (external ? " · external" : ""));
                lines.addAll(AclView.table(acls));
                lines.addAll(QuotaView.table(quotas));
                return lines;
            }
        }

        @Override
        protected ExitCode run() throws Exception {
            UserListing user = find(this, name);
            List<Acl> acls = AclWords.applyingTo(Acl.USER_PREFIX + name, AclCommand.visibleRules(this));
            List<QuotaView> quotas = await(admin().security().listQuotas()).stream()
                    .filter(quota -> name.equals(quota.entity().user())
                            || QuotaEntity.DEFAULT.equals(quota.entity().user()))
                    .map(QuotaView::of)
                    .toList();
            output().print(
                            new Description(name, mechanisms(user), user.external(), AclView.of(acls), quotas),
                            Description::lines);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "password",
            description = "Replace a user's password. Prints a generated password once.",
            footer = {"", "The user's certificates stay valid. To lock those out:  raftlog user revoke USER"})
    static final class Password extends ChangingSubcommand {
        @Parameters(paramLabel = "USER", description = "The name of the user.")
        String name = "";

        @Mixin
        PasswordSource source = new PasswordSource();

        @Option(
                names = "--disconnect",
                description = "End the user's sessions. Without this, clients stay until they connect again.")
        boolean disconnect;

        /**
         * The command's output with {@code -o json}.
         *
         * @param password the generated password; empty if one was given
         */
        private record Changed(String user, Optional<String> password, boolean disconnected) {
            List<String> lines() {
                List<String> lines = new ArrayList<>();
                lines.add("changed the password of " + user + (disconnected ? ", and ended its sessions" : ""));
                password.ifPresent(generated -> lines.add(shownOnce(generated)));
                return lines;
            }
        }

        @Override
        protected ExitCode run() throws Exception {
            Optional<String> given = source.readNew(stdio(), global(), name);
            String password = given.orElseGet(RandomPassword::generate);
            Security security = admin().security();
            await(
                    disconnect
                            ? security.setPasswordAndDisconnect(name, password)
                            : security.setPassword(name, password));
            Optional<String> generated = given.isPresent() ? Optional.empty() : Optional.of(password);
            output().print(new Changed(name, generated, disconnect), Changed::lines);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "revoke",
            description = "Make all certificates invalid that were issued for a user, and end its sessions.",
            footer = {
                "",
                "Its password and its rules stay. To shut out a certificate of another CA, add a rule that denies."
            })
    static final class Revoke extends ChangingSubcommand {
        @Parameters(paramLabel = "USER", description = "The name of the user.")
        String name = "";

        /** The command's output with {@code -o json}. */
        private record Revoked(String user, List<Integer> unconfirmedNodes) {}

        @Override
        protected ExitCode run() throws Exception {
            UserListing user = find(this, name);
            confirm("This locks out every client that has this cluster's certificate of " + name + ".", name);
            var revoked = new Revoked(name, await(admin().security().revokeCertificates(name)));
            output().print(revoked, view -> List.of("revoked the certificates of " + view.user()));
            externalLogins(user).forEach(this::say);
            unconfirmed(revoked.unconfirmedNodes()).forEach(this::say);
            return revoked.unconfirmedNodes().isEmpty() ? ExitCode.OK : ExitCode.FAILED;
        }
    }

    @Command(name = "alter", description = "Change which kinds of login a user accepts.")
    static final class Alter extends ChangingSubcommand {
        @Parameters(paramLabel = "USER", description = "The name of the user.")
        String name = "";

        @Option(
                names = "--external",
                required = true,
                arity = "1",
                paramLabel = "BOOLEAN",
                description = "Tokens and the certificates of tls.client.ca may log in under this name.")
        boolean external;

        /** The command's output with {@code -o json}. */
        private record Altered(String user, boolean external) {}

        @Override
        protected ExitCode run() throws Exception {
            await(admin().security().setExternal(name, external));
            output().print(
                            new Altered(name, external),
                            view -> List.of(view.user() + (view.external() ? " accepts" : " refuses")
                                    + " tokens and the certificates of other CAs"));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "delete",
            description = "Delete a user and the rules that allow it something, and end its sessions.")
    static final class Delete extends ChangingSubcommand {
        @Parameters(paramLabel = "USER", description = "The name of the user.")
        String name = "";

        @Option(names = "--dry-run", description = "Only show what would be deleted.")
        boolean dryRun;

        /** The command's output with {@code -o json}. */
        private record Deleted(String user, boolean deleted, List<AclView> deletedAcls, List<AclView> keptAcls) {
            List<String> lines() {
                List<String> lines = new ArrayList<>();
                lines.add((deleted ? "deleted " : "would delete ") + user + " and "
                        + Units.plural(deletedAcls.size(), "rule"));
                keptAcls.forEach(acl -> lines.add("  this rule stays:  " + acl.sentence()));
                return lines;
            }
        }

        @Override
        protected ExitCode run() throws Exception {
            DeletedUser result = await(admin().security().deleteUser(name, ChangeMode.DRY_RUN));
            UserListing user = find(this, name);
            if (!dryRun) {
                confirm(
                        "This deletes the user " + name + " and "
                                + Units.plural(result.deletedAcls().size(), "rule") + ", and ends its sessions.",
                        name);
                result = await(admin().security().deleteUser(name, ChangeMode.APPLY));
            }
            output().print(
                            new Deleted(name, !dryRun, AclView.of(result.deletedAcls()), AclView.of(result.keptAcls())),
                            Deleted::lines);
            externalLogins(user).forEach(this::say);
            unconfirmed(result.unconfirmedNodes()).forEach(this::say);
            return result.unconfirmedNodes().isEmpty() ? ExitCode.OK : ExitCode.FAILED;
        }
    }
}
