package io.raftlog.verify.nodelog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the explanations against the source code of the log messages. Otherwise a renamed logger or a reworded message
 * would break an explanation, and only a long run with faults would reveal it.
 */
class ExplanationTest {
    private static final List<String> NODE_MODULES = List.of("raft-log", "partition-manager", "client-sdk/protocol");

    /** Matches the literal phrases in a regular expression, skipping escapes such as {@code \S} and file extensions. */
    private static final Pattern PHRASE = Pattern.compile("(?<![\\\\.A-Za-z])[A-Za-z][A-Za-z ]{5,}[A-Za-z]");

    @Test
    void everyLoggerIsAClass() {
        assertThat(Arrays.stream(Explanation.values()).map(Explanation::logger))
                .filteredOn(logger -> !logger.isEmpty())
                .allSatisfy(
                        logger -> assertThat(Explanation.class.getResource("/" + logger.replace('.', '/') + ".class"))
                                .as(logger)
                                .isNotNull());
    }

    @Test
    void everyPhraseOfOurOwnMessagesIsInTheSourceOfTheNode() throws IOException {
        String source = nodeSource();

        List<String> phrases = Arrays.stream(Explanation.values())
                .filter(explanation -> explanation.logger().startsWith("io.raftlog."))
                .flatMap(explanation ->
                        PHRASE.matcher(explanation.message().pattern()).results())
                .map(MatchResult::group)
                .toList();

        assertThat(phrases)
                .isNotEmpty()
                .filteredOn(phrase -> !source.contains(phrase))
                .isEmpty();
    }

    /** The lines of the main code that have a string literal, with concatenated literals joined. */
    private static String nodeSource() throws IOException {
        var source = new StringBuilder();
        for (String module : NODE_MODULES) {
            try (Stream<Path> files = Files.walk(Path.of("..", "..", module, "src", "main", "java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    Files.readAllLines(file).stream()
                            .filter(line -> line.contains("\""))
                            .forEach(source::append);
                }
            }
        }
        return source.toString().replaceAll("\"\\s*\\+\\s*\"", "");
    }
}
