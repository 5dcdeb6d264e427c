package io.raftlog.tools.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.mirror.AccessCopy;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The table of contents of a backup, which is stored as JSON.
 *
 * <p>Immutable.
 *
 * @param format the format version of the manifest and the record files, currently {@value #FORMAT}
 * @param begun the start time; every record acknowledged before it is in the backup
 * @param groupConfigs the settings of groups, by group id; absent from old backups
 * @param access users, ACLs and quotas; absent from old backups, and from those of selected topics
 * @param selection the topics that the backup was asked for; empty if it was asked for all
 */
public record Manifest(
        int format,
        String clusterId,
        Instant begun,
        List<Topic> topics,
        List<Group> groups,
        @JsonSetter(nulls = Nulls.AS_EMPTY) Map<String, Map<String, String>> groupConfigs,
        Optional<AccessCopy> access,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        Set<String> selection) {
    static final int FORMAT = 1;

    /** Smaller files are copied again, because frequent backups would otherwise accumulate many small files. */
    private static final long MIN_REUSED_BYTES = 16 << 20;

    public Manifest {
        topics = List.copyOf(topics);
        groups = List.copyOf(groups);
        groupConfigs = Map.copyOf(groupConfigs);
        selection = Set.copyOf(selection);
    }

    /**
     * A topic in the backup.
     *
     * @param compacted whether compaction may have removed records from the topic
     * @param configs the values set for this topic
     * @param partitions the partitions, ordered by number
     */
    public record Topic(
            String name,
            UUID id,
            int replicas,
            boolean compacted,
            Map<String, String> configs,
            List<Partition> partitions) {
        public Topic {
            configs = Map.copyOf(configs);
            partitions = List.copyOf(partitions);
        }

        Topic with(List<Partition> others) {
            return new Topic(name, id, replicas, compacted, configs, others);
        }

        public long records() {
            return files().mapToLong(RecordFile::records).sum()
                    - partitions.stream()
                            .flatMap(partition -> partition.openTransactions().stream())
                            .mapToLong(OpenTransaction::records)
                            .sum();
        }

        public long bytes() {
            return files().mapToLong(RecordFile::bytes).sum();
        }

        public Stream<RecordFile> files() {
            return partitions.stream().flatMap(partition -> partition.files().stream());
        }
    }

    /**
     * A partition in the backup.
     *
     * @param first the log start offset
     * @param end the offset after the last record
     * @param files the record files, in the order of their offsets
     * @param openTransactions the transactions that were open at the backup's moment; absent from old backups
     */
    public record Partition(
            int partition,
            long first,
            long end,
            List<RecordFile> files,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<OpenTransaction> openTransactions) {
        public Partition {
            files = List.copyOf(files);
            openTransactions = List.copyOf(openTransactions);
        }

        /** Whether a batch of the files was committed only after the backup's moment. */
        boolean isUncommitted(RecordBatch batch) {
            return openTransactions.stream().anyMatch(transaction -> transaction.includes(batch));
        }
    }

    /**
     * A transaction that a restore leaves out. The files have its records, if it was committed later, so that the next backup
     * can share them.
     *
     * @param records the number of its records in the files
     */
    public record OpenTransaction(long producerId, long firstOffset, long records) {
        boolean includes(RecordBatch batch) {
            return batch.isTransactional() && batch.producerId() == producerId && batch.baseOffset() >= firstOffset;
        }
    }

    /**
     * The committed offsets of a consumer group, or the oldest unfinished records of a queue.
     *
     * @param queue absent from old backups
     */
    public record Group(
            String id,
            List<GroupOffset> offsets,
            @JsonSetter(nulls = Nulls.AS_EMPTY) boolean queue) {
        public Group {
            offsets = List.copyOf(offsets);
        }
    }

    /**
     * A committed offset of a consumer group.
     *
     * @param metadata the metadata that was committed with the offset
     * @param jobs of a queue: which records are finished, delayed and dead, in Base64; absent from old backups
     */
    public record GroupOffset(String topic, int partition, long offset, String metadata, Optional<String> jobs) {}

    /**
     * Returns a manifest that is restricted to the given topics. It keeps their committed offsets, and the settings of
     * the groups that own those offsets. It has no users, ACLs or quotas.
     */
    Manifest only(Set<String> names) {
        List<Group> selectedGroups = groups.stream()
                .map(group -> new Group(
                        group.id(),
                        group.offsets().stream()
                                .filter(offset -> names.contains(offset.topic()))
                                .toList(),
                        group.queue()))
                .filter(group -> !group.offsets().isEmpty())
                .toList();
        Map<String, Map<String, String>> configs = new HashMap<>(groupConfigs);
        configs.keySet().retainAll(selectedGroups.stream().map(Group::id).collect(Collectors.toSet()));
        return new Manifest(
                format,
                clusterId,
                begun,
                topics.stream().filter(topic -> names.contains(topic.name())).toList(),
                selectedGroups,
                configs,
                Optional.empty(),
                names);
    }

    /** Returns the oldest files of a partition that a later backup may take over, so that their records need not be copied again. */
    List<RecordFile> reusableFiles(Topic topic, int partition, long logStartOffset) {
        return topics.stream()
                // Files of compacted topics are not reused. A key may have been deleted since this backup, and its
                // tombstone compacted away. The old file would then resurrect the key.
                .filter(known -> known.id().equals(topic.id()) && !known.compacted() && !topic.compacted())
                .flatMap(known -> known.partitions().stream())
                .filter(known -> known.partition() == partition)
                .flatMap(known -> known.files().stream())
                .dropWhile(file -> file.end() <= logStartOffset)
                .takeWhile(file -> file.bytes() >= MIN_REUSED_BYTES)
                .toList();
    }

    /** Whether this backup was asked for all topics of another {@link #selection}. */
    boolean covers(Set<String> other) {
        return selection.isEmpty() || (!other.isEmpty() && selection.containsAll(other));
    }

    String json() {
        return Json.indented(this) + "\n";
    }

    /** Throws a {@link CommandFailure} that names the file if it is damaged or has another format. */
    static Manifest parse(byte[] json, String file) {
        Manifest manifest;
        try {
            manifest = Json.read(json, Manifest.class);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.failed(
                    file + " is damaged: it " + e.getMessage(),
                    "use another backup, and delete this file to give this one up");
        }
        if (manifest.format() != FORMAT) {
            throw CommandFailure.failed(
                    file + " has format " + manifest.format() + ", this version reads " + FORMAT,
                    "use the version of raftlog that wrote it, or a later one");
        }
        return manifest;
    }
}
