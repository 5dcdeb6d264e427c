package io.raftlog.broker.group.hosted;

import io.raftlog.metadata.GroupRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the offsets that were committed in open transactions. The group log keeps only the latest record for each key,
 * and a pending offset must not overwrite the committed one. Until its transaction ends, a pending offset is therefore
 * stored under a wrapped key (sizes in bytes):
 *
 * <pre>
 *   type 2 | producer id 8 | producer epoch 2 | key of the record
 * </pre>
 *
 * <p>Confined to the thread that appends to the log.
 */
final class PendingRecords {
    /**
     * The record type of pending records. It differs from the Kafka library's types and from {@link GroupNote#TYPE}.
     */
    private static final short TYPE = 0x7101;

    private static final int PREFIX_BYTES = Short.BYTES + Long.BYTES + Short.BYTES;

    /**
     * A pending record, with its wrapped key.
     *
     * @param value the record's value; null once a later record from outside the transaction has superseded this record
     * @param order higher for records that were written later
     */
    private record Pending(ByteBuffer wrapped, @Nullable ByteBuffer value, long order) {}

    /** The pending records by producer id, then by the key of the record. */
    private final Map<Long, Map<ByteBuffer, Pending>> open = new HashMap<>();

    /** The producers that have a pending record, by record key, so that a write need not scan all transactions. */
    private final Map<ByteBuffer, Set<Long>> producers = new HashMap<>();

    private long nextOrder;

    static boolean is(ByteBuffer key) {
        return key.remaining() >= PREFIX_BYTES && key.getShort(key.position()) == TYPE;
    }

    static long producerId(ByteBuffer wrapped) {
        return wrapped.getLong(wrapped.position() + Short.BYTES);
    }

    static short producerEpoch(ByteBuffer wrapped) {
        return wrapped.getShort(wrapped.position() + Short.BYTES + Long.BYTES);
    }

    static ByteBuffer keyOf(ByteBuffer wrapped) {
        return wrapped.slice(wrapped.position() + PREFIX_BYTES, wrapped.remaining() - PREFIX_BYTES);
    }

    private static ByteBuffer wrap(long producerId, short producerEpoch, ByteBuffer key) {
        return ByteBuffer.allocate(PREFIX_BYTES + key.remaining())
                .putShort(TYPE)
                .putLong(producerId)
                .putShort(producerEpoch)
                .put(key.duplicate())
                .flip()
                .asReadOnlyBuffer();
    }

    /** Registers a transactional record. Returns the wrapped record that the log keeps until the transaction ends. */
    GroupRecord begin(long producerId, short producerEpoch, GroupRecord record) {
        GroupRecord wrapped = new GroupRecord(wrap(producerId, producerEpoch, record.key()), record.value());
        restore(wrapped);
        return wrapped;
    }

    /** Registers a pending record that already has its wrapped key, such as one loaded from the group log. */
    void restore(GroupRecord wrapped) {
        open.computeIfAbsent(producerId(wrapped.key()), none -> new LinkedHashMap<>())
                .put(keyOf(wrapped.key()), new Pending(wrapped.key(), wrapped.value(), nextOrder++));
        producers
                .computeIfAbsent(keyOf(wrapped.key()), none -> new HashSet<>(2))
                .add(producerId(wrapped.key()));
    }

    /**
     * Registers a non-transactional record. It supersedes the pending records of its key.
     *
     * @return the extra records to append, so that the next coordinator also sees the pending records as superseded. If
     *     {@code later} has a value, none are needed, because its higher offset establishes the order. If {@code later}
     *     is a tombstone, the pending records must be deleted explicitly, because the log does not keep tombstones
     */
    List<GroupRecord> replace(GroupRecord later) {
        List<GroupRecord> removed = new ArrayList<>();
        for (Map<ByteBuffer, Pending> records : transactionsWith(later.key())) {
            if (later.value() != null) {
                records.computeIfPresent(
                        later.key(), (same, pending) -> new Pending(pending.wrapped(), null, pending.order()));
            } else if (records.containsKey(later.key())) {
                removed.add(new GroupRecord(records.remove(later.key()).wrapped(), null));
            }
        }
        if (later.value() == null) {
            producers.remove(later.key());
        }
        return removed;
    }

    private List<Map<ByteBuffer, Pending>> transactionsWith(ByteBuffer key) {
        return producers.getOrDefault(key, Set.of()).stream().map(open::get).toList();
    }

    /**
     * Returns the records that end a producer's transaction. If it has no pending records, the list holds a placeholder
     * tombstone, because the coordinator runtime waits for an append to be committed and so needs something to append.
     */
    List<GroupRecord> end(long producerId, short producerEpoch, boolean committed) {
        List<GroupRecord> ended = new ArrayList<>();
        Map<ByteBuffer, Pending> records = open.remove(producerId);
        if (records != null) {
            records.forEach((key, pending) -> {
                producers.computeIfPresent(key, (same, ids) -> ids.remove(producerId) && ids.isEmpty() ? null : ids);
                if (committed && pending.value() != null) {
                    ended.addAll(commit(key, pending));
                }
                ended.add(new GroupRecord(pending.wrapped(), null));
            });
        }
        if (ended.isEmpty()) {
            ended.add(new GroupRecord(wrap(producerId, producerEpoch, ByteBuffer.allocate(0)), null));
        }
        return ended;
    }

    /**
     * Moves a record of a committed transaction from the wrapped key, under which it was pending, to its real key. As
     * in Kafka, the last write wins, regardless of the order in which transactions end. The next coordinator derives
     * the order of writes from the order in the log, so newer pending records for the same key are appended again after
     * the moved record.
     */
    private List<GroupRecord> commit(ByteBuffer key, Pending pending) {
        List<GroupRecord> later = transactionsWith(key).stream()
                .flatMap(records -> Stream.ofNullable(records.get(key)))
                .filter(other -> other.order() > pending.order())
                .sorted(Comparator.comparingLong(Pending::order))
                .map(other -> new GroupRecord(other.wrapped(), other.value()))
                .toList();
        GroupRecord moved = new GroupRecord(key, pending.value());
        replace(moved);
        later.forEach(this::restore);
        return Stream.concat(Stream.of(moved), later.stream()).toList();
    }
}
