package io.raftlog.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.Header;
import io.raftlog.client.ProducerRecord;
import io.raftlog.tier.LongRunning;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes the screenshots of the documentation. {@code docs/console/make-pictures} runs it, and copies them. */
@LongRunning("repeats the failover of ConsoleBrowserTest")
class ConsolePicturesTest {
    private static final List<String> CITIES = List.of("Lisbon", "Nairobi", "Osaka", "Lima", "Oslo", "Pune");
    private static final List<String> ITEMS = List.of("green tea", "teapot", "espresso", "grinder", "kettle");
    private static final int ORDERS = 50_000;

    @Test
    void theConsoleIsPicturedDuringAFault(@TempDir Path folder) throws IOException {
        try (ConsoleFixture console = ConsoleFixture.start(folder, LocalCluster.Layout.DEFAULT.withRacks(3))) {
            Browser browser = console.browser();
            browser.resize(1360);
            console.createTopic("orders", 3);
            Random random = new Random(1);
            console.write(IntStream.range(0, ORDERS).mapToObj(n -> order(n, random)));

            console.open("/topics/orders/records?where=/total>240+/city=Osaka");
            browser.awaitText("#progress", "results");
            picture(browser, "records");

            console.startWriter();
            awaitAcknowledged(browser, 5_000);
            browser.click("Kill the leader");
            browser.awaitText("#check", "passed", "after the last event");
            picture(browser, "faults");

            console.open("/raft");
            browser.awaitText(".waves", "failover");
            picture(browser, "raft");
            browser.click("Theme");
            picture(browser, "raft-dark");

            assertThat(browser.errors()).isEmpty();
        }
    }

    private static void awaitAcknowledged(Browser browser, long records) {
        Browser.eventually(
                () -> assertThat(Long.parseLong(browser.text("#acknowledged").replace(",", "")))
                        .isGreaterThan(records));
    }

    private static ProducerRecord<String, String> order(int number, Random random) {
        String value = String.format(
                Locale.ROOT,
                "{\"order\":%d,\"item\":\"%s\",\"city\":\"%s\",\"total\":%.2f}",
                number,
                ITEMS.get(random.nextInt(ITEMS.size())),
                CITIES.get(random.nextInt(CITIES.size())),
                random.nextDouble(3, 250));
        return ProducerRecord.of("orders", "customer-" + random.nextInt(1_000), value)
                .withHeader(Header.of("trace", Integer.toHexString(random.nextInt())));
    }

    private static void picture(Browser browser, String name) throws IOException {
        browser.screenshot(ConsoleFixture.SCREENSHOTS.resolve("pictures").resolve(name + ".png"));
    }
}
