package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that docs/reference/ratis-workarounds.md lists every workaround, and names the version of Ratis in use. */
class RatisWorkaroundsRules {
    private static final Path PACKAGE = Repository.ROOT.resolve("raft-log/src/main/java/io/raftlog/raft/workaround");

    /** The page has a section of its own for the changes to Ratis' classes. */
    private static final Path PATCH = Repository.ROOT.resolve("raft-log/ratis");

    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\| (`[^|]+) \\|");
    private static final Pattern CLASS = Pattern.compile("`(\\w+)`");
    private static final Pattern VERSION = Pattern.compile("<ratis.version>(.+)</ratis.version>");
    private static final Pattern LAST_CELL = Pattern.compile("(?m)^\\| `.+ \\| ([^|\\n]+) \\|$");
    private static final String SECOND_TABLE = "## In other classes";

    @Test
    void theTableNamesEveryClassOfThePackageAndNoOther() throws IOException {
        List<String> named = classesIn(page().split(SECOND_TABLE)[0]);

        assertThat(named).containsExactlyInAnyOrderElementsOf(classes());
    }

    /** A class that names a version of Ratis is taken to work around a defect of that version. */
    @Test
    void theSecondTableNamesTheWorkaroundsOutsideThePackage() throws IOException {
        assertThat(classesIn(page().split(SECOND_TABLE)[1]))
                .containsAll(otherClassesWith(Pattern.compile("Ratis[\\s*/]+\\d+\\.\\d")))
                .isSubsetOf(otherClassesWith(Pattern.compile("\\bRatis\\b")));
    }

    /** {@link PageRules} checks that each link leads to a heading. */
    @Test
    void everyDefectThatAffectsSafetyLinksToAReport() throws IOException {
        assertThat(LAST_CELL.matcher(page()).results().map(cell -> cell.group(1)))
                .isNotEmpty()
                .allMatch(cell -> cell.matches("no|yes: \\[.+]\\(ratis-reports\\.md#.+\\)"));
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
        return Repository.read("docs/reference/ratis-workarounds.md");
    }

    private static List<String> classesIn(String table) {
        return FIRST_CELL
                .matcher(table)
                .results()
                .flatMap(cell -> CLASS.matcher(cell.group(1)).results())
                .map(name -> name.group(1))
                .toList();
    }

    private static List<String> otherClassesWith(Pattern text) throws IOException {
        List<String> names = new ArrayList<>();
        for (Path file : Repository.files("/src/main/", ".java")) {
            String source = Files.readString(file);
            if (!file.startsWith(PACKAGE)
                    && !file.startsWith(PATCH)
                    && text.matcher(source).find()) {
                names.add(file.getFileName().toString().replace(".java", ""));
            }
        }
        return names;
    }

    private static List<String> classes() throws IOException {
        try (var files = Files.list(PACKAGE)) {
            return files.map(file -> file.getFileName().toString().replace(".java", ""))
                    .filter(name -> !name.equals("package-info"))
                    .toList();
        }
    }
}
