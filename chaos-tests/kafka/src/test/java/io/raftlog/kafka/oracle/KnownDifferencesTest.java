package io.raftlog.kafka.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the table of differences in docs/reference/kafka.md. {@code -Draftlog.docs.write=true} rewrites the table
 * instead.
 */
class KnownDifferencesTest {
    private static final Path PAGE = Path.of("..", "..", "docs", "reference", "kafka.md");
    private static final String TABLE = "(?ms)(^## What differs from Kafka$.*?)(?:^\\|[^\n]*\n)+";

    @Test
    void theDocumentedTableMatchesDifferencesYaml() throws IOException {
        String table = row("Subject", "Kafka", "raftlog", "Why")
                + "|---|---|---|---|\n"
                + KnownDifference.ALL.stream()
                        .map(known -> row(known.subject(), known.kafka(), known.raftlog(), known.reason()))
                        .collect(Collectors.joining());
        if (Boolean.getBoolean("raftlog.docs.write")) {
            Files.writeString(PAGE, Files.readString(PAGE).replaceFirst(TABLE, "$1" + Matcher.quoteReplacement(table)));
        }

        assertThat(Files.readString(PAGE))
                .as("docs/reference/kafka.md: to update it, run this test with -Draftlog.docs.write=true")
                .contains("\n\n" + table + "\n");
    }

    private static String row(String... cells) {
        return Stream.of(cells)
                .map(cell -> cell.strip().replace("|", "\\|"))
                .collect(Collectors.joining(" | ", "| ", " |\n"));
    }
}
