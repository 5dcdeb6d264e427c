package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.model.TopicPartition;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Observes all deliveries and committed offsets of a group, and collects violations.
 *
 * <p>Thread-safe.
 */
final class GroupWitness {
    /** A member's position in one partition, which lasts from assignment to revocation. */
    static final class Ownership {
        private long next = -1;
    }

    private final Map<TopicPartition, BitSet> delivered = new HashMap<>();
    private final Map<TopicPartition, Long> committed = new HashMap<>();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private long deliveries;
    private long distinct;

    /**
     * Checks a record that a member received. Between assignment and revocation no offset may be skipped, and a member
     * may start at an offset only if all earlier records were delivered.
     */
    synchronized void delivered(Ownership ownership, String member, ConsumerRecord<?, ?> record) {
        BitSet seen = delivered.computeIfAbsent(record.topicPartition(), first -> new BitSet());
        int offset = (int) record.offset();
        if (ownership.next >= 0 && offset != ownership.next) {
            violations.add(member + " got " + record + " after " + (ownership.next - 1));
        }
        if (ownership.next < 0 && seen.nextClearBit(0) < offset) {
            violations.add(member + " began at " + record + ", but no member got " + seen.nextClearBit(0));
        }
        ownership.next = offset + 1L;
        deliveries++;
        if (!seen.get(offset)) {
            seen.set(offset);
            distinct++;
        }
    }

    /** Checks a committed offset. It must not decrease, and all records below it must have been delivered. */
    synchronized void committed(TopicPartition partition, long offset) {
        long before = committed.getOrDefault(partition, 0L);
        if (offset < before) {
            violations.add(partition + " went back from " + before + " to " + offset);
        }
        BitSet seen = delivered.computeIfAbsent(partition, first -> new BitSet());
        if (seen.nextClearBit(0) < offset) {
            violations.add(partition + " is committed to " + offset + ", but no member got " + seen.nextClearBit(0));
        }
        committed.put(partition, offset);
    }

    synchronized long distinct() {
        return distinct;
    }

    synchronized String summary() {
        return distinct + " records, " + deliveries + " deliveries";
    }

    void violation(String what) {
        violations.add(what);
    }

    void verify() {
        assertThat(violations).isEmpty();
    }
}
