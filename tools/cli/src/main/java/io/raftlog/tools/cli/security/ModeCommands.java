package io.raftlog.tools.cli.security;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ModeChange;
import io.raftlog.client.admin.SecurityStatus;
import io.raftlog.model.SecurityMode;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.security.AclView;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Subcommand;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The subcommands of {@code raftlog security} that take a running cluster from open to enforce. */
final class ModeCommands {
    private ModeCommands() {}

    @Command(
            name = "status",
            description = "Show the security mode, the clients without TLS or a login, and what no rule allows.",
            footer = {"", "Each node reports what it has seen since it started."})
    static final class Status extends Subcommand {
        @Override
        protected ExitCode run() throws Exception {
            SecurityStatus status = await(admin().security().status());
            output().print(SecurityView.of(status), view -> {
                List<String> lines = new ArrayList<>();
                lines.add(view.mode() + "   " + SecurityView.meaning(status.mode()));
                lines.addAll(view.nodeLines());
                if (status.mode() == SecurityMode.ENFORCE) {
                    lines.addAll(view.gaps());
                } else {
                    lines.addAll(view.findings(Instant.now()));
                    lines.add("next:  " + view.next());
                }
                return lines;
            });
            return ExitCode.OK;
        }
    }

    /** What was made in the mode open, and so could be anybody's. */
    private record Unconfirmed(List<String> users, List<AclView> acls, List<QuotaView> quotas) {
        static Unconfirmed of(ModeChange plan) {
            ModeChange.Unconfirmed made = plan.unconfirmed();
            return new Unconfirmed(made.users(), AclView.of(made.acls()), QuotaView.of(made.quotas()));
        }

        List<String> lines() {
            List<String> lines = new ArrayList<>();
            if (!users.isEmpty()) {
                lines.add("users: " + String.join(", ", users));
            }
            lines.addAll(SecurityView.indented(AclView.table(acls)));
            lines.addAll(SecurityView.indented(QuotaView.table(quotas)));
            if (!lines.isEmpty()) {
                lines.add(0, "anybody could have made these while the cluster was open:");
            }
            return lines;
        }
    }

    /** A command that changes the mode. */
    abstract static class Change extends ChangingSubcommand {
        final ModeChange plan(SecurityMode target) throws Exception {
            return await(admin().security().setMode(target, 0, ChangeMode.DRY_RUN));
        }

        final void apply(SecurityMode target, ModeChange plan) throws Exception {
            if (!plan.unconfirmed().isEmpty()) {
                Unconfirmed.of(plan).lines().forEach(this::say);
                confirm("These users, rules and quotas are kept.", target.label());
            }
            await(admin().security().setMode(target, plan.unconfirmed().revision(), ChangeMode.APPLY));
        }

        static String headline(boolean applied, SecurityMode from, SecurityMode to) {
            return from == to
                    ? "the mode is " + to.label() + " already"
                    : (applied ? "changed   " : "plan (nothing changed yet)   ") + from.label() + " -> " + to.label()
                            + ": " + SecurityView.meaning(to);
        }
    }

    @Command(
            name = "observe",
            description = "Require TLS between nodes, and record what enforce would deny. No client is cut off.",
            footer = {"", "Every node must be running and have keys. This is also the way back from enforce."})
    static final class Observe extends Change {
        @Option(names = "--dry-run", description = "Only check whether the mode can be changed.")
        boolean dryRun;

        /** The command's output with {@code -o json}. */
        private record Observing(boolean applied, String previousMode, Unconfirmed unconfirmed) {}

        @Override
        protected ExitCode run() throws Exception {
            ModeChange plan = plan(SecurityMode.OBSERVE);
            if (!dryRun) {
                if (plan.previousMode() == SecurityMode.ENFORCE) {
                    confirm("Everybody who reaches a port can then read, write and delete all records.", "observe");
                }
                apply(SecurityMode.OBSERVE, plan);
            }
            output().print(new Observing(!dryRun, plan.previousMode().label(), Unconfirmed.of(plan)), view -> {
                List<String> lines = new ArrayList<>();
                lines.add(headline(view.applied(), plan.previousMode(), SecurityMode.OBSERVE));
                lines.addAll(dryRun ? view.unconfirmed().lines() : List.of("next:  raftlog security status"));
                return lines;
            });
            return ExitCode.OK;
        }
    }

    @Command(
            name = "enforce",
            description = "Require TLS, a login and permissions. Shows whom that would cut off; --apply does it.")
    static final class Enforce extends Change {
        @Option(names = "--apply", description = "Change the mode.")
        boolean apply;

        /** The command's output with {@code -o json}. */
        private record Enforcing(boolean applied, Unconfirmed unconfirmed, SecurityView before) {}

        @Override
        protected ExitCode run() throws Exception {
            ModeChange plan = plan(SecurityMode.ENFORCE);
            SecurityView before = SecurityView.of(await(admin().security().status()));
            if (apply) {
                apply(SecurityMode.ENFORCE, plan);
            }
            output().print(
                            new Enforcing(apply, Unconfirmed.of(plan), before),
                            view -> lines(view, plan.previousMode()));
            return ExitCode.OK;
        }

        private static List<String> lines(Enforcing view, SecurityMode previous) {
            List<String> lines = new ArrayList<>(List.of(headline(view.applied(), previous, SecurityMode.ENFORCE)));
            if (previous == SecurityMode.ENFORCE) {
                return lines;
            }
            List<String> findings = view.before().findings(Instant.now());
            lines.addAll(findings.isEmpty() ? List.of("no client that the nodes have seen is cut off") : findings);
            if (view.applied()) {
                lines.add("go back:  raftlog security observe");
            } else {
                lines.addAll(view.unconfirmed().lines());
                lines.add("apply:  raftlog security enforce --apply");
            }
            return lines;
        }
    }
}
