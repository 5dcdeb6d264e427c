package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.tools.BrokerApiVersionsCommand;
import org.apache.kafka.tools.ConfigCommand;
import org.apache.kafka.tools.ConsoleProducer;
import org.apache.kafka.tools.ConsumerPerformance;
import org.apache.kafka.tools.DeleteRecordsCommand;
import org.apache.kafka.tools.GetOffsetShell;
import org.apache.kafka.tools.GroupsCommand;
import org.apache.kafka.tools.LogDirsCommand;
import org.apache.kafka.tools.ProducerPerformance;
import org.apache.kafka.tools.TopicCommand;
import org.apache.kafka.tools.TransactionsCommand;
import org.apache.kafka.tools.VerifiableConsumer;
import org.apache.kafka.tools.VerifiableProducer;
import org.apache.kafka.tools.consumer.ConsoleConsumer;
import org.apache.kafka.tools.consumer.group.ConsumerGroupCommand;
import org.apache.kafka.tools.reassign.ReassignPartitionsCommand;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Kafka's command line tools against raftlog, with the arguments that Kafka's documentation uses. */
@Slow("about forty commands on four nodes")
@RaftlogCluster(nodes = 4)
class KafkaToolsTest {
    @TempDir
    Path folder;

    private KafkaTool kafka;

    @BeforeEach
    void tools(ClusterControl cluster) {
        kafka = new KafkaTool(cluster.kafkaServers());
    }

    @Test
    void topicsAndTheirSettings() {
        assertThat(topics("--create", "--topic", "t", "--partitions", "2", "--replication-factor", "3"))
                .contains("Created topic t.");
        assertThat(topics("--create", "--topic", "t", "--if-not-exists")).isBlank();
        assertThat(topics("--list")).isEqualTo("t\n");
        topics("--alter", "--topic", "t", "--partitions", "4");
        assertThat(configs("--alter", "--topic", "t", "--add-config", "retention.ms=60000,cleanup.policy=compact"))
                .contains("Completed updating config for topic t.");
        assertThat(configs("--describe", "--topic", "t")).contains("retention.ms=60000", "cleanup.policy=compact");
        configs("--alter", "--topic", "t", "--delete-config", "retention.ms");
        assertThat(topics("--describe", "--topic", "t"))
                .contains("PartitionCount: 4", "ReplicationFactor: 3", "Configs: cleanup.policy=compact")
                .doesNotContain("retention.ms", "Leader: none");
        assertThat(configs("--describe", "--broker", "1", "--all")).contains("num.partitions=");
        assertThat(topics("--describe", "--under-replicated-partitions")).isBlank();
        topics("--delete", "--topic", "t");
        // Another node may not have applied the deletion yet.
        await().atMost(KafkaClients.DEADLINE)
                .untilAsserted(() -> assertThat(topics("--list")).isBlank());
    }

    @Test
    void recordsAreWrittenReadCountedAndDeleted() throws Exception {
        String lines = IntStream.range(0, 100).mapToObj(i -> "k" + i + ":v" + i).collect(Collectors.joining("\n"));
        topics("--create", "--topic", "t", "--partitions", "1");

        kafka.runWith(
                lines,
                ConsoleProducer.class,
                "--topic",
                "t",
                "--reader-property",
                "parse.key=true",
                "--reader-property",
                "key.separator=:");

        assertThat(kafka.run(
                        ConsoleConsumer.class,
                        "--topic",
                        "t",
                        "--from-beginning",
                        "--max-messages",
                        "100",
                        "--formatter-property",
                        "print.key=true",
                        "--formatter-property",
                        "key.separator=:"))
                .contains(lines, "Processed a total of 100 messages");
        // The tool exits while its last requests are still in flight.
        kafka.run(VerifiableProducer.class, "--topic", "t", "--max-messages", "50");
        await().atMost(KafkaClients.DEADLINE)
                .untilAsserted(() -> assertThat(kafka.run(GetOffsetShell.class, "--topic", "t"))
                        .isEqualTo("t:0:150\n"));
        assertThat(kafka.run(VerifiableConsumer.class, "--topic", "t", "--group-id", "v", "--max-messages", "150"))
                .contains("\"count\":");
        assertThat(kafka.run(GetOffsetShell.class, "--topic", "t", "--time", "earliest"))
                .isEqualTo("t:0:0\n");
        Path upTo = Files.writeString(
                folder.resolve("records.json"),
                "{\"version\": 1, \"partitions\": [{\"topic\": \"t\", \"partition\": 0, \"offset\": 120}]}");
        assertThat(kafka.run(DeleteRecordsCommand.class, "--offset-json-file", upTo.toString()))
                .contains("partition: t-0\tlow_watermark: 120");
        assertThat(kafka.run(GetOffsetShell.class, "--topic", "t", "--time", "-2"))
                .isEqualTo("t:0:120\n");
    }

    @LongRunning("runs two load generators")
    @Test
    void performance() {
        topics("--create", "--topic", "t", "--partitions", "3");

        assertThat(kafka.run(
                        ProducerPerformance.class,
                        "--topic",
                        "t",
                        "--num-records",
                        "20000",
                        "--record-size",
                        "100",
                        "--throughput",
                        "-1"))
                .contains("20000 records sent");
        assertThat(kafka.run(ConsumerPerformance.class, "--topic", "t", "--num-records", "20000"))
                .contains(", 20000, ");
    }

    @Test
    void groups() {
        topics("--create", "--topic", "t", "--partitions", "1");
        kafka.run(VerifiableProducer.class, "--topic", "t", "--max-messages", "50");
        kafka.run(ConsoleConsumer.class, "--topic", "t", "--group", "g", "--from-beginning", "--max-messages", "50");

        assertThat(group("--list")).contains("g\n");
        assertThat(kafka.run(GroupsCommand.class, "--list")).contains("g");
        assertThat(group("--describe", "--group", "g")).containsPattern("g +t +0 +50 +50 +0");
        assertThat(group("--describe", "--group", "g", "--state")).contains("Empty");
        assertThat(group("--describe", "--group", "g", "--members")).contains("has no active members");
        assertThat(group("--reset-offsets", "--group", "g", "--topic", "t", "--to-earliest", "--dry-run"))
                .containsPattern("g +t +0 +0");
        assertThat(group("--describe", "--group", "g")).containsPattern("g +t +0 +50 +50 +0");
        group("--reset-offsets", "--group", "g", "--all-topics", "--shift-by", "-20", "--execute");
        assertThat(group("--describe", "--group", "g")).containsPattern("g +t +0 +30 +50 +20");
        assertThat(group("--delete-offsets", "--group", "g", "--topic", "t")).contains("Successful");
        assertThat(group("--delete", "--group", "g")).contains("was successful");
        assertThat(group("--list")).doesNotContain("g\n");
    }

    @Test
    void openTransactionsAreListedAndAborted(ClusterControl cluster) throws Exception {
        topics("--create", "--topic", "t", "--partitions", "1");
        KafkaClients clients = new KafkaClients(cluster.kafkaServers());
        try (var hanging = clients.producer(Map.of("transactional.id", "hanging"))) {
            hanging.initTransactions();
            hanging.beginTransaction();
            hanging.send(new ProducerRecord<>("t", "never committed")).get();

            assertThat(transactions("list")).containsPattern("hanging\\s+\\d\\s+\\d+\\s+Ongoing");
            assertThat(transactions("list", "--transactional-id-pattern", "h.*g"))
                    .contains("Ongoing");
            assertThat(transactions("list", "--transactional-id-pattern", "h")).doesNotContain("hanging");
            assertThat(transactions("describe", "--transactional-id", "hanging"))
                    .containsPattern("Ongoing.*t-0");
            assertThat(transactions("describe-producers", "--topic", "t", "--partition", "0"))
                    .containsPattern("\\d+\\s+0\\s+");
            // The transaction is not hanging, because its coordinator knows it.
            assertThat(transactions("find-hanging", "--topic", "t")).doesNotContainPattern("t\\s+0\\s");

            transactions("abort", "--topic", "t", "--partition", "0", "--start-offset", "0");
            assertThat(clients.readCommitted("t")).isEmpty();
            assertThatThrownBy(hanging::commitTransaction).isInstanceOf(ProducerFencedException.class);
        }
    }

    @Test
    void replicasAreMovedAndFound() throws Exception {
        topics("--create", "--topic", "t", "--partitions", "1");
        kafka.run(VerifiableProducer.class, "--topic", "t", "--max-messages", "50");
        String described = topics("--describe", "--topic", "t");
        var replicas = Pattern.compile("Replicas: (\\d),(\\d),(\\d)").matcher(described);
        assertThat(replicas.find()).as(described).isTrue();
        int free = 10
                - Integer.parseInt(replicas.group(1))
                - Integer.parseInt(replicas.group(2))
                - Integer.parseInt(replicas.group(3));
        List<String> target = List.of(replicas.group(1), replicas.group(2), String.valueOf(free));
        Path plan = Files.writeString(
                folder.resolve("plan.json"),
                "{\"version\": 1, \"partitions\": [{\"topic\": \"t\", \"partition\": 0, \"replicas\": " + target
                        + "}]}");

        assertThat(reassign("--execute", "--throttle", "1000000", "--reassignment-json-file", plan.toString()))
                .contains("Successfully started partition reassignment for t-0");
        String[] describe = {"--describe", "--entity-type", "brokers", "--entity-name", String.valueOf(free)};
        assertThat(configs(describe)).contains("follower.replication.throttled.rate=1000000");
        await().atMost(KafkaClients.DEADLINE)
                .untilAsserted(() -> assertThat(reassign("--verify", "--reassignment-json-file", plan.toString()))
                        .contains("Reassignment of partition t-0 is completed."));

        assertThat(configs(describe)).doesNotContain("throttled");
        assertThat(reassign("--list")).contains("No partition reassignments found.");
        assertThat(kafka.run(LogDirsCommand.class, "--describe", "--topic-list", "t", "--broker-list", free + ""))
                .contains("\"partition\":\"t-0\"");
        assertThat(kafka.run(BrokerApiVersionsCommand.class)).contains("(id: 4 rack: null", "Produce(0): 0 to 13");
    }

    private String topics(String... arguments) {
        return kafka.run(TopicCommand.class, arguments);
    }

    private String configs(String... arguments) {
        return kafka.run(ConfigCommand.class, arguments);
    }

    private String transactions(String... arguments) {
        return kafka.run(TransactionsCommand.class, arguments);
    }

    private String group(String... arguments) {
        return kafka.run(ConsumerGroupCommand.class, arguments);
    }

    private String reassign(String... arguments) {
        return kafka.run(ReassignPartitionsCommand.class, arguments);
    }
}
