package io.raftlog.tools.cli.backup;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.tools.admin.Pacer;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.backup.Backup;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.cli.command.Size;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.command.Topics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "backup",
        description =
                "Copy topics, the offsets of groups, users, ACLs and quotas to files, while the cluster is in use.",
        footer = {
            "",
            "A backup is of one moment after its start, and splits no transaction. Each backup is a self-contained folder",
            "in DIR, so old backups can be deleted with rm -r. Files that the previous backup already has are hard-linked,",
            "so they are not read again and take no additional space.",
            "",
            "Restore the newest backup:  raftlog restore DIR"
        })
public final class BackupCommand extends Subcommand {
    private static final String PARTIAL = "to leave out the topics and groups that you may not describe:  --partial";

    @ArgGroup(multiplicity = "1")
    Action action = new Action();

    /** The user must give exactly one of these two options. */
    static final class Action {
        @Option(names = "--to", required = true, paramLabel = "DIR", description = "Make a backup in this folder.")
        @Nullable
        Path to;

        @Option(
                names = "--verify",
                required = true,
                paramLabel = "DIR",
                description = "Read the newest backup in this folder, and check every byte.")
        @Nullable
        Path verify;
    }

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC,..",
            split = ",",
            description = "Only these topics and their committed offsets. Default: all.")
    List<String> topics = List.of();

    @Option(names = "--without-users", description = "Leave out users, ACLs and quotas, as --topic does.")
    boolean withoutUsers;

    @Option(
            names = "--partial",
            description =
                    "Leave out the topics and groups that you may not describe. Default: fail if there could be any.")
    boolean partial;

    @Option(
            names = "--max-rate",
            paramLabel = "SIZE",
            description = "Maximum read rate per second, such as 50MB. Default: no limit.")
    @Nullable
    Size rate;

    @Override
    protected ExitCode run() throws Exception {
        if (action.verify != null) {
            Backup.Result checked = Backup.verify(stdio().directory().resolve(action.verify));
            output().print(
                            BackupView.of(checked.folder(), checked.manifest()),
                            view -> List.of("valid   " + view.summary(), "  " + view.folder()));
        } else if (action.to != null) {
            Backup.Result done = backUp(stdio().directory().resolve(action.to));
            output().print(
                            BackupView.of(done.folder(), done.manifest()),
                            view -> List.of("backed up   " + view.summary(), "  " + view.folder()));
        }
        return ExitCode.OK;
    }

    private Backup.Result backUp(Path folder) throws Exception {
        Thread onInterrupt = new Thread(
                () -> say("interrupted; the next backup to " + folder + " resumes from here"), "interrupted");
        try (Progress progress = Progress.of(stdio(), "backup", "bytes", -1)) {
            requirePermissions();
            for (String topic : topics) {
                Topics.find(this, topic);
            }
            Runtime.getRuntime().addShutdownHook(onInterrupt);
            try {
                return Backup.of(client(), folder, Set.copyOf(topics), !withoutUsers, listener(progress));
            } finally {
                Runtime.getRuntime().removeShutdownHook(onInterrupt);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the backup to " + folder, e);
        }
    }

    /** Lists leave out what the user may not describe, so a backup that lacks it would look complete. */
    private void requirePermissions() throws Exception {
        List<AccessCheck> needed = new ArrayList<>();
        List<String> without = new ArrayList<>();
        for (String topic : partial && topics.isEmpty() ? visibleTopics() : topics) {
            needed.add(AccessCheck.onTopic(Operation.READ, topic));
            needed.add(AccessCheck.onTopic(Operation.DESCRIBE_CONFIGS, topic));
        }
        if (!partial) {
            if (topics.isEmpty()) {
                needed.add(AccessCheck.onAllTopics(Operation.READ));
                needed.add(AccessCheck.onAllTopics(Operation.DESCRIBE_CONFIGS));
            }
            needed.add(AccessCheck.onAllGroups(Operation.DESCRIBE));
            needed.add(AccessCheck.onAllGroups(Operation.DESCRIBE_CONFIGS));
            without.add(PARTIAL);
        }
        if (topics.isEmpty() && !withoutUsers) {
            needed.add(AccessCheck.onCluster(Operation.ALTER));
            needed.add(AccessCheck.onCluster(Operation.DESCRIBE_CONFIGS));
            without.add("to leave out users, ACLs and quotas:  --without-users");
        }
        require(needed, without.toArray(String[]::new));
        if (!partial && topics.isEmpty()) {
            // Read includes Describe, but a rule that denies Describe still hides a topic.
            require(List.of(AccessCheck.onAllTopics(Operation.DESCRIBE)), PARTIAL);
        }
    }

    private List<String> visibleTopics() throws Exception {
        return await(admin().listTopics()).stream().map(Topic::name).toList();
    }

    private Backup.Listener listener(Progress progress) {
        Pacer pacer = rate == null ? Pacer.unlimited() : Pacer.ofRate((double) rate.bytes(), System.nanoTime());
        AtomicLong read = new AtomicLong();
        return new Backup.Listener() {
            @Override
            public void onRead(int bytes) {
                long all = read.addAndGet(bytes);
                progress.at(all);
                pacer.awaitTurn(all);
            }

            @Override
            public void warn(String line) {
                say(line);
            }
        };
    }
}
