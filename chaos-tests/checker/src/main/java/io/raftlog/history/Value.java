package io.raftlog.history;

import java.math.BigDecimal;
import java.util.Objects;

/**
 * The value of a record as JSON. Equality is that of JSON values: {@code 1} equals {@code 1.0}, but not {@code "1"}.
 *
 * <p>Immutable.
 */
public sealed interface Value {
    /** The value of a record with a wrong checksum. It is not equal to any value that was sent. */
    Value UNREADABLE = new Unreadable();

    static Value of(long number) {
        return new Whole(number);
    }

    static Value of(String text) {
        return new Text(text);
    }

    /** Returns a {@link Whole} if the number is an integer that fits in a long, and otherwise a {@link Fraction}. */
    static Value of(BigDecimal number) {
        BigDecimal shortest = number.stripTrailingZeros();
        // Count the digits without expanding the number, because the input may be as large as 1e999999999.
        long wholeDigits = (long) shortest.precision() - shortest.scale();
        if (shortest.scale() <= 0 && wholeDigits <= 19) {
            BigDecimal plain = shortest.setScale(0);
            if (plain.compareTo(BigDecimal.valueOf(plain.longValue())) == 0) {
                return new Whole(plain.longValue());
            }
        }
        return new Fraction(shortest);
    }

    /** A whole number in the range of a long. */
    record Whole(long number) implements Value {
        @Override
        public int hashCode() {
            // Mix the bits, because Long.hashCode has many collisions for the values that workloads send: a sender's
            // number in the bits from 40 up, and a counter below them.
            long mixed = number * 0x9E3779B97F4A7C15L;
            return (int) (mixed >>> 32);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Whole whole && whole.number == number;
        }

        @Override
        public String toString() {
            return Long.toString(number);
        }
    }

    /** A number that does not fit in a {@link Whole}, stored without trailing zeros. */
    record Fraction(BigDecimal number) implements Value {
        public Fraction {
            Objects.requireNonNull(number);
        }

        @Override
        public String toString() {
            return number.toString();
        }
    }

    /** A string value. It is comparable, so that hash maps stay fast if many strings have the same hash code. */
    record Text(String text) implements Value, Comparable<Text> {
        public Text {
            Objects.requireNonNull(text);
        }

        @Override
        public int compareTo(Text other) {
            return text.compareTo(other.text);
        }

        @Override
        public String toString() {
            return '"' + text + '"';
        }
    }

    /** See {@link #UNREADABLE}. */
    record Unreadable() implements Value {
        @Override
        public String toString() {
            return "(unreadable)";
        }
    }
}
