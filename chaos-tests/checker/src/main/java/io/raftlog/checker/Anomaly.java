package io.raftlog.checker;

import java.util.Optional;

/**
 * The anomalies that a history can contain. Root causes come first in this enum: an anomaly often causes those
 * below it.
 */
public enum Anomaly {
    FUTURE_READ("future-read", "read before it was sent: the recorder or its clock is broken"),
    SERVER_ASSERT("server-assert", "a node's log reports a broken invariant or an unexplained error"),
    ZOMBIE_REPLICA("zombie-replica", "a node reports itself healthy while one of its replicas is stalled"),
    PHANTOM("phantom", "read, but never sent, or its payload is damaged"),
    ABORTED_READ("aborted-read", "read, although its send provably failed"),
    PRECOMMITTED_READ("precommitted-read", "a transaction read what it had sent itself"),
    INCONSISTENT_OFFSETS("inconsistent-offsets", "an offset with two different values"),
    DUPLICATE("duplicate", "one value at several offsets"),
    ACK_OFFSET_MISMATCH("ack-offset-mismatch", "read at a different offset than was acknowledged"),
    LOST_ACKED("lost-acked", "acknowledged before the final scan, and not in it"),
    VANISHED_READ("vanished-read", "read before the final scan, and not in it"),
    LOST_WRITE("lost-write", "written and never read, although later records were"),
    EARLY_DELETION("early-deletion", "the log start is beyond every trim, in a topic without retention"),
    LOST_KEY("lost-key", "compaction removed the last value of a key"),
    RESURRECTED_KEY("resurrected-key", "compaction removed a tombstone, and left a value that it deletes"),
    OFFSET_GAP("offset-gap", "offsets without a record"),
    TORN_TXN("torn-txn", "only some sends of a transaction are visible"),
    EOS_DUP("eos-dup", "an input with more than one output"),
    EOS_LOSS("eos-loss", "an input that was committed, without an output"),
    G1C("G1c", "transactions that read from each other in a cycle"),
    G1C_PROCESS("G1c-process", "a cycle of transactions that includes process order"),
    G1C_REALTIME("G1c-realtime", "a cycle of transactions that includes real-time order"),
    REALTIME_INVERSION("realtime-inversion", "a send begun later got a lower offset"),
    STALE_END_OFFSET("stale-end-offset", "an end offset misses a record that preceded the request"),
    INT_NONMONOTONIC_SEND(
            "int-nonmonotonic-send",
            "a later send of an operation got the same offset as an earlier one, or a lower one"),
    NONMONOTONIC_SEND("nonmonotonic-send", "a producer's later send got a lower offset than an earlier one"),
    OVERTAKEN_SEND("overtaken-send", "a leader rejected a request, and appended a later one of the same connection"),
    ZOMBIE_COMMIT("zombie-commit", "a commit by an old generation was accepted"),
    DUAL_OWNERSHIP("dual-ownership", "two members owned the same partition at the same time"),
    COMMIT_REGRESS("commit-regress", "a committed offset decreased"),
    PHANTOM_COMMIT("phantom-commit", "a committed offset that no commit had requested"),
    GROUP_SKIP("group-skip", "a record below the committed offset was never delivered"),
    RESUME_SKIP("resume-skip", "a resuming group skipped records that still existed"),
    QUEUE_REDELIVERY("queue-redelivery", "a record came again, or died, after its acceptance was confirmed"),
    QUEUE_MISCOUNT("queue-miscount", "two deliveries of a record with the same count, or one beyond the limit"),
    QUEUE_LOSS("queue-loss", "a drained queue has a record that no worker accepted, and that is not dead"),
    QUEUE_REPEAT("queue-repeat", "a job ran again although its run had not failed, and no fault explains it"),
    QUEUE_SUM("queue-sum", "the counts of a queue and its finished records do not add up to the written ones"),
    METADATA_NONLINEARIZABLE("metadata-nonlinearizable", "the operations on a topic are not linearizable"),
    INT_POLL_SKIP("int-poll-skip", "records skipped within a poll"),
    INT_NONMONOTONIC_POLL("int-nonmonotonic-poll", "records out of order, or twice, within a poll"),
    POLL_SKIP("poll-skip", "records skipped between two polls of a process"),
    NONMONOTONIC_POLL("nonmonotonic-poll", "a poll returned records before the consumer's position"),
    REALTIME_LAG("realtime-lag", "a poll missed records long after they were acknowledged"),
    UNAVAILABLE("unavailable", "nothing was acknowledged for longer than is allowed"),
    STUCK("stuck", "an operation never returned"),
    UNCLASSIFIED_ERROR("unclassified-error", "a client got an unexpected error");

    private final String label;
    private final String meaning;

    Anomaly(String label, String meaning) {
        this.label = label;
        this.meaning = meaning;
    }

    /** Returns the name that verdicts use for this anomaly, such as {@code lost-acked}. */
    public String label() {
        return label;
    }

    /** One sentence that explains the anomaly. */
    public String meaning() {
        return meaning;
    }

    public static Optional<Anomaly> ofLabel(String label) {
        for (Anomaly anomaly : values()) {
            if (anomaly.label.equals(label)) {
                return Optional.of(anomaly);
            }
        }
        return Optional.empty();
    }
}
