package io.raftlog.tools.cli.backup;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Topic;
import io.raftlog.model.Acl.Operation;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Pacer;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.backup.Backup;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.backup.Manifest;
import io.raftlog.tools.backup.Pruning;
import io.raftlog.tools.backup.StoredBackup;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.cli.command.Size;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cli.command.Topics;
import io.raftlog.tools.mirror.TopicSelection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "backup",
        description =
                "Copy topics, the offsets of groups, users, ACLs and quotas to a folder or a bucket, while the cluster is in use.",
        footer = {
            "",
            "LOCATION is a folder, or s3://BUCKET/PREFIX. A backup is of one moment after its start, and splits no transaction.",
            "Files that the previous backup already has are checked and shared, so they take no additional space.",
            "",
            "Restore the newest backup:  raftlog restore LOCATION"
        })
public final class BackupCommand extends Subcommand {
    private static final String PARTIAL = "to leave out the topics and groups that you may not describe:  --partial";

    @ArgGroup(multiplicity = "1")
    Action action = new Action();

    /** The user must give exactly one of these options. */
    static final class Action {
        @Option(names = "--to", required = true, paramLabel = "LOCATION", description = "Make a backup there.")
        @Nullable
        String to;

        @Option(
                names = "--verify",
                required = true,
                paramLabel = "LOCATION",
                description = "Read this backup, or the newest one there, and check every byte.")
        @Nullable
        String verify;

        @Option(names = "--list", required = true, paramLabel = "LOCATION", description = "List the backups there.")
        @Nullable
        String list;
    }

    @Option(
            names = "--keep",
            paramLabel = "COUNT",
            description =
                    "After the backup, delete all but the newest COUNT of this cluster with the same --topic. Default: keep all.")
    @Nullable
    Integer keep;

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

    @Mixin
    BucketOptions bucket = new BucketOptions();

    @Override
    protected ExitCode run() throws Exception {
        if (keep != null && (action.to == null || keep < 1)) {
            throw CommandFailure.usage("--keep takes a count of at least 1, and needs --to");
        }
        if (keep != null && partial) {
            throw CommandFailure.usage(
                    "--keep does not go with --partial: a backup that lacks hidden topics would displace those that have them");
        }
        if (action.to != null) {
            try (BackupStore store = bucket.open(action.to, stdio())) {
                StoredBackup backup = backUp(store);
                print("backed up", backup);
                Backup.requireNoShortfall(backup);
                if (keep != null) {
                    Pruning.prune(store, backup, keep, admin().copies(), this::say);
                }
            }
        } else if (action.verify != null) {
            try (BackupStore store = bucket.open(action.verify, stdio())) {
                verify(store.find());
            }
        } else if (action.list != null) {
            try (BackupStore store = bucket.open(action.list, stdio())) {
                printList(
                        store.list().stream().map(BackupView::of).toList(),
                        BackupCommand::table,
                        "there is no backup; make one:  "
                                + ShellCommand.of("backup").with("--to", store));
            }
        }
        return ExitCode.OK;
    }

    private void print(String outcome, StoredBackup backup) {
        output().print(BackupView.of(backup), view -> List.of(outcome + "   " + view.summary(), "  " + view.folder()));
    }

    private static List<String> table(List<BackupView> backups) {
        Table table = new Table("BACKUP", "CLUSTER", "TOPICS", "RECORDS", "SIZE");
        backups.forEach(backup -> table.row(
                backup.folder(),
                backup.clusterId(),
                backup.topics() + (backup.selected() ? " selected" : ""),
                Units.count(backup.records()),
                Units.bytes(backup.bytes())));
        return table.lines();
    }

    private void verify(StoredBackup backup) throws Exception {
        backup.manifest().doubts().forEach(this::say);
        long bytes = backup.manifest().topics().stream()
                .mapToLong(Manifest.Topic::bytes)
                .sum();
        AtomicLong read = new AtomicLong();
        try (Progress progress = Progress.of(stdio(), "verify", "bytes", bytes)) {
            Backup.verify(backup, batch -> progress.at(read.addAndGet(batch)));
        }
        print("valid", backup);
    }

    private StoredBackup backUp(BackupStore store) throws Exception {
        Thread onInterrupt =
                new Thread(() -> say("interrupted; the next backup to " + store + " resumes from here"), "interrupted");
        try (Progress progress = Progress.of(stdio(), "backup", "bytes", -1)) {
            requirePermissions();
            for (String topic : topics) {
                Topics.find(this, topic);
            }
            Runtime.getRuntime().addShutdownHook(onInterrupt);
            try {
                return Backup.of(client(), store, Set.copyOf(topics), !withoutUsers, listener(progress));
            } finally {
                Runtime.getRuntime().removeShutdownHook(onInterrupt);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the backup to " + store, e);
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
            if (!await(admin().security().allows(AccessCheck.onCluster(Operation.ALTER)))) {
                needed.add(AccessCheck.onCluster(Operation.DESCRIBE));
                needed.add(AccessCheck.onCluster(Operation.CLUSTER_ACTION));
            }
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
        return await(admin().listTopics()).stream()
                .map(Topic::name)
                .filter(TopicSelection.ALL::includes)
                .toList();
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
