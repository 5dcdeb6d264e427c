package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.PatternSyntaxException;
import io.raftlog.protocol.Names;
import io.raftlog.tier.Slow;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class PatternsTest {
    private static final List<String> TOKENS = List.of(
            "a b . ^ ( ( (?: (?P<n> (?i) ) ) ) | * + ? {9} {0} {2,7} {0,8} {5,} {03} { } [ [^ ] - [:alpha:] [: :] \\ \\Q \\E \\pL \\p{Lu} \\x{41} \\x41 \\d"
                    .split(" ", -1));

    @Slow("compiles thousands of patterns")
    @Test
    void theEstimateIsNeverBelowTheCompiledSize() {
        var random = new Random(1);
        int valid = 0;
        for (int i = 0; i < 60_000; i++) {
            String pattern = random.ints(random.nextInt(1, 10), 0, TOKENS.size())
                    .mapToObj(TOKENS::get)
                    .collect(Collectors.joining("", random.nextBoolean() ? "" : "(ab{7})", ""));
            try {
                assertThat((long) Patterns.compile(pattern).programSize())
                        .as(pattern)
                        .isLessThanOrEqualTo(Patterns.programSize(pattern));
                valid++;
            } catch (PatternSyntaxException invalid) {
                // Most random patterns are invalid.
            }
        }
        assertThat(valid).isGreaterThan(5_000);
    }

    static Stream<String> expensivePatterns() {
        return Stream.of(
                "((a{1000}){1000}){1000}",
                "(a{1000})(?i){1000}",
                "(a{1000})\\Q\\E{1000}",
                "[]](a{1000}){1000}[]]",
                "[!-[:alpha:](a{1000}){1000}]",
                "\\Q[\\E(a{1000}){1000}]",
                "(?i)\u1c80",
                "(?mi:[\\x{1c00}-\\x{1cff}])",
                "(".repeat(1_000) + ")".repeat(1_000),
                "a".repeat(Patterns.MAX_LENGTH + 1));
    }

    @ParameterizedTest
    @MethodSource("expensivePatterns")
    void anExpensivePatternIsRefusedWithoutCompilingIt(String pattern) {
        assertThatThrownBy(() -> Patterns.check(pattern)).isInstanceOf(PatternSyntaxException.class);
    }

    /** Scanning the rest of the text again for each unclosed bracket and brace would take minutes. */
    @Test
    @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void unclosedBracketsAndBracesAreScannedOnce() {
        String pattern = "[".repeat(1_300) + "\\p{".repeat(900);

        for (int i = 0; i < 100; i++) {
            Patterns.check(pattern);
        }
        assertThatThrownBy(() -> Patterns.compile(pattern)).isInstanceOf(PatternSyntaxException.class);
    }

    @Test
    void ordinaryPatternsAndTheDeepestAllowedOnesMatch() {
        String uuid = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
        String names =
                IntStream.range(0, 150).mapToObj(i -> "orders\\.region-" + i).collect(Collectors.joining("|"));

        assertThat(Patterns.compile(uuid).matches(new UUID(1, 2).toString())).isTrue();
        assertThat(Patterns.compile(names).matches("orders.region-7")).isTrue();
        assertThat(Patterns.compile("(?i)" + Names.RULE).matches("Orders")).isTrue();
        assertThat(Patterns.compile("(?:a?){200}b{0,1000}").matches("ab")).isTrue();
        assertThat(Patterns.compile("a?".repeat(2_000)).matches("aa")).isTrue();
    }
}
