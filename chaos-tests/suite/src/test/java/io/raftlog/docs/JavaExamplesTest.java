package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.RecordMetadata;
import io.raftlog.client.Serdes;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tier.Slow;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the Java examples in the documentation match their sources, and runs them. */
@Slow("node processes")
@Timeout(120)
class JavaExamplesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String SOURCES = "chaos-tests/suite/src/test/java/io/raftlog/docs/";
    private static final Pattern REGION = Pattern.compile("(?s)// page begins\n(.*?) *// page ends");

    @TempDir
    private static Path folder;

    private static LocalCluster cluster;
    private static RaftlogClient client;
    private static List<RecordMetadata> orders;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.create(
                folder.resolve("cluster"),
                LocalCluster.Layout.DEFAULT.withNodes(1).withFirstPort(TestPorts.nextCluster()));
        cluster.start();
        client = RaftlogClient.connect(cluster.clientConfig());
        for (String topic : List.of("orders", "orders.dead", "invoices")) {
            client.admin().createTopic(NewTopic.of(topic).withPartitions(1)).join();
        }
        orders = SdkExamples.placeOrders(client);
    }

    @AfterAll
    static void stop() {
        if (client != null) {
            client.close();
        }
        if (cluster != null) {
            cluster.destroy();
        }
    }

    /** The examples from other modules are run by those modules. */
    @Test
    void everyExampleMatchesItsSource() throws IOException {
        String first = SOURCES + "FirstExample.java";
        List<String> tutorial = new ArrayList<>(regions(SOURCES + "KafkaClientExample.java"));
        tutorial.add(imports(first) + "\n\n" + regions(first).get(0));
        List<String> guide = new ArrayList<>(regions(SOURCES + "SdkExamples.java"));
        guide.addAll(regions("client-sdk/client/src/test/java/io/raftlog/client/GuideExamplesTest.java"));
        guide.addAll(regions("client-sdk/junit/src/test/java/io/raftlog/junit/OrdersTest.java"));

        assertThat(ReadmeBlocks.in("docs/how-to/sdk.md", "java")).isEqualTo(guide);
        assertThat(ReadmeBlocks.in("docs/tutorial/first-application.md", "java"))
                .isEqualTo(tutorial);
        assertThat(ReadmeBlocks.in("docs/tutorial/tour.md", "java")).isEmpty();
        assertThat(ReadmeBlocks.in("docs/how-to/installing.md", "java"))
                .isEqualTo(regions("client-sdk/outside/src/test/java/example/spring/KitchenTest.java"));
    }

    @Test
    void bothClientsReadWhatTheyWrote() throws Exception {
        assertThat(FirstExample.payments(cluster.bootstrapServers())).containsExactly("ann paid 12.50");
        assertThat(KafkaClientExample.kafkaClient(cluster.kafkaServers())).isEqualTo("ann saw /home");
    }

    @Test
    void recordsAreWrittenInTheOrderOfSend() {
        assertThat(orders).map(RecordMetadata::offset).containsExactly(0L, 1L, 2L);
    }

    @Test
    void aGroupReadsAndCommitsEveryOrder() {
        List<String> kitchen = new ArrayList<>();

        SdkExamples.readOrders(
                client,
                kitchen,
                () -> kitchen.size() < orders.size() && !Thread.currentThread().isInterrupted());

        assertThat(kitchen).containsExactly("ann wants 2", "bob wants many", "ann wants 1");
        assertThat(client.admin().groupLag("kitchen").join().partitions())
                .singleElement()
                .satisfies(lag -> assertThat(lag.records()).hasValue(0));
    }

    @Test
    void anOrderThatAlwaysFailsBecomesADeadLetterAndTheOthersAreShipped() throws IOException {
        var parcels = new ConcurrentLinkedQueue<String>();
        try (Subscription shipping = SdkExamples.shipOrders(client, parcels)) {
            String why = SdkExamples.whyItFailed(read("orders.dead", 1).get(0));

            assertThat(ReadmeBlocks.in("docs/how-to/sdk.md", "text")).containsExactly(why + "\n");
            await().atMost(DEADLINE).untilAsserted(() -> assertThat(parcels).containsExactly("2 for ann", "1 for ann"));
            assertThat(shipping.whenStopped()).isNotDone();
        }
    }

    @Test
    void everyOrderGetsAnInvoice() {
        try (Subscription billing = SdkExamples.writeInvoices(client)) {
            assertThat(read("invoices", orders.size()))
                    .map(invoice -> invoice.key() + ": " + invoice.value())
                    .containsExactlyInAnyOrder("ann: 2 at 2.50", "bob: many at 2.50", "ann: 1 at 2.50");
            assertThat(billing.whenStopped()).isNotDone();
        }
    }

    @Test
    void aSendHasThreeOutcomes() throws Exception {
        var unknown = new OutcomeUnknownException(new Refusal(ErrorCode.TIMED_OUT, "no response", ""));
        try (var producer = client.producer(Serdes.string(), Serdes.string()).build()) {
            assertThat(SdkExamples.outcome(producer.send("ordesr", "ann", "2")))
                    .isEqualTo("not written: " + ErrorCode.UNKNOWN_TOPIC);
        }
        assertThat(SdkExamples.outcome(CompletableFuture.completedFuture(orders.get(0))))
                .isEqualTo("written at orders/0@0");
        assertThat(SdkExamples.outcome(CompletableFuture.failedFuture(unknown)))
                .isEqualTo("perhaps written: " + ErrorCode.TIMED_OUT);
    }

    /** Reads the topic from its beginning, until it has at least {@code count} records. */
    private static List<ConsumerRecord<String, String>> read(String topic, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = client.consumer(Serdes.string(), Serdes.string()).build()) {
            consumer.assignTopic(topic);
            await().atMost(DEADLINE).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(records::add);
                return records.size() >= count;
            });
        }
        return records;
    }

    private static String imports(String file) throws IOException {
        return Repository.read(file)
                .lines()
                .filter(line -> line.startsWith("import "))
                .collect(Collectors.joining("\n"));
    }

    private static List<String> regions(String file) throws IOException {
        return REGION.matcher(Repository.read(file))
                .results()
                .map(region -> region.group(1).stripTrailing().stripIndent() + "\n")
                .toList();
    }
}
