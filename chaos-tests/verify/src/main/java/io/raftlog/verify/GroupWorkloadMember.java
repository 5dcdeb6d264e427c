package io.raftlog.verify;

import io.raftlog.client.RebalanceListener;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * One group member, from joining to leaving. It commits the records that it has received, and fetches committed
 * offsets. The history uses two processes for the member, one for polls and one for all other operations. Two are
 * needed because rebalance callbacks run during a poll, and a process can run only one operation at a time.
 *
 * <p>Confined to one thread.
 */
final class GroupWorkloadMember implements RebalanceListener, AutoCloseable {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    private final String group;
    private final WorkloadJournal journal;
    private final long pollProcess;
    private final long memberProcess;
    private final RecordReader reader;
    /** The next offset to commit, for each owned partition that has delivered records since the last commit. */
    private final Map<TopicPartition, Long> uncommitted = new HashMap<>();

    private final Set<TopicPartition> owned = new HashSet<>();
    private final Set<String> rebalanced = new TreeSet<>();

    GroupWorkloadMember(ClientLibrary clients, WorkloadPlan plan, WorkloadJournal journal) {
        this.group = plan.group();
        this.journal = journal;
        this.pollProcess = journal.newProcess();
        this.memberProcess = journal.newProcess();
        this.reader = clients.member(group, plan.topic(), this);
    }

    /** Polls once. Returns false if the outcome is unknown, in which case this member must not be used again. */
    boolean poll() {
        rebalanced.clear();
        journal.recorder().invoke(pollProcess, "poll", WorkloadJournal.polling(), group());
        try {
            List<ReadRecord> records = reader.poll(POLL_TIMEOUT);
            for (ReadRecord record : records) {
                uncommitted.put(record.topicPartition(), record.offset() + 1);
            }
            Details details = rebalanced.isEmpty() ? group() : group().with("rebalance", List.copyOf(rebalanced));
            journal.recorder().ok(pollProcess, "poll", WorkloadJournal.polled(records), details);
            journal.counters().succeeded(records.size());
            return true;
        } catch (RaftlogException e) {
            return !journal.failed(pollProcess, "poll", WorkloadJournal.polling(), group(), e);
        }
    }

    /**
     * Commits each partition in a separate request. If a request for several partitions were rejected because of one
     * partition, the outcome for the remaining partitions would be unknown.
     */
    boolean commit() {
        for (TopicPartition partition : List.copyOf(uncommitted.keySet())) {
            Map<TopicPartition, Long> next = Map.of(partition, uncommitted.remove(partition));
            EventPayload request = WorkloadJournal.offsets(next);
            Details details = committing(group, journal.generation(reader.epoch()));
            if (!journal.call(memberProcess, "commit", request, details, () -> {
                reader.commit(next);
                journal.counters().progressed("offset commits");
                return request;
            })) {
                return false;
            }
        }
        return true;
    }

    Set<TopicPartition> owned() {
        return Set.copyOf(owned);
    }

    boolean fetchCommitted() {
        EventPayload request = WorkloadJournal.unknownOffsets(owned);
        return owned.isEmpty()
                || journal.call(
                        memberProcess,
                        "committed",
                        request,
                        group(),
                        () -> WorkloadJournal.offsets(reader.committed(owned)));
    }

    @Override
    public void assigned(Set<TopicPartition> partitions) {
        owned.addAll(partitions);
        record("joined", owned);
        markRebalanced(partitions);
    }

    @Override
    public void revoked(Set<TopicPartition> partitions) {
        release(partitions);
    }

    @Override
    public void lost(Set<TopicPartition> partitions) {
        release(partitions);
    }

    private void release(Set<TopicPartition> partitions) {
        // Record the revocation first, because another member may own the partitions from now on.
        record("revoked", partitions);
        owned.removeAll(partitions);
        uncommitted.keySet().removeAll(partitions);
        markRebalanced(partitions);
    }

    private void markRebalanced(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> rebalanced.add(TopicScan.key(partition)));
    }

    private void record(String function, Collection<TopicPartition> partitions) {
        EventPayload payload = EventPayload.keys(
                partitions.stream().map(TopicScan::key).sorted().toList());
        Details details = inGeneration(group, journal.generation(reader.epoch()));
        journal.recorder().invoke(memberProcess, function, payload, details);
        journal.recorder().ok(memberProcess, function, payload, details);
    }

    private Details group() {
        return Details.of("g", group);
    }

    /**
     * Returns the event details for a commit. Members change their epochs independently, so the epoch is recorded as
     * {@code memberEpoch}, not as the group-wide generation {@code gen}. The checker then compares the commit only with
     * assignments of the same partition.
     *
     * @param epoch the member's generation; 0 if it is unknown because the member is about to rejoin
     */
    static Details committing(String group, long epoch) {
        Details details = Details.of("g", group);
        return epoch == 0 ? details : details.with("memberEpoch", epoch);
    }

    static Details inGeneration(String group, long epoch) {
        return Details.of("g", group).with("gen", epoch);
    }

    @Override
    public void close() {
        reader.close();
    }
}
