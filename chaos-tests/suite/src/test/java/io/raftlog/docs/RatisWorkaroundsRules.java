package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that docs/ratis-workarounds.md lists every workaround, and names the version of Ratis in use. */
class RatisWorkaroundsRules {
    private static final Path PACKAGE = Repository.ROOT.resolve("raft-log/src/main/java/io/raftlog/raft/workaround");
    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\| (`[^|]+) \\|");
    private static final Pattern CLASS = Pattern.compile("`(\\w+)`");
    private static final Pattern VERSION = Pattern.compile("<ratis.version>(.+)</ratis.version>");

    @Test
    void theTableNamesEveryClassOfThePackageAndNoOther() throws IOException {
        List<String> named = FIRST_CELL
                .matcher(page())
                .results()
                .flatMap(cell -> CLASS.matcher(cell.group(1)).results())
                .map(name -> name.group(1))
                .toList();

        assertThat(named).containsExactlyInAnyOrderElementsOf(classes());
    }

    /**
     * Fails after an upgrade of Ratis, as a reminder to review each workaround and then update the version on the page.
     */
    @Test
    void thePageIsForTheVersionInUse() throws IOException {
        List<String> versions = VERSION.matcher(Repository.read("pom.xml"))
                .results()
                .map(version -> "Ratis " + version.group(1) + " ")
                .toList();

        assertThat(versions).hasSize(1);
        assertThat(page()).contains(versions);
    }

    private static String page() throws IOException {
        return Repository.read("docs/ratis-workarounds.md");
    }

    private static List<String> classes() throws IOException {
        try (var files = Files.list(PACKAGE)) {
            return files.map(file -> file.getFileName().toString().replace(".java", ""))
                    .filter(name -> !name.equals("package-info"))
                    .toList();
        }
    }
}
