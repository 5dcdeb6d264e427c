package io.raftlog.tools.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.backup.Witnesses.Witness;
import io.raftlog.tools.mirror.AccessCopy;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The table of contents of a backup, which is stored as JSON. Its first field is the CRC-32C of all bytes after that field. Earlier versions
 * ignore it, and so still read this format.
 *
 * <p>Immutable.
 *
 * @param format the format version of the manifest and the record files, currently {@value #FORMAT}
 * @param begun the start time; every record acknowledged before it is in the backup
 * @param groupConfigs the settings of groups, by group id; absent from old backups
 * @param access users, ACLs and quotas; absent from old backups, and from those of selected topics
 * @param selection the topics that the backup was asked for; empty if it was asked for all
 * @param coverage absent from old backups, which have no checksum either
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
        Set<String> selection,

        Optional<Coverage> coverage) {
    static final int FORMAT = 1;

    private static final Pattern HEADER = Pattern.compile("\\{\n  \"checksum\": \"([0-9a-f]{8})\",");
    private static final int HEADER_BYTES = headerOf(0).length();

    /** A manifest with any other field must have a checksum. So no damage to the header makes it pass for an old one. */
    private static final Set<String> FIELDS_BEFORE_CHECKSUMS =
            Set.of("format", "clusterId", "begun", "topics", "groups", "groupConfigs", "access", "selection");

    public Manifest {
        topics = List.copyOf(topics);
        groups = List.copyOf(groups);
        groupConfigs = Map.copyOf(groupConfigs);
        selection = Set.copyOf(selection);
        // The owner of the selected topics could have edited the file.
        access = selection.isEmpty() ? access : Optional.empty();
    }

    /**
     * What a backup has found out about itself.
     *
     * @param shortfalls why it may lack records that were readable at its moment
     * @param otherHistories the names of earlier backups with records that the cluster no longer had, or had other ones for
     * @param incarnations see {@link io.raftlog.client.admin.Copies#incarnations}. Backups that have one in common are of one history
     */
    public record Coverage(List<String> shortfalls, Set<String> otherHistories, Set<Long> incarnations) {
        static final Coverage FULL = new Coverage(List.of(), Set.of(), Set.of());

        public Coverage {
            shortfalls = List.copyOf(shortfalls);
            otherHistories = Set.copyOf(otherHistories);
            incarnations = Set.copyOf(incarnations);
        }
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

        Optional<Partition> partition(int number) {
            return number < partitions.size() ? Optional.of(partitions.get(number)) : Optional.empty();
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
     * @param witnesses by which a later backup recognizes this log; absent from old backups
     */
    public record Partition(
            int partition,
            long first,
            long end,
            List<RecordFile> files,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<OpenTransaction> openTransactions,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<Witness> witnesses) {
        public Partition {
            files = List.copyOf(files);
            openTransactions = List.copyOf(openTransactions);
            witnesses = List.copyOf(witnesses);
        }

        /** A partition without open transactions, whose files no later backup shares. */
        static Partition of(int partition, long first, long end, List<RecordFile> files) {
            return new Partition(partition, first, end, files, List.of(), List.of());
        }

        /** The files that end after an offset. */
        List<RecordFile> filesFrom(long offset) {
            return files.stream().filter(file -> file.end() > offset).toList();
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
                names,
                coverage);
    }

    Optional<Topic> topic(UUID id) {
        return topics.stream().filter(topic -> topic.id().equals(id)).findAny();
    }

    /** False if raftlog 0.10.0 or earlier has written it. */
    public boolean hasChecksum() {
        return coverage.isPresent();
    }

    /** See {@link Coverage#shortfalls}. */
    public List<String> shortfalls() {
        return coverage.map(Coverage::shortfalls).orElse(List.of());
    }

    Set<Long> incarnations() {
        return coverage.map(Coverage::incarnations).orElse(Set.of());
    }

    /** What the operator should know before relying on a manifest without a checksum; empty if it has one. */
    public List<String> doubts() {
        if (hasChecksum()) {
            return List.of();
        }
        List<String> doubts = new ArrayList<>();
        doubts.add("this backup is of raftlog 0.10.0 or earlier, so its manifest has no checksum:"
                + " damage to offsets, settings or users may go unnoticed");
        for (Topic topic : topics) {
            for (Partition each : topic.partitions()) {
                long first =
                        each.files().isEmpty() ? 0 : each.files().getFirst().first();
                // A single offset is a transaction's marker.
                if (!topic.compacted() && first > each.first() + 1) {
                    doubts.add(topic.name() + "/" + each.partition() + " has no records at the offsets " + each.first()
                            + " to " + (first - 1) + ". Unless they were aborted, an older backup may have them");
                }
            }
        }
        return List.copyOf(doubts);
    }

    /** Whether this backup was asked for all topics of another {@link #selection}. */
    boolean covers(Set<String> other) {
        return selection.isEmpty() || (!other.isEmpty() && selection.containsAll(other));
    }

    byte[] toBytes() {
        String body = Json.indented(this).substring("{".length()) + "\n";
        return (headerOf(checksumOf(body.getBytes(StandardCharsets.UTF_8), 0)) + body).getBytes(StandardCharsets.UTF_8);
    }

    private static String headerOf(int checksum) {
        return "{\n  \"checksum\": \"" + HexFormat.of().toHexDigits(checksum) + "\",";
    }

    private static int checksumOf(byte[] bytes, int from) {
        var crc = new CRC32C();
        crc.update(bytes, from, bytes.length - from);
        return (int) crc.getValue();
    }

    private static boolean isIntactOrOld(byte[] json) {
        Matcher header =
                HEADER.matcher(new String(json, 0, Math.min(json.length, HEADER_BYTES), StandardCharsets.ISO_8859_1));
        return header.matches()
                ? HexFormat.fromHexDigits(header.group(1)) == checksumOf(json, HEADER_BYTES)
                : FIELDS_BEFORE_CHECKSUMS.containsAll(Json.read(json).propertyNames());
    }

    /** Throws a {@link CommandFailure} that names the file if it is damaged or has another format. */
    static Manifest parse(byte[] json, String file) {
        Manifest manifest;
        try {
            if (!isIntactOrOld(json)) {
                throw new IllegalArgumentException("does not match its checksum");
            }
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
