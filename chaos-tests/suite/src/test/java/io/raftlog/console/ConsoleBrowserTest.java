package io.raftlog.console;

import static io.raftlog.console.Browser.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.Header;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.admin.Topic;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * Uses the console in Chromium, with one cluster and one browser for all tests. An error in the browser's log fails
 * any test. Each test leaves a screenshot in {@code target/console}.
 */
@LongRunning("starts three nodes, the console and a browser")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleBrowserTest {
    private static final int ORDERS = 100_000;
    private static final String HTML =
            "<img src=x onerror=\"document.title='run'\"><script>document.title='run'</script>"
                    + "</td></tr><b id=injected hx-post=/faults?kill=1 hx-trigger=load>bold</b>";

    private static ConsoleFixture console;
    private static Browser browser;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        console = ConsoleFixture.start(folder, LocalCluster.Layout.DEFAULT);
        browser = console.browser();
        console.createTopic("orders", 3);
        console.write(IntStream.range(0, ORDERS)
                .mapToObj(n -> ProducerRecord.of("orders", "customer-" + n % 97, "{\"order\":" + n + "}")));
        Topic odd = console.createTopic("odd", 1);
        console.write(Stream.of(
                ProducerRecord.of("odd", HTML, HTML).withHeader(Header.of(HTML, HTML)),
                ProducerRecord.of("odd", "k".repeat(300), "{\"id\":9223372036854775807}")));
        console.commit("billing", odd, 1).join();
    }

    @AfterEach
    void theBrowserHasLoggedNoError(TestInfo test) throws IOException {
        browser.screenshot(ConsoleFixture.SCREENSHOTS.resolve(
                test.getTestMethod().orElseThrow().getName() + ".png"));
        browser.resize(Browser.WIDE);

        assertThat(browser.errors()).isEmpty();
    }

    @AfterAll
    static void stop() {
        if (console != null) {
            console.close();
        }
    }

    @Test
    void oneRecordIsFoundAmongAHundredThousand() {
        console.open("/topics/orders/records");

        browser.type("where", "/order=4242");
        browser.click("Search");

        browser.awaitText("#progress", "1 result", "searched 100,000 of 100,000");
        assertThat(browser.texts("tr.record .value")).singleElement().asString().contains("4242");
    }

    @Test
    void theTailShowsEachNewRecordOnce() {
        console.createTopic("live", 1);
        console.open("/topics/live/records");
        browser.click("Live tail");
        browser.awaitText("main", "New records appear");

        console.write(Stream.of(ProducerRecord.of("live", "first")));
        browser.awaitText("#records", "first");
        console.write(Stream.of(ProducerRecord.of("live", "second")));
        browser.awaitText("#records", "second");

        assertThat(browser.texts("tr.record .value")).containsExactly("second", "first");
    }

    @Test
    void aResetChangesNothingUntilItIsAppliedAndCanBeUndone() {
        console.open("/groups/billing");

        browser.click("Plan the reset");
        browser.awaitText("main", "nothing has changed yet");
        assertThat(committed()).isEqualTo(1);

        browser.click("Apply");
        eventually(() -> assertThat(committed()).isZero());

        browser.click("Plan the undo");
        browser.click("Apply");
        eventually(() -> assertThat(committed()).isEqualTo(1));
    }

    @Test
    void aRecordFullOfHtmlStaysText() {
        for (String path : List.of("/topics/odd/records", "/topics/odd/records/0/0")) {
            console.open(path);

            browser.awaitText("main", "<img src=x onerror=");
            assertThat(browser.texts("main img, main script, #injected"))
                    .as(path)
                    .isEmpty();
            assertThat(browser.evaluate("document.title")).isNotEqualTo("run");
        }
        assertThat(browser.texts(".payload")).containsExactly(HTML, HTML);
    }

    @Test
    void theLargestLongKeepsItsDigits() {
        for (String path : List.of("/topics/odd/records", "/topics/odd/records/0/1")) {
            console.open(path);

            browser.awaitText("main", "9223372036854775807");
        }
    }

    @Test
    void theReasonOfARefusedClickOutlastsTheNextPoll() {
        console.open("/faults");

        browser.evaluate("htmx.ajax('POST', '/faults', {values: {kill: 99}, swap: 'none'}).then(() => true)");
        browser.evaluate("new Promise(done => htmx.on('#poll', 'htmx:afterRequest', () => setTimeout(done, 0, true)))");

        browser.awaitText("#stale:not([hidden])", "has no node 99");
        assertThat(browser.errors()).allMatch(error -> error.contains("/faults"));
    }

    @Test
    void noPageScrollsSidewaysOnAPhone() {
        console.open("/");
        List<String> paths = new ArrayList<>(sections());
        paths.addAll(List.of(
                "/raft/elections",
                "/nodes/1",
                "/topics/orders",
                "/topics/odd/records",
                "/topics/odd/records/0/1",
                "/groups/billing"));
        browser.resize(Browser.NARROW);

        assertThat(paths.stream().filter(path -> {
                    console.open(path);
                    return browser.scrollsSideways();
                }))
                .isEmpty();
    }

    @Test
    void theKeyboardReachesEverySection() {
        console.open("/");
        List<String> sections = sections();
        List<Object> focused = new ArrayList<>();

        // The skip link and the logo precede the sections.
        for (int i = 0; i < sections.size() + 2; i++) {
            browser.press(Keys.TAB);
            focused.add(browser.evaluate("document.activeElement.getAttribute('href') ?? ''"));
        }
        browser.press(Keys.ENTER);

        assertThat(focused).startsWith("#main").containsSequence(sections);
        browser.awaitText("h1", "Verify");
    }

    /** It is the last test, because the node stays dead. */
    @Test
    @Order(Integer.MAX_VALUE)
    void killingTheLeaderShowsAHigherTermAndLosesNothing() {
        console.startWriter();
        long term = term();

        browser.click("Kill the leader");

        browser.awaitText("#fault-events", "down");
        assertThat(console.cluster().nodes())
                .filteredOn(node -> node.state() == LocalCluster.NodeState.STOPPED)
                .hasSize(1);
        eventually(() -> assertThat(term()).isGreaterThan(term));
        long acknowledged = acknowledged();
        eventually(() -> assertThat(acknowledged()).isGreaterThan(acknowledged));

        browser.click("Stop writing");

        browser.awaitText("#check", "passed", "at the end");
        assertThat(browser.text("#check"))
                .contains(
                        "0 lost · 0 duplicated · 0 out of order", "with " + browser.text("#acknowledged") + " records");
        browser.resize(Browser.NARROW);
        assertThat(browser.scrollsSideways()).isFalse();
    }

    private static List<String> sections() {
        var links = (List<?>) browser.evaluate("[...document.querySelectorAll('.sidebar nav a')].map(a => a.pathname)");
        List<String> paths = links.stream().map(String::valueOf).toList();
        assertThat(paths).contains("/", "/raft", "/topics", "/groups", "/faults", "/verify");
        return paths;
    }

    private static long committed() {
        return console.client()
                .admin()
                .groupLag("billing")
                .join()
                .partitions()
                .get(0)
                .committed()
                .orElseThrow();
    }

    /** The term of the partition whose leader the page offers to kill. */
    private static long term() {
        List<String> cells = browser.texts(".raft-groups tbody tr > :nth-child(-n+2)");
        assertThat(cells).contains("raftlog-faults/0");
        return number(cells.get(cells.indexOf("raftlog-faults/0") + 1));
    }

    private static long acknowledged() {
        return number(browser.text("#acknowledged"));
    }

    private static long number(String text) {
        assertThat(text).matches("[0-9,]+");
        return Long.parseLong(text.replace(",", ""));
    }
}
