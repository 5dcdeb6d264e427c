package io.raftlog.tools.search;

import io.raftlog.raft.journal.SavedLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The oracle: every record that a client has sent, and what the cluster owes for it. A committed record must be kept and served.
 * Only compaction, {@link #mayTrim}, {@link #destroyed} and {@link #mayForget} release the cluster from that.
 *
 * <p>Confined to one thread.
 */
final class Ledger {
    static final int KEYS = 4;

    enum State {
        UNKNOWN,
        /** Acknowledged, or seen by a reader. */
        COMMITTED,
        /** In a transaction whose commit was never requested. */
        UNCOMMITTED
    }

    static final class Entry {
        final int id;
        final int partition;
        final int key;
        final ByteBuffer value;
        State state = State.UNKNOWN;
        long offset = -1;
        /** The id of the first entry of its batch. */
        int batch;

        /** The producer id of its transaction; -1 outside one. */
        long transaction = -1;

        /** The leader epochs that damage has given to its copies. The CRC does not cover them. */
        private final Set<Integer> falseEpochs = new HashSet<>();

        /** The highest offset to which its partition was to be trimmed since it was sent. */
        private long trimmedTo;

        private boolean mustKeep = true;
        private boolean mustServe = true;

        private Entry(int id, int partition, int key, int valueBytes) {
            this.id = id;
            this.partition = partition;
            this.key = key;
            byte[] bytes = new byte[valueBytes];
            new Random(id).nextBytes(bytes);
            this.value = ByteBuffer.wrap(bytes).putInt(0, id);
        }

        /** @param values by offset */
        boolean isIn(Map<Long, ByteBuffer> values) {
            return value.equals(values.get(offset));
        }

        private boolean mayBeTrimmed() {
            return offset < trimmedTo;
        }

        @Override
        public String toString() {
            return History.topicOf(partition) + "@" + offset;
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private final Map<String, Integer> leaders = new HashMap<>();
    private final BiConsumer<Finding, String> findings;
    private boolean forked;
    private boolean recovered;
    private boolean foundedAgain;

    /** A hash of the command of each Raft entry that was seen, and the term of its predecessor, by group, index and term. */
    private final Map<String, Long> raftEntries = new HashMap<>();

    Ledger(BiConsumer<Finding, String> findings) {
        this.findings = findings;
    }

    static String abbreviate(List<Entry> entries) {
        return entries.size() <= 6
                ? entries.toString()
                : entries.subList(0, 6) + " and " + (entries.size() - 6) + " more";
    }

    /** Adds a record that is about to be sent. */
    Entry add(int partition, int valueBytes) {
        var entry = new Entry(entries.size(), partition, entries.size() % KEYS, valueBytes);
        entries.add(entry);
        return entry;
    }

    private Stream<Entry> committed() {
        return entries.stream().filter(entry -> entry.state == State.COMMITTED && !mayBeCompacted(entry));
    }

    private boolean mayBeCompacted(Entry entry) {
        return entry.partition == History.COMPACTED
                && entries.stream()
                        .filter(other -> other.partition == entry.partition && other.key == entry.key)
                        .filter(other -> other.state != State.UNCOMMITTED)
                        .anyMatch(other -> other.id > entry.id || other.offset < 0 || other.offset > entry.offset);
    }

    /** The records that must be kept, but have no durable copy. */
    List<Entry> withoutCopy(Copies copies) {
        return committed()
                .filter(entry -> entry.mustKeep && !entry.mayBeTrimmed())
                .filter(entry -> copies.of(entry).stream().noneMatch(Copies.Copy::durable))
                .toList();
    }

    /** Releases the cluster from the records before an offset. A rollback may bring them back, but need not. */
    void mayTrim(int partition, long beforeOffset) {
        entries.stream()
                .filter(entry -> entry.partition == partition)
                .forEach(entry -> entry.trimmedTo = Math.max(entry.trimmedTo, beforeOffset));
    }

    boolean wasTrimmed(int partition) {
        return entries.stream().anyMatch(entry -> entry.partition == partition && entry.trimmedTo > 0);
    }

    /** Releases the cluster from records that are reported as lost, so that they cause no further finding. */
    void writeOff(List<Entry> lost) {
        for (Entry entry : lost) {
            entry.mustKeep = false;
            entry.mustServe = false;
        }
    }

    /**
     * Releases the cluster from the records whose last copies a fault has destroyed, and returns them. What is left only in a
     * journal does not count, because a journal is overwritten without being read.
     */
    List<Entry> destroyed(Copies before, Copies after) {
        List<Entry> destroyed = entries.stream()
                .filter(entry -> entry.mustKeep)
                .filter(entry -> {
                    Set<Copies.Copy> left = intact(entry, before, after);
                    // The copies of a record with an unknown offset are unknown too.
                    return entry.offset < 0
                            || (!left.containsAll(before.of(entry))
                                    && left.stream().noneMatch(copy -> isUsable(copy, left)));
                })
                .toList();
        writeOff(destroyed);
        // The bucket alone continues no partition. Its records then need a restore into another topic.
        entries.stream()
                .filter(entry -> isInBucket(entry, after))
                .forEach(entry -> entry.mustServe &= !holders(entry, after).isEmpty());
        return destroyed.stream().filter(entry -> entry.offset >= 0).toList();
    }

    /** No node can tell a batch with a damaged epoch from one that a later leader has overwritten, so it is no intact copy. */
    private static Set<Copies.Copy> intact(Entry entry, Copies before, Copies after) {
        Set<Copies.Copy> left = new HashSet<>(after.of(entry));
        Set<Integer> known = before.of(entry).stream().map(Copies.Copy::epoch).collect(Collectors.toSet());
        left.stream()
                .map(Copies.Copy::epoch)
                .filter(epoch -> !known.isEmpty() && !known.contains(epoch))
                .forEach(entry.falseEpochs::add);
        left.removeIf(copy -> entry.falseEpochs.contains(copy.epoch()));
        return left;
    }

    private static boolean isInBucket(Entry entry, Copies copies) {
        return copies.of(entry).stream().anyMatch(Copies.Copy::isInBucket);
    }

    /** The nodes whose replicas have a record. If it is in the bucket, a replica with a later record has it too. */
    private Set<Integer> holders(Entry entry, Copies copies) {
        boolean isRemote = isInBucket(entry, copies);
        return entries.stream()
                .filter(other ->
                        other == entry || (isRemote && other.partition == entry.partition && other.id > entry.id))
                .flatMap(other -> copies.of(other).stream()
                        .filter(copy -> !other.falseEpochs.contains(copy.epoch()) || !isRemote))
                .filter(Copies.Copy::isInReplica)
                .map(Copies.Copy::nodeId)
                .collect(Collectors.toSet());
    }

    private static boolean isUsable(Copies.Copy copy, Set<Copies.Copy> all) {
        return !copy.isInJournal()
                && all.stream().anyMatch(other -> other.nodeId() == copy.nodeId() && other.durable());
    }

    /**
     * Allows the cluster to continue without some records, which it must still keep. Offsets and terms may then be used again. A
     * committed transaction may become an aborted one if its marker is forgotten.
     *
     * @param remembered whether a record or marker in the replicas of these nodes must still be served
     */
    void mayForget(Copies copies, Predicate<Set<Integer>> remembered) {
        forked = true;
        for (Entry entry : entries) {
            entry.mustServe &= remembered.test(holders(entry, copies))
                    && (entry.transaction < 0 || remembered.test(copies.markersOf(entry.transaction)));
        }
    }

    /**
     * Allows a replica to truncate the last acknowledged batch of a partition, if that need not be served. A follower learns of a
     * commit only with the next entry, and Raft truncates what it does not know to be committed.
     */
    void mayTruncateLastBatches() {
        Map<Integer, Integer> last = new HashMap<>();
        committed().forEach(entry -> last.merge(entry.partition, entry.batch, Math::max));
        committed()
                .filter(entry ->
                        !entry.mustServe && Integer.valueOf(entry.batch).equals(last.get(entry.partition)))
                .forEach(entry -> entry.mustKeep = false);
    }

    /**
     * Allows a recovery to choose between two histories of a partition, each with acknowledged records at the same offsets. What the
     * chosen replica lacks must still be kept.
     */
    void mayAbandonFork(Copies copies, String topic, int winner) {
        for (Entry entry : forked ? entries : List.<Entry>of()) {
            entry.mustServe &= !History.topicOf(entry.partition).equals(topic)
                    || copies.of(entry).stream().anyMatch(copy -> copy.nodeId() == winner);
        }
    }

    /** Allows a recovery to abort the transactions whose markers no replica has. */
    void mayAbortUnmarked(Copies copies) {
        for (Entry entry : entries) {
            entry.mustServe &= entry.transaction < 0
                    || !copies.markersOf(entry.transaction).isEmpty();
        }
    }

    long onlyInBucket(Copies copies) {
        return committed()
                .filter(entry ->
                        isInBucket(entry, copies) && copies.of(entry).stream().noneMatch(Copies.Copy::isInReplica))
                .count();
    }

    /** Whether the nodes may have different histories, because of {@link #mayForget}. */
    boolean isForked() {
        return forked;
    }

    /** Checks what a node has served. */
    void read(int nodeId, int partition, Fetched fetched) {
        String source = "node " + nodeId + " has served " + History.topicOf(partition);
        if (fetched.outcome() == Fetched.Outcome.DAMAGED) {
            findings.accept(Finding.WRONG_BYTES, source + "@" + fetched.nextOffset() + " in a damaged batch");
        }
        fetched.values()
                .forEach((offset, value) -> identify(source, partition, offset, value)
                        .ifPresent(entry -> {
                            entry.offset = offset;
                            entry.state = State.COMMITTED;
                        }));
        List<Entry> passed = missing(partition, fetched.values()).stream()
                .filter(entry -> entry.offset >= fetched.startOffset() && entry.offset < fetched.nextOffset())
                .toList();
        if (!forked && !passed.isEmpty()) {
            findings.accept(Finding.LOGS_DIFFER, source + " up to " + fetched.nextOffset() + " without " + passed);
        }
    }

    /** Checks the values of a restored partition, by offset. */
    void restored(int partition, Map<Long, ByteBuffer> values) {
        values.forEach((offset, value) ->
                identify("a restore has returned " + History.topicOf(partition), partition, offset, value));
    }

    /** Returns the record that a reader has got. Empty after a finding. */
    private Optional<Entry> identify(String source, int partition, long offset, ByteBuffer value) {
        int id = value.getInt(0);
        Entry entry = id >= 0 && id < entries.size() ? entries.get(id) : null;
        if (entry == null || entry.partition != partition || !entry.value.equals(value)) {
            findings.accept(Finding.WRONG_BYTES, source + "@" + offset + ", which nobody has written");
        } else if (entry.state == State.UNCOMMITTED) {
            findings.accept(Finding.ABORTED_VALUE_READ, source + "@" + offset);
        } else if (entry.offset >= 0 && entry.offset != offset) {
            findings.accept(Finding.LOGS_DIFFER, source + "@" + offset + " with the value of " + entry);
        } else {
            return Optional.of(entry);
        }
        return Optional.empty();
    }

    /** The records of a partition that are among these values, whether owed or not, unless compaction may remove them. */
    List<Entry> among(int partition, Map<Long, ByteBuffer> values) {
        return committed()
                .filter(entry -> entry.partition == partition && entry.isIn(values))
                .toList();
    }

    /** Returns a new list of the records that must be served. */
    List<Entry> owed() {
        return committed()
                .filter(entry -> entry.mustServe && !entry.mayBeTrimmed())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** The records of a partition that must be served, and are not among these. */
    List<Entry> missing(int partition, Map<Long, ByteBuffer> values) {
        return owed().stream()
                .filter(entry -> entry.partition == partition)
                .filter(entry -> !entry.isIn(values))
                .toList();
    }

    void elected(String group, long term, int nodeId) {
        Integer other = leaders.putIfAbsent(group + " in term " + term, nodeId);
        if (!forked && !foundedAgain && other != null && other != nodeId) {
            findings.accept(
                    Finding.TWO_LEADERS_IN_A_TERM,
                    "nodes " + other + " and " + nodeId + " have led " + group + " in term " + term);
        }
    }

    /** Notes that all founders may be empty. They then form a new cluster, which begins with term 1. */
    void mayBeFoundedAgain() {
        foundedAgain = true;
    }

    /** Notes a recovery, which may rebuild lost entries at other indexes. */
    void recovered() {
        recovered = true;
    }

    /** Checks log matching (Raft §5.3): an index and a term determine the command, and the term of the entry before. */
    void saved(int nodeId, String group, SavedLog log) {
        long termBefore = -1;
        for (var entry : log.entries()) {
            String position = group + " at index " + entry.getIndex() + " in term " + entry.getTerm();
            long command = entry.getStateMachineLogEntry().getLogData().hashCode();
            boolean matches = raftEntries.computeIfAbsent(position, first -> command) == command;
            if (termBefore >= 0) {
                raftEntries.putIfAbsent("before " + position, termBefore);
                matches &= Long.valueOf(termBefore).equals(raftEntries.get("before " + position));
            }
            if (!matches && !forked && !foundedAgain && !recovered) {
                findings.accept(Finding.RAFT_LOGS_DIFFER, "node " + nodeId + " has another log of " + position);
            }
            termBefore = entry.getTerm();
        }
    }
}
