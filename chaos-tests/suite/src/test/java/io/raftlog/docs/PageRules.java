package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The files, tests and versions that the docs refer to exist. */
class PageRules {
    private static final Pattern LINK = Pattern.compile("]\\(([^)#:]+)(?:#[^)]*)?\\)");
    private static final Pattern TEST_CLASS = Pattern.compile("`(\\w+(?:Test|Properties|Rules|Bench))\\b");

    @Test
    void everyLinkLeadsToAFile() throws IOException {
        for (Path page : Repository.files("/", ".md")) {
            assertThat(LINK.matcher(Files.readString(page)).results())
                    .as(page.toString())
                    .allSatisfy(link ->
                            assertThat(page.resolveSibling(link.group(1))).exists());
        }
    }

    @Test
    void thePageOnKafkaNamesTheVersionsThatTheTestsRun() throws IOException {
        String poms =
                Repository.read("chaos-tests/programs/pom.xml") + Repository.read("chaos-tests/programs/flink/pom.xml");
        String page = Repository.read("docs/kafka.md");

        assertThat(Pattern.compile("<[a-z.]+\\.version>(.+)</").matcher(poms).results())
                .isNotEmpty()
                .allSatisfy(version -> assertThat(page).contains(" " + version.group(1)));
        assertThat(Pattern.compile("<kafka\\.version>(.+)</")
                        .matcher(Repository.read("pom.xml"))
                        .results())
                .singleElement()
                .satisfies(version -> assertThat(page).contains("| Kafka's Java client | " + version.group(1) + " |"));
    }

    @Test
    void everyTestThatAPageNamesExists() throws IOException {
        Set<String> classes = Repository.files("/src/", ".java").stream()
                .map(file -> file.getFileName().toString().replace(".java", ""))
                .collect(Collectors.toSet());

        for (Path page : Repository.files("/", ".md")) {
            assertThat(TEST_CLASS.matcher(Files.readString(page)).results())
                    .as(page.toString())
                    .allSatisfy(test -> assertThat(classes).contains(test.group(1)));
        }
    }
}
