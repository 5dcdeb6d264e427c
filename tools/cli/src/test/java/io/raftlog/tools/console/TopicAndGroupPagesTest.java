package io.raftlog.tools.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.broker.TestCluster;
import io.raftlog.client.HandlerOptions;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.Serdes;
import io.raftlog.client.StartFrom;
import io.raftlog.client.Subscription;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.client.admin.Topic;
import io.raftlog.common.Futures;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.Slow;
import io.raftlog.tools.console.groups.GroupRow;
import io.raftlog.tools.console.web.Access;
import io.raftlog.tools.console.web.Links;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the pages for topics, groups and transactions. Each test has topics and groups of its own. */
@Slow("starts a node")
class TopicAndGroupPagesTest {
    private static final String OUTDATED = ErrorCode.PLAN_OUTDATED.label();
    private static final Pattern GROUP_LINK = Pattern.compile("<td class=\"name\"><a href=\"(/groups/[^\"]*)\"");

    private static TestConsole console;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        console = new TestConsole(folder);
        admin = console.client.admin();
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @Test
    void aListMakesNoCallForEachTopicOrGroup() throws Exception {
        List<PartitionId> partitions =
                IntStream.range(0, 20).mapToObj(i -> create("many" + i, 0)).toList();
        Futures.all(IntStream.range(0, 120)
                        .mapToObj(i -> admin.copies()
                                .commit("many" + i, List.of(new Copies.CommittedOffset(partitions.get(i % 20), 0, ""))))
                        .toList())
                .join();
        console.page("/");

        for (String list : List.of("/", "/topics", "/groups", "/transactions")) {
            console.adminCalls.clear();
            console.page(list);

            // How many of the header's polls are due depends on the time, but each is repeated three times at most.
            assertThat(console.adminCalls).as(list).hasSizeLessThan(16);
        }
        console.adminCalls.clear();
        List<String> pages = new ArrayList<>();
        for (int page = 1; page <= 3; page++) {
            pages.addAll(groupLinks("/groups?q=MANY&page=" + page));
        }
        assertThat(pages).hasSize(120).doesNotHaveDuplicates();
        assertThat(console.adminCalls)
                .filteredOn(call -> call.contains("roup"))
                .containsExactly("listGroupLags", "listGroupLags", "listGroupLags");
    }

    @Test
    void theOverviewShowsTheLagOfAMirroredTopic() throws Exception {
        Topic copy = admin.createTopic(
                        NewTopic.of("copy").withPartitions(1).withConfig("mirror.source", "cluster/topic"))
                .join();
        var report = new MirrorReport("cluster/topic", 4_331, 10, 1, 1, true, "stopped at offset 10: <why>");
        admin.copies()
                .commit(
                        MirrorReport.GROUP,
                        List.of(new Copies.CommittedOffset(
                                new PartitionId(copy.id(), 0), report.sourceEnd(), report.metadata())))
                .join();

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(console.page("/"))
                        .containsSubsequence(
                                "Mirrored topics", "stopped", "4,321", "copy/0 stopped at offset 10: &lt;why"));
        var ownGroup = new GroupRow(
                admin.listGroupLags().join().stream()
                        .filter(group -> group.groupId().equals(MirrorReport.GROUP))
                        .findAny()
                        .orElseThrow(),
                OptionalLong.of(1),
                Optional.empty());
        assertThat(ownGroup.lags()).isFalse();
        admin.deleteTopic("copy").join();
    }

    @Test
    void groupsAreOrderedByTheirLagInTimeOrInRecords() throws Exception {
        PartitionId slow = create("order-slow", 0);
        write("order-slow", 3, 60_000);
        commit("order-a", create("order-done", 2), 2);
        commit("order-b", create("order-fast", 10), 1);
        commit("order-c", slow, 0);

        assertThat(groupLinks("/groups?q=order-"))
                .containsExactly("/groups/order-c", "/groups/order-b", "/groups/order-a");
        assertThat(groupLinks("/groups?q=order-&sort=lag"))
                .containsExactly("/groups/order-b", "/groups/order-c", "/groups/order-a");
        assertThat(groupLinks("/groups?topic=order-fast")).containsExactly("/groups/order-b");
        assertThat(text("/groups/order-c")).contains("Behind 2m 0s", "Lag 3 records", "no member is running");
        eventually().untilAsserted(() -> {
            assertThat(groupLinks("/")).startsWith("/groups/order-c").doesNotContain("/groups/order-a");
            assertThat(text("/topics?q=order-fast"))
                    .containsPattern("order-fast 1 1 10 .* order-b 9")
                    .doesNotContain("order-slow");
            assertThat(text("/topics/order-slow")).contains("order-c empty 3 2m 0s");
        });
    }

    @Test
    void linksAndChangesSurviveAnyGroupId() throws Exception {
        PartitionId partition = create("hostile", 2);
        List<String> ids = List.of(
                "",
                ".",
                "..",
                "~",
                "a/../b",
                "x/delete",
                "?#%2F+ &",
                "<img src=x>\"'",
                "two\nlines",
                "é".repeat(8_000));
        ids.forEach(id -> commit(id, partition, 1));

        assertThat(console.page("/groups?topic=hostile")).doesNotContain("<img src=x");
        assertThat(groupLinks("/groups?topic=hostile"))
                .containsExactlyInAnyOrderElementsOf(
                        ids.stream().map(id -> Links.to("groups", id)).toList());
        for (String id : ids) {
            String link = Links.to("groups", id);
            assertThat(console.page(link))
                    .contains("action=\"" + link + "/reset\"")
                    .doesNotContain("<img src=x");
            PlanForm.of(console, link + "/reset", "to", "end").apply();
            assertThat(committed(id)).isEqualTo(2);
            PlanForm plan = PlanForm.of(console, link + "/delete");
            assertThat(plan.submit("confirm", "wrong").statusCode()).isEqualTo(400);
            plan.apply("confirm", plan.text().replaceAll(".*Type (\\S+) to confirm.*", "$1"));
        }
        assertThat(admin.listGroups().join()).extracting(GroupListing::groupId).doesNotContainAnyElementsOf(ids);
    }

    @Test
    void deadRecordsAreListedWithTheirContentAndRetriedAloneOrTogether() throws Exception {
        create("failing", 60);
        Subscription worker = console.client
                .consumer(Serdes.string(), Serdes.string())
                .queue("failing")
                .topics("failing")
                .handle(
                        record -> {
                            throw new IOException("the service is down");
                        },
                        HandlerOptions.defaults().withRetryDelays());
        try (worker) {
            eventually().ignoreExceptions().until(() -> queueCounts("failing").dead() == 60);
        }

        assertThat(console.page("/groups/failing")).contains("href=\"/groups/failing/dead\"");
        assertThat(console.page("/groups/failing/dead"))
                .contains("/topics/failing/records/0/49", "topic=failing&amp;partition=0&amp;offset=50")
                .doesNotContain("/topics/failing/records/0/50");
        assertThat(text("/groups/failing/dead?topic=failing&partition=0&offset=50"))
                .containsPattern("60 dead .* 50 1 rejected key value Retry .* 59 1 rejected")
                .doesNotContain("Next");
        assertThat(TestConsole.send(
                                HttpRequest.newBuilder(URI.create(console.url(Access.STATUS) + "/groups/failing/dead")))
                        .statusCode())
                .isEqualTo(403);

        console.post("/groups/failing/retry", "topic", "failing", "partition", "0", "offset", "7");
        assertThat(queueCounts("failing")).isEqualTo(new QueueCounts(1, 0, 0, 59, 0, 0));
        PlanForm plan = PlanForm.of(console, "/groups/failing/retry");
        assertThat(plan.text()).contains("59 dead records");
        plan.apply();
        assertThat(queueCounts("failing")).isEqualTo(new QueueCounts(60, 0, 0, 0, 0, 0));
        admin.deleteGroup("failing").join();
    }

    private static QueueCounts queueCounts(String queue) {
        return admin.groupLag(queue).join().queue().orElseThrow();
    }

    @Test
    void aResetAppliesThePlannedOffsetsAndCanBeUndone() throws Exception {
        commit("resetting", create("resetting", 10), 4);
        PlanForm plan = PlanForm.of(console, "/groups/resetting/reset", "to", "end");
        assertThat(plan.text()).contains("6 records will be left out");
        assertThat(committed("resetting")).isEqualTo(4);

        write("resetting", 5, 1);
        plan.apply();

        assertThat(committed("resetting")).isEqualTo(10);
        assertThat(plan.submit().body()).contains(OUTDATED);
        PlanForm.of(console, "/groups/resetting/undo").apply();
        assertThat(committed("resetting")).isEqualTo(4);
    }

    @Test
    void anUndoIsRefusedAfterAnotherReset() throws Exception {
        commit("undoing", create("undoing", 10), 4);
        PlanForm.of(
                        console,
                        "/groups/undoing/reset",
                        "to",
                        "offset",
                        "value",
                        "7",
                        "topic",
                        "undoing",
                        "partitions",
                        "0")
                .apply();
        PlanForm undo = PlanForm.of(console, "/groups/undoing/undo");
        awaitNextMillisecond();

        PlanForm.of(console, "/groups/undoing/reset", "to", "shift", "value", "-2")
                .apply();

        assertThat(undo.submit().body()).contains(OUTDATED);
        assertThat(committed("undoing")).isEqualTo(5);
    }

    @Test
    void neitherAResetNorAnUndoAppliesToALaterTopicOfTheSameName() throws Exception {
        commit("recreated", create("recreated", 10), 4);
        PlanForm.of(console, "/groups/recreated/reset", "to", "offset", "value", "7")
                .apply();
        PlanForm reset = PlanForm.of(console, "/groups/recreated/reset", "to", "end");
        PlanForm undo = PlanForm.of(console, "/groups/recreated/undo");
        // An offset in another topic keeps the group and its last reset from being deleted with the topic.
        commit("recreated", create("recreated-other", 7), 7);

        admin.deleteTopic("recreated").join();
        commit("recreated", create("recreated", 10), 7);

        assertThat(undo.submit().body()).contains(OUTDATED);
        assertThat(reset.submit().body()).contains(OUTDATED);
        assertThat(admin.copies().offsets("recreated").join())
                .extracting(Copies.CommittedOffset::offset)
                .containsExactly(7L, 7L);
    }

    @Test
    void shownCommandsTakeNamesThatLookLikeOptions() throws Exception {
        for (String name : List.of("-v", "--yes")) {
            commit(name, create(name, 2), 1);
            String group = Links.to("groups", name);
            String topic = Links.to("topics", name);
            PlanForm reset = PlanForm.of(console, group + "/reset", "to", "end", "topic", name);
            reset.apply();

            // TestConsole also parses each command.
            assertThat(List.of(
                            console.page(group),
                            reset.html(),
                            PlanForm.of(console, group + "/undo").html(),
                            PlanForm.of(console, group + "/delete").html(),
                            console.page(topic),
                            console.page(topic + "/records?where=-v"),
                            console.page(topic + "/records/0/0"),
                            console.page(topic + "/records/new"),
                            console.page("/raft?topic=" + name),
                            PlanForm.of(console, "/topics", "name", name + "2").html(),
                            PlanForm.of(console, topic + "/alter", "partitions", "2")
                                    .html(),
                            PlanForm.of(console, topic + "/trim", "before", "end")
                                    .html(),
                            PlanForm.of(console, topic + "/delete").html()))
                    .allSatisfy(page -> assertThat(TestConsole.text(page)).contains(" -- " + name));
        }
    }

    @Test
    void aGroupLinksToTheRecordThatItsMemberIsStuckOn() throws Exception {
        create("stuck", 5);
        String link = "href=\"/topics/stuck/records/0/3\"";
        var release = new CountDownLatch(1);
        Subscription member = console.client
                .consumer(Serdes.string(), Serdes.string())
                .group("stuck")
                .topics("stuck")
                .startFrom(StartFrom.beginning())
                .handle(
                        record -> {
                            if (record.offset() == 3) {
                                release.await();
                            }
                        },
                        HandlerOptions.defaults());
        try {
            eventually()
                    .untilAsserted(
                            () -> assertThat(console.page("/groups/stuck")).contains(link, "member joined"));

            var withoutRecords = HttpRequest.newBuilder(URI.create(console.url(Access.STATUS) + "/groups/stuck"));
            assertThat(TestConsole.send(withoutRecords).body())
                    .contains("record 3")
                    .doesNotContain(link, "method=\"post\"");
            for (String change : List.of("reset", "delete")) {
                assertThat(console.post("/groups/stuck/" + change, "to", "start")
                                .body())
                        .contains(ErrorCode.GROUP_NOT_EMPTY.label());
            }
        } finally {
            release.countDown();
            member.close();
        }
    }

    @Test
    void aTopicIsCreatedAndAlteredOnlyWhenThePlanIsApplied() throws Exception {
        PlanForm create = PlanForm.of(
                console, "/topics", "name", "made", "partitions", "2", "configs", "retention.ms=3600000\r\n");
        assertThat(create.text()).contains("Keeps 1h 0m");
        assertThat(console.get("/topics/made").statusCode()).isEqualTo(404);
        create.apply();

        PlanForm set = PlanForm.of(console, "/topics/made/alter", "key", "retention.bytes", "value", "1000000");
        PlanForm unset = PlanForm.of(console, "/topics/made/alter", "key", "retention.ms", "unset", "true");
        PlanForm grow = PlanForm.of(console, "/topics/made/alter", "partitions", "3");
        assertThat(grow.text()).contains("lose their order", "Partitions 2 3");
        assertThat(topic("made").configs()).containsOnlyKeys("retention.ms");
        for (PlanForm plan : List.of(set, unset, grow)) {
            plan.apply();
        }

        assertThat(topic("made").configs()).isEqualTo(Map.of("retention.bytes", "1000000"));
        assertThat(text("/topics/made")).contains("Partitions 3", "1.0 MB a partition");
        assertThat(console.post("/topics/made/alter", "key", "nonsense", "value", "1")
                        .body())
                .contains(ErrorCode.INVALID_CONFIG.label());
    }

    @Test
    void aTrimKeepsTheRecordsThatArrivedAfterItsPlan() throws Exception {
        PartitionId partition = create("trimmed", 10);
        PlanForm plan = PlanForm.of(console, "/topics/trimmed/trim", "before", "end");
        write("trimmed", 5, 1);

        assertThat(plan.submit().statusCode()).isEqualTo(400);
        assertThat(admin.copies().firstOffset(partition).join()).isZero();
        plan.apply("confirm", "trimmed");

        assertThat(admin.copies().firstOffset(partition).join()).isEqualTo(10);
    }

    @Test
    void aDeletionNeedsTheNameAndSparesALaterTopicOfThatName() throws Exception {
        create("deleted", 3);
        PlanForm plan = PlanForm.of(console, "/topics/deleted/delete");

        assertThat(plan.submit("confirm", "other").statusCode()).isEqualTo(400);
        plan.apply("confirm", "deleted");
        create("deleted", 0);

        assertThat(plan.submit("confirm", "deleted").body()).contains(OUTDATED);
        assertThat(admin.listTopics().join()).extracting(Topic::name).contains("deleted");
    }

    @Test
    void anAbortEndsOnlyTheTransactionOfItsPlan() throws Exception {
        create("booked", 0);
        String id = "-shop/<b>";
        String abort = Links.to("transactions", id, "abort");
        var record = new org.apache.kafka.clients.producer.ProducerRecord<String, String>("booked", "seat");
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", console.kafkaServers(), "transactional.id", id, "transaction.timeout.ms", 600_000);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(record).get();
            assertThat(console.page("/transactions"))
                    .contains(abort, "/topics/booked")
                    .doesNotContain("<b>");
            PlanForm first = PlanForm.of(console, abort);
            producer.commitTransaction();
            awaitNextMillisecond();
            producer.beginTransaction();
            producer.send(record).get();

            assertThat(first.submit().body()).contains(OUTDATED);
            PlanForm.of(console, abort).apply();

            eventually().untilAsserted(() -> assertThat(text("/transactions")).contains("No open transaction to show"));
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    /** Creates a topic of one partition, with records that are a millisecond apart. */
    private static PartitionId create(String topic, int records) {
        Topic created = admin.createTopic(NewTopic.of(topic).withPartitions(1)).join();
        write(topic, records, 1);
        return new PartitionId(created.id(), 0);
    }

    private static void write(String topic, int records, long apartMs) {
        long start = System.currentTimeMillis() - records * apartMs;
        try (Producer<String, String> producer =
                console.client.producer(Serdes.string(), Serdes.string()).build()) {
            Futures.all(IntStream.range(0, records)
                            .mapToObj(i -> producer.send(
                                    ProducerRecord.of(topic, "key", "value").withTimestamp(start + i * apartMs)))
                            .toList())
                    .join();
        }
    }

    private static void commit(String group, PartitionId partition, long offset) {
        admin.copies()
                .commit(group, List.of(new Copies.CommittedOffset(partition, offset, "")))
                .join();
    }

    private static long committed(String group) {
        return admin.copies().offsets(group).join().get(0).offset();
    }

    private static Topic topic(String name) {
        return admin.describeTopic(name).join().topic();
    }

    private static String text(String path) throws Exception {
        return TestConsole.text(console.page(path));
    }

    private static List<String> groupLinks(String path) throws Exception {
        return GROUP_LINK
                .matcher(console.page(path))
                .results()
                .map(link -> link.group(1))
                .toList();
    }

    /** Resets and transactions are told apart by their time in milliseconds. */
    private static void awaitNextMillisecond() {
        long now = System.currentTimeMillis();
        eventually().until(() -> System.currentTimeMillis() > now);
    }

    private static ConditionFactory eventually() {
        return await().atMost(TestCluster.TIMEOUT);
    }
}
