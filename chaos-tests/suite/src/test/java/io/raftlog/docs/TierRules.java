package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that every test runs in some tier. Surefire selects classes by name, and silently skips the others. */
class TierRules {
    private static final Pattern INCLUDE = Pattern.compile("<include>\\*\\*/\\*(\\w+\\.java)</include>");
    private static final Pattern EXCLUDE = Pattern.compile("<exclude>(.*\\.java)</exclude>");
    private static final Pattern TEST = Pattern.compile(
            "(?m)^ +@(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate|Property|Example)\\b");

    @Test
    void everyTestIsInAClassThatSurefireIncludes() throws IOException {
        List<String> endings = found(INCLUDE, Repository.read("pom.xml"));

        assertThat(endings).contains("Test.java");
        assertThat(Repository.files("/src/test/java/", ".java"))
                .hasSizeGreaterThan(endings.size())
                .filteredOn(file -> TEST.matcher(text(file)).find())
                // Benchmarks belong to no tier, and run only when selected with -Dtest.
                .filteredOn(file -> !file.toString().endsWith("Bench.java"))
                .allSatisfy(file -> assertThat(endings).anyMatch(file.toString()::endsWith));
    }

    @Test
    void noModuleExcludesTests() throws IOException {
        assertThat(Repository.files("/", "pom.xml"))
                .flatExtracting(pom -> found(EXCLUDE, text(pom)))
                .isEmpty();
    }

    private static List<String> found(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
