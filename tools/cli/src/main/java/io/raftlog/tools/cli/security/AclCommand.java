package io.raftlog.tools.cli.security;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.AccessDecision;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.SecurityStatus;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.PermissionType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.security.AclView;
import io.raftlog.tools.admin.security.AclWords;
import io.raftlog.tools.admin.security.Visibility;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

@Command(
        name = "acl",
        description = "Add, remove and explain the rules that say what users may do.",
        subcommands = {
            AclCommand.Add.class,
            AclCommand.Remove.class,
            AclCommand.ListAcls.class,
            AclCommand.Explain.class,
            AclCommand.Suggest.class
        })
public final class AclCommand {
    /** Returns the rules that the command's user may see, and says so if these are not all. */
    static List<Acl> visibleRules(Subcommand command) throws Exception {
        Security security = command.admin().security();
        List<Acl> rules = command.await(security.listAcls());
        command.await(Visibility.caveatOfAcls(security)).ifPresent(command::say);
        return rules;
    }

    /** Returns the commands that create the users which these rules allow something, and which do not exist. */
    private static List<String> missingUsers(Subcommand command, List<Acl> rules) throws Exception {
        Security security = command.admin().security();
        if (!command.await(
                security.allows(new AccessCheck(Operation.DESCRIBE, ResourceType.CLUSTER, Optional.empty())))) {
            return List.of();
        }
        Set<String> known = new HashSet<>(List.of(Acl.WILDCARD, "ANONYMOUS"));
        command.await(security.listUsers()).forEach(user -> known.add(user.name()));
        return rules.stream()
                .filter(rule -> !rule.denies() && rule.principal().startsWith(Acl.USER_PREFIX))
                .map(rule -> Acl.shortName(rule.principal()))
                .filter(known::add)
                .map(name -> "there is no such user yet; for a token or a certificate of another CA, unless"
                        + " security.external.users has the name:  "
                        + ShellCommand.of("user create", name)
                                .with("--no-password")
                                .with("--external"))
                .toList();
    }

    /** A command whose arguments describe rules. */
    abstract static class Change extends ChangingSubcommand {
        @Parameters(index = "0", paramLabel = "USER", description = "A user, '*' for all, or ANONYMOUS.")
        String user = "";

        @Parameters(
                index = "1",
                arity = "1",
                split = ",",
                hideParamSyntax = true,
                paramLabel = "OPERATION,..",
                converter = Operations.class,
                completionCandidates = Operations.class,
                description = "${COMPLETION-CANDIDATES}.")
        List<Operation> operations = new ArrayList<>();

        @Parameters(
                index = "2",
                paramLabel = "TYPE",
                converter = ResourceTypes.class,
                completionCandidates = ResourceTypes.class,
                description = "${COMPLETION-CANDIDATES}.")
        ResourceType type = ResourceType.TOPIC;

        @Parameters(
                index = "3",
                arity = "0..1",
                paramLabel = "NAME",
                description = "A name, a prefix such as 'orders.*', or '*' for all. The cluster has no name.")
        @Nullable
        String name;

        @Option(names = "--deny", description = "A rule that denies. It wins over all rules that allow.")
        boolean deny;

        @Option(names = "--host", paramLabel = "IP", description = "A rule for callers from this address only.")
        String host = Acl.WILDCARD;

        @Option(names = "--literal", description = "A * at the end is part of the name.")
        boolean literal;

        @Option(names = "--dry-run", description = "Only show what would change.")
        boolean dryRun;

        /** The command's output with {@code -o json}. */
        private record Changed(boolean applied, List<AclView> acls) {}

        final List<Acl> rules() {
            return operations.stream().map(this::rule).toList();
        }

        private Acl rule(Operation operation) {
            String resource = AclWords.resourceName(type, name);
            Acl rule = literal
                    ? Acl.allow(AclWords.user(user), operation, type, resource, PatternType.LITERAL)
                    : AclWords.allow(AclWords.user(user), operation, type, resource);
            PermissionType permission = deny ? PermissionType.DENY : PermissionType.ALLOW;
            return new Acl(
                    Acl.principalOf(user), host, operation, permission, type, rule.resourceName(), rule.patternType());
        }

        final void print(String verb, List<Acl> changed) {
            output().print(
                            new Changed(!dryRun, AclView.of(changed)),
                            view -> view.acls().isEmpty()
                                    ? List.of("nothing to do: it exists already")
                                    : view.acls().stream()
                                            .map(acl -> verb + "   " + acl.sentence())
                                            .toList());
        }
    }

    @Command(
            name = "add",
            description = "Allow or deny a user an operation.",
            footer = {
                "",
                "  raftlog acl add shop read,write topic 'orders.*'",
                "  raftlog acl add shop read group shop",
                "  raftlog acl add Group:hr read topic payroll",
                "  raftlog acl add prometheus describe cluster",
                "",
                "The operations have Kafka's meanings. Read, write, delete and alter include describe."
            })
    static final class Add extends Change {
        @Override
        protected ExitCode run() throws Exception {
            List<Acl> rules = rules();
            print(dryRun ? "would add" : "added", await(admin().security().addAcls(rules, mode(dryRun))));
            missingUsers(this, rules).forEach(this::say);
            return ExitCode.OK;
        }
    }

    @Command(name = "remove", description = "Remove rules. It takes the arguments with which they were added.")
    static final class Remove extends Change {
        @Override
        protected ExitCode run() throws Exception {
            List<Acl> rules = rules();
            List<Acl> removed = await(admin().security().removeAcls(rules, mode(dryRun)));
            List<String> missing = rules.stream()
                    .filter(rule -> !removed.contains(rule))
                    .map(rule -> AclView.of(rule).sentence())
                    .toList();
            if (!removed.isEmpty()) {
                print(dryRun ? "would remove" : "removed", removed);
            }
            if (!missing.isEmpty()) {
                throw CommandFailure.of(
                        ErrorCode.NOT_FOUND,
                        "there is no rule " + String.join(", and no rule ", missing),
                        "list them:  " + ShellCommand.of("acl list", user));
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "list", description = "List the rules.")
    static final class ListAcls extends Subcommand {
        @Parameters(arity = "0..1", paramLabel = "USER", description = "Only the rules that apply to this user.")
        @Nullable
        String user;

        @Override
        protected ExitCode run() throws Exception {
            List<Acl> all = visibleRules(this);
            printList(
                    AclView.of(user == null ? all : AclWords.applyingTo(Acl.principalOf(user), all)),
                    AclView::table,
                    "no rules; add one:  raftlog acl add USER read topic NAME");
            return ExitCode.OK;
        }
    }

    @Command(
            name = "explain",
            description =
                    "Show whether a user may do something: the deciding rule, or the command that would allow it.",
            footer = {"", "  raftlog acl explain shop read topic payroll", "", "The exit code is 0 for either answer."})
    static final class Explain extends Subcommand {
        @Parameters(index = "0", paramLabel = "USER", description = "A user, or ANONYMOUS.")
        String user = "";

        @Parameters(
                index = "1",
                paramLabel = "OPERATION",
                converter = Operations.class,
                completionCandidates = Operations.class,
                description = "An operation, as in acl add.")
        Operation operation = Operation.READ;

        @Parameters(
                index = "2",
                paramLabel = "TYPE",
                converter = ResourceTypes.class,
                completionCandidates = ResourceTypes.class,
                description = "A type of resource, as in acl add.")
        ResourceType type = ResourceType.TOPIC;

        @Parameters(index = "3", arity = "0..1", paramLabel = "NAME", description = "The name of one resource.")
        @Nullable
        String name;

        @Option(
                names = "--host",
                paramLabel = "IP",
                description = "The address from which the user calls. Default: only rules for any address apply.")
        String host = "";

        @Option(
                names = "--with",
                paramLabel = "PRINCIPAL",
                description = "A group in the user's token, as Group:hr, or its certificate's SPIFFE id. Repeatable.")
        List<String> aliases = new ArrayList<>();

        /**
         * The command's output with {@code -o json}.
         *
         * @param rule the deciding rule; empty if there is none
         * @param hint the command that would allow the operation; empty if it is allowed
         */
        private record Explanation(
                boolean allowed, boolean superuser, Optional<AclView> rule, String hint, String mode) {}

        @Override
        protected ExitCode run() throws Exception {
            String resource = AclWords.resourceName(type, name);
            AccessDecision decision = await(admin().security().explain(user, aliases, host, operation, type, resource));
            output().print(
                            new Explanation(
                                    decision.allowed(),
                                    decision.superuser(),
                                    decision.rule().map(AclView::of),
                                    decision.hint(),
                                    decision.mode().label()),
                            view -> lines(decision));
            if (aliases.isEmpty() && !user.startsWith(Acl.GROUP_PREFIX) && hasRulesForAliases()) {
                say("rules for groups and SPIFFE ids may apply too; name those of this user:  --with Group:NAME");
            }
            return ExitCode.OK;
        }

        private boolean hasRulesForAliases() throws Exception {
            return await(admin().security().listAcls()).stream()
                    .map(Acl::principal)
                    .anyMatch(principal -> principal.startsWith(Acl.GROUP_PREFIX) || principal.contains("spiffe://"));
        }

        private List<String> lines(AccessDecision decision) {
            List<String> lines = new ArrayList<>();
            lines.add((decision.allowed() ? "allowed   " + user + " may " : "denied   " + user + " may not ")
                    + AclWords.word(operation) + " " + AclWords.word(type) + (name == null ? "" : " " + name));
            lines.add(decision.rule()
                    .map(rule -> "  by the rule:  " + AclView.of(rule).sentence())
                    .orElse(decision.superuser() ? "  " + user + " is a superuser" : "  no rule allows it"));
            decision.hint().lines().forEach(line -> lines.add("  " + line));
            if (!decision.allowed() && decision.mode() != SecurityMode.ENFORCE) {
                lines.add("  rules are not enforced yet: the mode is "
                        + decision.mode().label());
            }
            return lines;
        }
    }

    @Command(
            name = "suggest",
            description = "Print the commands that allow what users did in the mode observe without a rule.",
            footer = {"", "Read them before you run them: they also allow whatever an intruder did."})
    static final class Suggest extends Subcommand {
        /** An element of the command's output with {@code -o json}. */
        private record Suggestion(AclView acl, String command) {}

        @Override
        protected ExitCode run() throws Exception {
            SecurityStatus status = await(admin().security().status());
            List<Suggestion> suggestions = status.suggestions().stream()
                    .sorted()
                    .map(acl -> new Suggestion(
                            AclView.of(acl), ShellCommand.ofAcl("add", acl).toString()))
                    .toList();
            printList(
                    suggestions,
                    all -> all.stream().map(Suggestion::command).toList(),
                    status.mode() == SecurityMode.OBSERVE
                            ? "nothing to suggest: the rules allow all that users with a login have done"
                            : "nothing to suggest: the mode is " + status.mode().label() + ", not observe");
            missingUsers(this, status.suggestions()).forEach(this::say);
            SecurityView view = SecurityView.of(status);
            view.gaps().forEach(this::say);
            if (!view.clients().isEmpty()) {
                say(Units.plural(view.clients().size(), "client")
                        + " without TLS or a login:  raftlog security status");
            }
            return ExitCode.OK;
        }
    }

    /** Parses the constants of an enum, and lists them for the help and for completion. */
    abstract static class Constants<T extends Enum<T>> implements ITypeConverter<T>, Iterable<String> {
        private final List<T> constants;

        Constants(T[] constants) {
            this.constants = Arrays.asList(constants);
        }

        /** Also accepts Kafka's spellings, such as {@code DescribeConfigs} and {@code DESCRIBE_CONFIGS}. */
        @Override
        public T convert(String text) {
            return constants.stream()
                    .filter(each -> each.name().replace("_", "").equalsIgnoreCase(text.replaceAll("[-_]", "")))
                    .findFirst()
                    .orElseThrow(() ->
                            new TypeConversionException("\"" + text + "\" is none of " + String.join(", ", this)));
        }

        @Override
        public Iterator<String> iterator() {
            return constants.stream().map(AclWords::word).iterator();
        }
    }

    static final class Operations extends Constants<Operation> {
        Operations() {
            super(Operation.values());
        }
    }

    static final class ResourceTypes extends Constants<ResourceType> {
        ResourceTypes() {
            super(ResourceType.values());
        }
    }
}
