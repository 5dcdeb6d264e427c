package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the links, class names and paths in the documentation refer to things that exist. */
class PageRules {
    /**
     * Matches a relative link. Group 1 is the file (empty for a link within the page), and group 2 is the optional
     * anchor.
     */
    private static final Pattern LINK = Pattern.compile("]\\(([^)#:]*)(?:#([^)]*))?\\)");

    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
    private static final Pattern CLASS_IN_PAGE = Pattern.compile("`((?:[A-Z][a-z]+)+)[`.#(]");
    private static final Pattern DECLARATION =
            Pattern.compile("\\b(?:class|record|interface|enum|message|rpc) ([A-Z]\\w+)");
    private static final Pattern STEP = Pattern.compile("(?m)^```sh$|^<!--|^ *# on rl");
    private static final Pattern PAGE_IN_CODE = Pattern.compile("\\bdocs/[\\w/-]+\\.md");

    /** Pages whose class names are not checked: the generated ones, and the page that names Kafka's classes. */
    private static final Set<String> PAGES_WITHOUT_CLASSES =
            Set.of("cli.md", "configuration.md", "errors.md", "kafka.md");

    /**
     * Names in the documentation that raftlog does not declare: those from the JDK, Kafka, Ratis and systemd, and the
     * suffixes of test classes.
     */
    private static final Set<String> EXTERNAL_NAMES = Set.of(
            "FileChannel",
            "LogAppendTime",
            "ProducerPerformance",
            "StateMachine",
            "StartLimitBurst",
            "Test",
            "Properties",
            "Rules",
            "StandardAuthorizer");

    @Test
    void everyLinkLeadsToAFileAndAHeading() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : Repository.files("/", ".md")) {
            for (MatchResult link : matches(LINK, page)) {
                Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                String anchor = link.group(2);
                if (!Files.exists(target) || (anchor != null && !anchors(target).contains(anchor))) {
                    broken.add(page + ": " + link.group());
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    @Test
    void theReadmeHasAtMost150Lines() throws IOException {
        assertThat(Repository.read("README.md").lines().count()).isLessThanOrEqualTo(150);
    }

    /** The index links every page directly, and the project's README links the index. */
    @Test
    void everyPageIsInAnIndex() throws IOException {
        Path docs = Repository.ROOT.resolve("docs");
        List<Path> missing = new ArrayList<>();
        for (Path page : Repository.files(docs + "/", ".md")) {
            Path index = (page.equals(docs.resolve("README.md")) ? Repository.ROOT : docs).resolve("README.md");
            if (matches(LINK, index).stream()
                    .noneMatch(link -> index.resolveSibling(link.group(1)).equals(page))) {
                missing.add(page);
            }
        }

        assertThat(missing).isEmpty();
    }

    @Test
    void everyPageWithStepsOnMachinesIsRunByATest() throws IOException {
        List<String> tested = new ArrayList<>(OperationsTest.PAGES);
        tested.add(OperationsTest.UPGRADE_PAGE);
        tested.add(LostMajorityProcedureTest.PAGE);
        tested.add(DrillTest.PAGE);
        tested.add(TieringHowToTest.PAGE);
        List<String> withSteps = new ArrayList<>();
        for (Path page : Repository.files(Repository.ROOT.resolve("docs/how-to") + "/", ".md")) {
            if (!matches(STEP, page).isEmpty()) {
                withSteps.add(Repository.ROOT.relativize(page).toString());
            }
        }

        assertThat(withSteps).containsExactlyInAnyOrderElementsOf(tested);
    }

    @Test
    void thePageOnKafkaNamesTheVersionsThatTheTestsRun() throws IOException {
        String poms =
                Repository.read("chaos-tests/programs/pom.xml") + Repository.read("chaos-tests/programs/flink/pom.xml");
        String page = Repository.read("docs/reference/kafka.md");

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
    void everyClassThatAPageNamesExists() throws IOException {
        Set<String> known = new HashSet<>(EXTERNAL_NAMES);
        for (Path source : sources()) {
            matches(DECLARATION, source).forEach(declaration -> known.add(declaration.group(1)));
        }
        // Alerts are named like classes.
        Pattern.compile("- alert: (\\w+)")
                .matcher(Repository.read(
                        "tools/cli/src/main/resources/io/raftlog/tools/cli/monitoring/raftlog-alerts.yml"))
                .results()
                .forEach(alert -> known.add(alert.group(1)));

        List<String> unknown = new ArrayList<>();
        for (Path page : Repository.files("/", ".md")) {
            if (!PAGES_WITHOUT_CLASSES.contains(page.getFileName().toString())) {
                matches(CLASS_IN_PAGE, page).stream()
                        .map(name -> name.group(1))
                        .filter(name -> !known.contains(name))
                        .forEach(name -> unknown.add(page + ": " + name));
            }
        }

        assertThat(unknown).isEmpty();
    }

    @Test
    void everyPageThatTheCodeNamesExists() throws IOException {
        for (Path source : sources()) {
            for (MatchResult page : matches(PAGE_IN_CODE, source)) {
                assertThat(Repository.ROOT.resolve(page.group()))
                        .as(source.toString())
                        .exists();
            }
        }
    }

    /** The anchors that GitHub derives from a page's headings. */
    private static List<String> anchors(Path page) throws IOException {
        return matches(HEADING, page).stream()
                .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\w -]", "").replace(' ', '-'))
                .toList();
    }

    private static List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>(Repository.files("/src/", ".java"));
        sources.addAll(Repository.files("/src/", ".proto"));
        return sources;
    }

    private static List<MatchResult> matches(Pattern pattern, Path file) throws IOException {
        return pattern.matcher(Files.readString(file)).results().toList();
    }
}
