package io.raftlog.fuzz;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Replaces the placeholders in a message with values that a fuzzer cannot guess, such as a topic's id or the producer
 * id of an earlier response. This makes an input reproducible on any node. A value is as long as its placeholder, which
 * keeps all lengths in the message valid.
 *
 * <p>Confined to one thread.
 */
final class Variables {
    static final String TOPIC_ID = "ID-OF-THE-TOPIC.";
    static final String METADATA_GROUP = "METADATA-GROUP..";
    static final String PARTITION_GROUP = "PARTITION-GROUP.";
    /**
     * The placeholder for a string that is unique to each input. Names of groups and transactions contain it, so inputs
     * do not depend on each other.
     */
    static final String UNIQUE = "-UNIQUE-";
    /**
     * The placeholder for a group member's id. A classic member with the client id {@code c} gets an id of this length.
     */
    static final String MEMBER = "MEMBER" + ".".repeat(32);

    /**
     * The three high bytes of a number's placeholder. The low byte encodes the {@link Symbol}, and a small delta to add
     * to its value.
     */
    private static final int MARK = 0x5a5a5a00;

    private static final int OFFSETS = 8;
    private static final int MIN_OFFSET = -3;
    private static final int VARINT_BYTES = 5;
    private static final int VARINT_BITS = 7;
    private static final int VARINT_CONTINUES = 0x80;

    /** A number of at most 31 bits, in a big-endian field or a varint. Its value is 0 until it is known. */
    enum Symbol {
        PRODUCER_ID(0),
        PRODUCER_EPOCH(1),
        MEMBER_EPOCH(2),
        SESSION_ID(3),
        OFFSET(4),
        TERM(5),
        LAST_TERM(6),
        LAST_INDEX(7),
        /** Increases with each message. */
        COUNTER(8);

        /** The corpus contains this id, so it must not change. */
        private final int id;

        Symbol(int id) {
            this.id = id;
        }

        /**
         * Returns the placeholder. If a delta between -3 and 4 is added to it, the resolved value changes by that
         * delta.
         */
        int placeholder() {
            return MARK + id * OFFSETS - MIN_OFFSET;
        }
    }

    private final Map<String, String> texts = new HashMap<>();
    private final long[] numbers = new long[Symbol.values().length];

    void set(String placeholder, byte[] value) {
        if (value.length == placeholder.length()) {
            texts.put(placeholder, Inputs.text(value));
        }
    }

    void set(Symbol symbol, long value) {
        if (value >= 0) {
            numbers[symbol.id] = value;
        }
    }

    /** Remembers a field of a response, if later requests need it. */
    void learn(String field, Object value) {
        if (value instanceof Number number) {
            switch (field) {
                case "producer_id" -> set(Symbol.PRODUCER_ID, number.longValue());
                case "producer_epoch" -> set(Symbol.PRODUCER_EPOCH, number.longValue());
                case "member_epoch", "generation_id" -> set(Symbol.MEMBER_EPOCH, number.longValue());
                case "session_id" -> set(Symbol.SESSION_ID, number.longValue());
                case "base_offset" -> set(Symbol.OFFSET, number.longValue());
                default -> {}
            }
        } else if (field.equals("member_id") && value instanceof String id) {
            set(MEMBER, Inputs.bytes(id));
        }
    }

    /** Returns a copy of the message with its placeholders replaced and its batch checksums repaired. */
    byte[] resolve(byte[] message) {
        numbers[Symbol.COUNTER.id]++;
        String text = Inputs.text(message);
        for (Map.Entry<String, String> variable : texts.entrySet()) {
            text = text.replace(variable.getKey(), variable.getValue());
        }
        ByteBuffer bytes = ByteBuffer.wrap(Inputs.bytes(text));
        int varintMark = varint(MARK).getInt(1);
        for (int at = 0; at + Integer.BYTES <= message.length; at++) {
            int word = bytes.getInt(at);
            if (word >= MARK && word < MARK + numbers.length * OFFSETS) {
                bytes.putInt(at, value(word - MARK));
            } else if (word == varintMark
                    && at > 0
                    && (bytes.get(at - 1) & Byte.MAX_VALUE) < numbers.length * OFFSETS) {
                bytes.put(
                        at - 1,
                        varint(value(bytes.get(at - 1) & Byte.MAX_VALUE)).array());
            }
        }
        return Checksums.ofBatches(bytes.array());
    }

    private int value(int code) {
        return (int) Math.max(0, numbers[code / OFFSETS] + code % OFFSETS + MIN_OFFSET);
    }

    /** Encodes the value as a fixed-length varint. Protobuf allows such padding. */
    private static ByteBuffer varint(int value) {
        ByteBuffer bytes = ByteBuffer.allocate(VARINT_BYTES);
        for (int i = 0; i < VARINT_BYTES; i++) {
            bytes.put((byte) (value >>> (VARINT_BITS * i) | (i < VARINT_BYTES - 1 ? VARINT_CONTINUES : 0)));
        }
        return bytes;
    }
}
