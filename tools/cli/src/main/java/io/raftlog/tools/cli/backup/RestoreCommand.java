package io.raftlog.tools.cli.backup;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.backup.BackupStore;
import io.raftlog.tools.backup.Manifest;
import io.raftlog.tools.backup.Restore;
import io.raftlog.tools.backup.Restore.Planned;
import io.raftlog.tools.backup.StoredBackup;
import io.raftlog.tools.backup.TieredHistory;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import io.raftlog.tools.cli.command.Progress;
import io.raftlog.tools.mirror.AccessCopy;
import io.raftlog.tools.mirror.Mirror;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        description = "Restore a backup to a new cluster. Shows what would be restored; --apply does it.",
        footer = {
            "",
            "Records keep their offsets and timestamps, and groups resume at their committed offsets. Start applications",
            "only after the restore. Records older than their topic's retention.ms are deleted again soon."
        })
public final class RestoreCommand extends ChangingSubcommand {
    /**
     * The command's output with {@code -o json}.
     *
     * @param applied whether the backup was restored, rather than only planned
     * @param access each user, ACL and quota that is restored
     * @param grants their digest, for {@code --grants}
     * @param groupConfigs the settings that are restored, by group id
     */
    record RestoreView(
            boolean applied,
            BackupView backup,
            List<Topic> topics,
            List<String> access,
            Optional<String> grants,
            Map<String, Map<String, String>> groupConfigs) {
        /**
         * A topic of the restore.
         *
         * @param expiredBytes the size of the records that retention will delete
         */
        record Topic(String name, int partitions, int replicas, long records, long bytes, long expiredBytes) {
            static Topic of(Planned planned) {
                return new Topic(
                        planned.name(),
                        planned.topic().partitions().size(),
                        planned.replicas(),
                        planned.topic().records(),
                        planned.topic().bytes(),
                        planned.expiredBytes());
            }
        }

        List<String> lines(String next) {
            List<String> lines = new ArrayList<>();
            lines.add((applied ? "restored   " : "plan (nothing changed yet)   ") + backup.summary());
            lines.add("  " + backup.folder());
            Table table = new Table("TOPIC", "PARTITIONS", "REPLICAS", "RECORDS", "SIZE", "EXPIRED");
            topics.forEach(topic -> table.row(
                    topic.name(),
                    topic.partitions(),
                    topic.replicas(),
                    Units.count(topic.records()),
                    Units.bytes(topic.bytes()),
                    topic.expiredBytes() == 0 ? null : Units.bytes(topic.expiredBytes())));
            lines.addAll(table.lines());
            lines.addAll(access);
            new TreeMap<>(groupConfigs)
                    .forEach((group, configs) ->
                            lines.add(Names.escaped("settings of group " + group + ": " + new TreeMap<>(configs))));
            if (topics.stream().anyMatch(topic -> topic.expiredBytes() > 0)) {
                lines.add("expired records are deleted soon after. To keep them, restore with -c retention.ms=-1");
            }
            if (!applied) {
                lines.add("apply:  " + next);
            }
            return lines;
        }
    }

    @Parameters(
            paramLabel = "LOCATION",
            description =
                    "A backup, or a folder or s3://BUCKET/PREFIX with backups, of which the newest is used. With --tiered, the remote.url of a cluster.")
    String location = "";

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC,..",
            split = ",",
            description = "Only these topics and their committed offsets. Default: all.")
    List<String> topics = List.of();

    @Option(
            names = {"-r", "--replicas"},
            paramLabel = "COUNT",
            description = "Replication factor. Default: the original one, limited by the number of nodes.")
    int replicas;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "Override a configuration of all restored topics. May be repeated.")
    Map<String, String> configs = Map.of();

    @Option(
            names = "--rename",
            paramLabel = "OLD=NEW",
            description = "Restore a topic and its committed offsets under another name. May be repeated.")
    Map<String, String> renames = Map.of();

    @Option(
            names = "--skip-invalid-batches",
            description = "Skip and report batches with invalid records. Their offsets stay unused.")
    boolean skipInvalidBatches;

    @Option(
            names = "--continue",
            description = "Resume an interrupted or partly refused restore. The topics may already exist.")
    boolean resume;

    @Option(names = "--without-users", description = "Leave out users, ACLs and quotas, as --topic does.")
    boolean withoutUsers;

    @Option(
            names = "--keep-certificates",
            description =
                    "Restored users accept the certificates that they had at the backup, even those revoked since.")
    boolean keepCertificates;

    @Option(
            names = "--grants",
            paramLabel = "DIGEST",
            description = "Fail unless the users, ACLs and quotas are those of the plan that has printed this digest."
                    + " Required if the cluster has other topics.")
    @Nullable
    String grants;

    @Option(
            names = "--tiered",
            description =
                    "Restore what tiered topics have uploaded, after their deletion or the loss of their cluster.")
    boolean tiered;

    @Option(
            names = "--topic-id",
            paramLabel = "ID",
            description = "With --tiered, chooses among topics that have had the same name. May be repeated.")
    Set<UUID> topicIds = Set.of();

    @Option(
            names = "--generation",
            paramLabel = "NUMBER",
            description = "With --tiered, ignores what was uploaded after more than NUMBER runs of cluster recover.")
    int generation = Integer.MAX_VALUE;

    @Option(
            names = "--history",
            paramLabel = "ID",
            description =
                    "With --tiered, chooses among the histories of a partition, which the plan lists. May be repeated. For all partitions: longest or latest.")
    Set<String> histories = Set.of();

    @Option(names = "--apply", description = "Restore the backup.")
    boolean apply;

    @Mixin
    BucketOptions bucket = new BucketOptions();

    @Override
    protected ExitCode run() throws Exception {
        if (tiered) {
            restoreTiered();
        } else if (!topicIds.isEmpty() || generation != Integer.MAX_VALUE || !histories.isEmpty()) {
            throw CommandFailure.usage("--topic-id, --generation and --history need --tiered");
        } else {
            try (BackupStore store = bucket.open(location, stdio())) {
                StoredBackup backup = store.find();
                if (resume && !backup.location().equals(location)) {
                    // A schedule may have added a newer backup since the interruption.
                    backup = Restore.findInterrupted(client(), store).orElse(backup);
                }
                backup.manifest().doubts().forEach(this::say);
                backup.manifest().shortfalls().forEach(reason -> say("this backup may lack records: " + reason));
                if (!backup.location().equals(location)) {
                    store.otherHistoriesOf(backup)
                            .forEach(other ->
                                    say("an earlier backup has another history, as before a rollback or beside a clone."
                                            + " To restore that one, name it:  " + other));
                }
                if (apply) {
                    store.pin(backup, this::say);
                }
                restore(store.toString(), backup);
            }
        }
        return ExitCode.OK;
    }

    private void restoreTiered() throws Exception {
        try (var history = new TieredHistory(bucket.openStore(location, stdio()))) {
            StoredBackup backup = history.load(
                    new TieredHistory.Selection(Set.copyOf(topics), topicIds, generation, histories), this::say);
            say("the bucket lacks the records that were not uploaded yet, topics that are not tiered, groups and users."
                    + " Each partition ends where its uploads did, so a transaction may be restored in part");
            if (apply) {
                history.claim(this::say);
            }
            restore(location, backup);
        }
    }

    private void restore(String store, StoredBackup backup) throws Exception {
        Restore restore = new Restore(
                client(),
                backup,
                new Restore.Options(
                        Set.copyOf(topics),
                        replicas,
                        configs,
                        resume,
                        renames,
                        skipInvalidBatches,
                        !withoutUsers,
                        keepCertificates));
        List<Planned> planned = restore.plan(this::say);
        Manifest manifest = backup.manifest();
        if (topics.isEmpty()
                && (manifest.topics().isEmpty() || !manifest.selection().isEmpty())) {
            say("this backup " + (manifest.topics().isEmpty() ? "has no topics" : "is of selected topics only")
                    + "; see the others:  " + ShellCommand.of("backup").with("--list", store));
        }
        // The promotion needs it, after all records are copied.
        require(planned.stream()
                .map(topic -> AccessCheck.onTopic(Operation.ALTER_CONFIGS, topic.name()))
                .toList());
        Optional<String> digest = restore.access().map(AccessCopy::digest);
        if (digest.isPresent()) {
            requirePlanned(
                    digest.get(),
                    restore.hasOtherTopics() || !visibility(ResourceType.TOPIC).showsAll(ResourceType.TOPIC));
        }
        if (apply) {
            apply(restore, planned);
        } else {
            restore.restoreAccess(ChangeMode.DRY_RUN).forEach(this::say);
        }
        RestoreView view = new RestoreView(
                apply,
                BackupView.of(restore.backup(), restore.access()),
                planned.stream().map(RestoreView.Topic::of).toList(),
                restore.access().map(AccessCopy::lines).orElse(List.of()),
                digest,
                restore.backup().manifest().groupConfigs());
        ShellCommand next = digest.isPresent() && grants == null ? command().with("--grants", digest.get()) : command();
        output().print(view, it -> it.lines(next.with("--apply").toString()));
        restore.requireNoRefusals();
    }

    /** Whoever can write the backup may have changed it since the plan, and a schedule may have added a newer one. */
    private void requirePlanned(String digest, boolean hasOtherTopics) {
        if (grants == null ? apply && hasOtherTopics : !grants.equals(digest)) {
            throw CommandFailure.of(
                    ErrorCode.CHECK_FAILED,
                    "nothing is restored, because the backup's users, ACLs and quotas "
                            + (grants == null
                                    ? "would apply to this cluster's other topics too"
                                    : "differ from those of that plan"),
                    "leave out --apply and --grants, read the plan, and run the command that it prints",
                    "or leave them out:  --without-users");
        }
    }

    private void apply(Restore restore, List<Planned> planned) throws Exception {
        Thread onInterrupt = new Thread(
                () -> say("interrupted; resume with:  "
                        + (resume ? command() : command().with("--continue"))),
                "interrupted");
        long bytes = planned.stream().mapToLong(each -> each.topic().bytes()).sum();
        AtomicLong written = new AtomicLong();
        Runtime.getRuntime().addShutdownHook(onInterrupt);
        try (Progress progress = Progress.of(stdio(), "restore", "bytes", bytes)) {
            restore.apply(new Mirror.Listener() {
                @Override
                public void warn(String line) {
                    say(line);
                }

                @Override
                public void onCopied(long appended) {
                    progress.at(written.addAndGet(appended));
                }
            });
        } finally {
            Runtime.getRuntime().removeShutdownHook(onInterrupt);
        }
    }
}
