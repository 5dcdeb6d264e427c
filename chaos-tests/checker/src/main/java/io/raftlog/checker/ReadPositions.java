package io.raftlog.checker;

import io.raftlog.history.Operation;
import io.raftlog.history.Read;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The position of each process in each partition, under its current assignment. {@code assign}, {@code subscribe},
 * {@code seek} and {@code crash} reset the position, whatever their outcome. The partitions of a group move between its
 * members, so no positions are tracked for a process that has subscribed or joined.
 *
 * <p>Operations must be added in the order in which they began. Confined to one thread.
 */
final class ReadPositions {
    /** The last record that a successful poll returned for a partition, and that poll. */
    record Position(Read read, Operation poll) {}

    private static final class Reader {
        final Map<String, Position> positions = new HashMap<>();
        boolean inGroup;
    }

    private final Map<Long, Reader> readers = new HashMap<>();

    /** Handles operations that change the assignment or position; ignores others. */
    void update(Operation operation) {
        switch (operation.function()) {
            case "assign", "crash" -> reset(operation, false);
            case "subscribe", "joined", "revoked" -> reset(operation, true);
            case "seek" -> {
                Map<String, Position> positions = reader(operation).positions;
                List<String> keys = operation.keys();
                if (keys.isEmpty()) {
                    positions.clear();
                }
                keys.forEach(positions::remove);
            }
            default -> {}
        }
    }

    private void reset(Operation operation, boolean inGroup) {
        Reader reader = reader(operation);
        reader.positions.clear();
        reader.inGroup = inGroup;
    }

    /** Returns the position of the operation's process in a partition, or empty if the position is unknown. */
    Optional<Position> position(Operation operation, String key) {
        return Optional.ofNullable(reader(operation).positions.get(key));
    }

    /** The positions of the operation's process, by partition. */
    Map<String, Position> positions(Operation operation) {
        return reader(operation).positions;
    }

    /**
     * Sets the position of the poll's process in the partition {@code key}: {@code last} is the latest record that it
     * has read there. Does nothing for a member of a consumer group.
     */
    void advance(Operation poll, String key, Read last) {
        Reader reader = reader(poll);
        if (!reader.inGroup) {
            reader.positions.put(key, new Position(last, poll));
        }
    }

    /** Makes the position of the poll's process in this partition unknown. */
    void forget(Operation poll, String key) {
        reader(poll).positions.remove(key);
    }

    private Reader reader(Operation operation) {
        return readers.computeIfAbsent(operation.process(), process -> new Reader());
    }
}
