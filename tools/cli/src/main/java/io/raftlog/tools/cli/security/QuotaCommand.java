package io.raftlog.tools.cli.security;

import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Size;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "quota",
        description = "Limit how many bytes users and clients may produce and consume.",
        subcommands = {QuotaCommand.SetQuota.class, QuotaCommand.Remove.class, QuotaCommand.ListQuotas.class})
public final class QuotaCommand {
    /** A command that changes one quota. */
    abstract static class Change extends ChangingSubcommand {
        @Parameters(arity = "0..1", paramLabel = "USER", description = "A user, or '*' for each user without a quota.")
        @Nullable
        String user;

        @Option(
                names = "--client-id",
                paramLabel = "ID",
                description = "Only the clients with this id, or '*' for each id without a quota.")
        @Nullable
        String clientId;

        @Option(names = "--dry-run", description = "Only show what would change.")
        boolean dryRun;

        /** The command's output with {@code -o json}. */
        record Changed(boolean applied, QuotaView quota) {}

        final QuotaEntity entity() {
            if (user == null && clientId == null) {
                throw CommandFailure.usage(
                        "name a user, a client id, or both", "for example:  raftlog quota set shop --produce 10MB");
            }
            return new QuotaEntity(name(user), name(clientId));
        }

        private static @Nullable String name(@Nullable String typed) {
            if (QuotaEntity.DEFAULT.equals(typed)) {
                throw CommandFailure.usage("a name is empty", "write '*' for each user or client id");
            }
            return QuotaView.EACH.equals(typed) ? QuotaEntity.DEFAULT : typed;
        }
    }

    @Command(
            name = "set",
            description = "Set a quota. It holds on each node, for both protocols together.",
            footer = {
                "",
                "  raftlog quota set shop --produce 10MB --consume 20MB",
                "",
                "A client that exceeds its quota is slowed down, and gets no error. The most specific quota applies."
            })
    static final class SetQuota extends Change {
        @Option(names = "--produce", paramLabel = "SIZE", description = "Bytes per second, such as 10MB.")
        @Nullable
        Size produce;

        @Option(names = "--consume", paramLabel = "SIZE", description = "Bytes per second, such as 20MB.")
        @Nullable
        Size consume;

        @Override
        protected ExitCode run() throws Exception {
            QuotaEntity entity = entity();
            OptionalLong produceRate = rate(produce);
            OptionalLong consumeRate = rate(consume);
            if (produceRate.isEmpty() && consumeRate.isEmpty()) {
                throw CommandFailure.usage("give --produce, --consume or both");
            }
            await(admin().security().alterQuota(entity, produceRate, consumeRate, mode(dryRun)));
            QuotaView set = QuotaView.of(new Quota(entity, produceRate.orElse(0), consumeRate.orElse(0)));
            output().print(
                            new Changed(!dryRun, set),
                            view -> List.of((dryRun ? "would limit " : "limited ")
                                    + set.subject()
                                    + (produce == null ? "" : " · produce " + QuotaView.rate(set.produce()))
                                    + (consume == null ? "" : " · consume " + QuotaView.rate(set.consume()))));
            return ExitCode.OK;
        }

        private static OptionalLong rate(@Nullable Size size) {
            if (size != null && size.bytes() == 0) {
                throw CommandFailure.usage("a quota cannot be 0", "to lift a limit:  raftlog quota remove USER");
            }
            return size == null ? OptionalLong.empty() : OptionalLong.of(size.bytes());
        }
    }

    @Command(name = "remove", description = "Remove a quota.")
    static final class Remove extends Change {
        @Override
        protected ExitCode run() throws Exception {
            QuotaEntity entity = entity();
            QuotaView quota = await(admin().security().listQuotas()).stream()
                    .filter(each -> each.entity().equals(entity))
                    .map(QuotaView::of)
                    .findFirst()
                    .orElseThrow(() -> CommandFailure.of(
                            ErrorCode.NOT_FOUND,
                            "there is no quota for "
                                    + QuotaView.of(new Quota(entity, 0, 0)).subject(),
                            "list them:  raftlog quota list"));
            await(admin().security().setQuota(new Quota(entity, 0, 0), mode(dryRun)));
            output().print(
                            new Changed(!dryRun, quota),
                            view -> List.of(
                                    (dryRun ? "would remove" : "removed") + " the quota for " + quota.subject()));
            return ExitCode.OK;
        }
    }

    @Command(name = "list", description = "List the quotas.")
    static final class ListQuotas extends Subcommand {
        @Override
        protected ExitCode run() throws Exception {
            printList(
                    QuotaView.of(await(admin().security().listQuotas())),
                    QuotaView::table,
                    "no quotas; set one:  raftlog quota set USER --produce 10MB");
            return ExitCode.OK;
        }
    }
}
