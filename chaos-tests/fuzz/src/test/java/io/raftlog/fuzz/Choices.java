package io.raftlog.fuzz;

import io.raftlog.fault.hostile.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads the fuzzer's bytes as the decisions of a generator, one byte per decision. Zero selects the usual (valid)
 * value, which is also used once the bytes run out. A mutation of one byte changes one field of a message, and the
 * message stays well-formed.
 *
 * <p>Confined to one thread.
 */
final class Choices {
    /** A choice byte at or above this threshold means that the next bytes are taken literally as the value. */
    private static final int LITERAL = 0xf0;
    /** The choice byte that makes a list or a string long. It works once per message, because nested sizes multiply. */
    static final int LONG = 0xef;
    /** A choice byte below this threshold selects a string that is valid for the field, if the field has any. */
    private static final int UNRELATED = 0xb0;
    /** A choice byte at or above this threshold corrupts the encoded message. */
    private static final int CORRUPT = 0xc0;

    static final int LONG_LIST = 1_000;

    private static final long[] NUMBERS = {
        -1, 0, 1, 2, 3, -2, -1, 0, 1, 2, 4, 5, 8, 16, 32, -3, -4, -5, -6, 127, 128, 255, 256, 1_000, 32_767, 32_768,
        65_536
    };
    private static final List<String> TEXTS = List.of(
            "",
            "0",
            "1",
            "-1",
            "*",
            ".",
            "..",
            "../x",
            "/",
            "a.b",
            "a_b",
            "a b",
            "a,b",
            "a:b",
            "a\nb",
            "\0",
            "\u00e9",
            "\ud83d\ude00",
            "%s{}$1\\",
            "__consumer_offsets",
            "x".repeat(249),
            "x".repeat(250));

    private static final List<String> OPERATORS =
            List.of("*", "+?", "|b", "{2}", "{0,50}", "{1000}", "{1000,}", "{2,1}");
    private static final int MAX_NESTING = 8;

    /** A decision whose alternatives have different fields. Each alternative therefore gets its own seed input. */
    record Variant(int position, int alternatives) {}

    private final byte[] bytes;
    private final List<Variant> variants = new ArrayList<>();
    private int position;
    private boolean hasLong;

    Choices(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Returns the number of bytes that the generator has asked for. */
    int position() {
        return position;
    }

    List<Variant> variants() {
        return variants;
    }

    /** Returns the next byte, unsigned. */
    int next() {
        return position++ < bytes.length ? Byte.toUnsignedInt(bytes[position - 1]) : 0;
    }

    /** Picks an alternative by the next byte. Zero picks the first, which must be the usual value. */
    <T> T pick(List<T> alternatives) {
        return alternatives.get(next() % alternatives.size());
    }

    /** Like {@link #pick}, but also records the decision as a {@link Variant}. */
    <T> T variant(List<T> alternatives) {
        variants.add(new Variant(position, alternatives.size()));
        return pick(alternatives);
    }

    boolean flag(boolean usual) {
        return usual != (next() != 0);
    }

    /** Returns the length of a list. */
    int count(int usual) {
        int choice = next();
        return choice == 0 ? usual : isLong(choice) ? LONG_LIST : (usual + choice) % 4;
    }

    /** Returns the usual number, a value near it, a small or literal value, or a limit of the signed type. */
    long number(long usual, int bits) {
        int choice = next();
        long max = Long.MAX_VALUE >> (Long.SIZE - bits);
        if (choice == 0) {
            return usual;
        } else if (choice >= LITERAL) {
            long literal = 0;
            for (int i = 0; i <= choice % (bits / Byte.SIZE); i++) {
                literal = literal << Byte.SIZE | next();
            }
            return literal;
        }
        long[] relative = {
            usual + 1,
            usual - 1,
            usual + 2,
            usual - 2,
            max,
            -max - 1,
            max - 1,
            -max,
            max / 2,
            max >> (bits / 2),
            1L << (bits / 2)
        };
        return choice % 2 == 1 ? relative[choice / 2 % relative.length] : NUMBERS[choice / 2 % NUMBERS.length];
    }

    /** @param related other values that the field can have in a valid message */
    String text(String usual, List<String> related) {
        int choice = next();
        if (choice == 0) {
            return usual;
        } else if (choice >= LITERAL) {
            return Inputs.text(take(choice - LITERAL));
        } else if (isLong(choice)) {
            return "x".repeat(Short.MAX_VALUE);
        }
        List<String> texts = choice < UNRELATED && !related.isEmpty() ? related : TEXTS;
        return texts.get(choice % texts.size());
    }

    /** Returns a regular expression whose operators are nested. */
    String pattern(String usual) {
        String pattern =
                text(usual, List.of(".*", "a", "[a-z]", "\\pL", "(?i)o", "\\Qa", "^$", "(", "[", "\\x{10ffff}"));
        int nesting = next();
        int depth = nesting / OPERATORS.size() % MAX_NESTING;
        String operator = OPERATORS.get(nesting % OPERATORS.size());
        String nested = "(".repeat(depth) + pattern + (")" + operator).repeat(depth);
        // Kafka's encoder refuses a longer string.
        return nested.length() <= Short.MAX_VALUE ? nested : pattern;
    }

    /** Returns the bytes of a field, or a variation of them. */
    byte[] bytes(byte[] usual) {
        int choice = next();
        return choice == 0
                ? usual
                : choice % 8 == 1 ? new byte[usual.length] : choice % 8 == 2 ? new byte[0] : edit(usual);
    }

    /** Rarely corrupts an encoded message, so that its parser is fuzzed too. */
    byte[] maybeCorrupt(byte[] message) {
        return next() < CORRUPT ? message : edit(message);
    }

    /** Overwrites, inserts or removes bytes. */
    private byte[] edit(byte[] original) {
        int edit = next();
        int at = (next() | next() << Byte.SIZE) % (original.length + 1);
        byte[] patch =
                Arrays.copyOf(Bytes.int32(Integer.reverseBytes((int) number(1, Integer.SIZE))), 1 + edit / 4 % 4);
        int resume = switch (edit % 4) {
            case 0, 1 -> Math.min(at + patch.length, original.length);
            case 2 -> at;
            default -> original.length;
        };
        return Bytes.concat(Arrays.copyOf(original, at), patch, Arrays.copyOfRange(original, resume, original.length));
    }

    byte[] take(int length) {
        byte[] taken = new byte[length];
        for (int i = 0; i < length; i++) {
            taken[i] = (byte) next();
        }
        return taken;
    }

    private boolean isLong(int choice) {
        boolean first = choice == LONG && !hasLong;
        hasLong |= first;
        return first;
    }
}
