package io.raftlog.history;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Additional details of an event, by name: the field {@code x}.
 *
 * <pre>
 *   pid, epoch, seq  the producer's id, epoch and sequence number
 *   prog             the operation's position in the producer's program, counted over all its processes
 *   node             the node that responded
 *   err, why         the name of the error, and its message
 *   g, gen           the consumer group, and its generation
 *   rewind           true if this commit may move the offset back
 *   memberEpoch      in a commit: the member's own generation, if members change generations separately
 *   rebalance        the partitions that were assigned or revoked during the poll
 *   idempotent       false if the producer is not idempotent
 *   retries          the number of retries by the client
 *   commit           in a txn: the offsets committed with the transaction, as {key:offset}
 *   from             in a txn: the input of each send, as [key,offset]
 *   id               the topic id
 *   majority         in a nemesis event: whether a majority of nodes is healthy from now on
 *   k, tombstone     in a send to a compacted partition: the record key, and whether the record deletes it
 *   conn             in a send that is one request and is never retried: the number of its connection
 *   untimed          true if the availability check must ignore this send
 *   epochs           in a final scan: the first offset of each leader epoch, as {key:[offset,…]}
 *   reset            in a commit: the member's auto.offset.reset, earliest or latest
 *   retention        in a begin: false if only a trim deletes records
 * </pre>
 *
 * <p>Immutable.
 */
public final class Details {
    public static final Details NONE = new Details(Map.of());

    /** Alternating names and values. An array is more compact than a map, and a history has millions of events. */
    private final @Nullable Object[] fields;

    Details(Map<String, @Nullable Object> byName) {
        fields = new @Nullable Object[2 * byName.size()];
        int index = 0;
        for (Map.Entry<String, @Nullable Object> field : byName.entrySet()) {
            fields[index++] = field.getKey();
            fields[index++] = field.getValue();
        }
    }

    public static Details of(String name, Object json) {
        return NONE.with(name, json);
    }

    /**
     * Returns a copy with one more detail. The value {@code json} may consist of maps, lists, strings, numbers and
     * booleans.
     */
    public Details with(String name, Object json) {
        Map<String, @Nullable Object> more = fields();
        more.put(name, PlainJson.copy(json));
        return new Details(more);
    }

    public boolean isEmpty() {
        return fields.length == 0;
    }

    public boolean has(String name) {
        return index(name) >= 0;
    }

    /** Returns the detail with this name as text, or empty if it is neither a string nor a number. */
    public Optional<String> text(String name) {
        Object field = field(name);
        return field instanceof String || field instanceof Number ? Optional.of(field.toString()) : Optional.empty();
    }

    public OptionalLong number(String name) {
        return field(name) instanceof Long number ? OptionalLong.of(number) : OptionalLong.empty();
    }

    public Optional<Boolean> flag(String name) {
        return field(name) instanceof Boolean flag ? Optional.of(flag) : Optional.empty();
    }

    /** The elements of the list with this name; empty if there is no such list. */
    public List<?> list(String name) {
        return field(name) instanceof List<?> list ? list : List.of();
    }

    /** The fields of the object with this name; empty if there is no such object. */
    public Map<?, ?> object(String name) {
        return field(name) instanceof Map<?, ?> map ? map : Map.of();
    }

    private @Nullable Object field(String name) {
        int index = index(name);
        return index < 0 ? null : fields[index + 1];
    }

    private int index(String name) {
        for (int index = 0; index < fields.length; index += 2) {
            if (name.equals(fields[index])) {
                return index;
            }
        }
        return -1;
    }

    /** Returns the details by name, in a new mutable map. */
    Map<String, @Nullable Object> fields() {
        var byName = new LinkedHashMap<String, @Nullable Object>();
        for (int index = 0; index < fields.length; index += 2) {
            byName.put((String) Objects.requireNonNull(fields[index]), fields[index + 1]);
        }
        return byName;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Details details && details.fields().equals(fields());
    }

    @Override
    public int hashCode() {
        return fields().hashCode();
    }

    @Override
    public String toString() {
        return fields().toString();
    }
}
