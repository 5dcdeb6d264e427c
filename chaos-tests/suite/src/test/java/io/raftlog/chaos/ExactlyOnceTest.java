package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.chaos.SummingMember.Sum;
import io.raftlog.client.Consumer;
import io.raftlog.client.Producer;
import io.raftlog.client.ProducerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.common.JavaProgram;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.TestPorts;
import io.raftlog.tools.cluster.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills nodes and group members, and suspends members until the group evicts them. Each input record must still be
 * processed exactly once.
 */
@LongRunning("a soak with random kills; ScenarioTest checks transactions in CI")
class ExactlyOnceTest {
    private static final int SECONDS = Integer.getInteger("raftlog.exactly.once.seconds", 20);
    private static final long SEED = Long.getLong("raftlog.seed", System.nanoTime());
    private static final int PARTITIONS = 4;
    private static final int MEMBERS = 3;
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final Random random = new Random(SEED);
    private final List<Process> members = new ArrayList<>();

    @Test
    void eachNumberIsCopiedOnceAndTheRunningSumIsRight() throws Exception {
        System.out.println("raftlog.seed=" + SEED);
        LocalCluster cluster = LocalCluster.create(
                directory.resolve("cluster"),
                LocalCluster.Layout.DEFAULT
                        .withFirstPort(TestPorts.nextCluster())
                        .withConfig(Map.of("group.session.timeout.ms", "2000")));
        try (RaftlogClient client = started(cluster)) {
            for (String topic : List.of(SummingMember.NUMBERS, SummingMember.SUMS)) {
                client.admin()
                        .createTopic(NewTopic.of(topic).withPartitions(PARTITIONS))
                        .join();
            }
            for (int i = 0; i < MEMBERS; i++) {
                members.add(member(cluster));
            }
            await().atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(() -> members(client).size() == MEMBERS);
            AtomicBoolean stopped = new AtomicBoolean();
            Thread writer = new Thread(() -> write(client, stopped), "writer");
            writer.start();
            injectFaults(cluster, client);
            stopped.set(true);
            writer.join();

            await().atMost(DEADLINE)
                    .until(() -> lag(client) == 0
                            && client.admin().listTransactions().join().isEmpty());
            assertThat(members).as(this::memberOutput).allMatch(Process::isAlive);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                List<Long> numbers = read(client, SummingMember.NUMBERS, partition).stream()
                        .map(Long::valueOf)
                        .toList();
                assertThat(numbers).hasSizeGreaterThan(100);
                assertThat(read(client, SummingMember.SUMS, partition).stream().map(Sum::parse))
                        .as("partition " + partition)
                        .containsExactlyElementsOf(sums(numbers));
            }
        } finally {
            members.forEach(Process::destroyForcibly);
            cluster.destroy();
        }
    }

    /** Returns the combined output of all member processes. */
    private String memberOutput() {
        try (Stream<Path> files = Files.list(directory)) {
            StringBuilder all = new StringBuilder();
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                all.append(Files.readString(file)).append('\n');
            }
            return all.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RaftlogClient started(LocalCluster cluster) {
        cluster.start();
        return RaftlogClient.connect(cluster.bootstrapServers());
    }

    private Process member(LocalCluster cluster) throws IOException {
        return JavaProgram.of(SummingMember.class, cluster.bootstrapServers())
                .redirectOutput(directory
                        .resolve("member-" + random.nextLong() + ".log")
                        .toFile())
                .start();
    }

    private static void write(RaftlogClient client, AtomicBoolean stopped) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            for (long number = 1; !stopped.get(); number++) {
                // Send no key: a member processes the keyless records of a partition in offset order.
                producer.send(ProducerRecord.<String, String>of(SummingMember.NUMBERS, Long.toString(number))
                        .withPartition((int) (number % PARTITIONS)));
                if (number % 10 == 0) {
                    pause(10);
                }
            }
        }
    }

    private void injectFaults(LocalCluster cluster, RaftlogClient client) throws Exception {
        long end = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos();
        int first = random.nextInt(3);
        // Inject each of the three kinds of fault at least once, even if the time is up.
        for (int fault = first; fault < first + 3 || System.nanoTime() - end < 0; fault++) {
            pause(500 + random.nextInt(2_000));
            switch (fault % 3) {
                case 0 -> {
                    int victim = random.nextInt(MEMBERS);
                    members.get(victim).destroyForcibly();
                    members.set(victim, member(cluster));
                }
                case 1 -> {
                    int victim = 1 + random.nextInt(3);
                    cluster.kill(victim);
                    pause(random.nextInt(2_000));
                    cluster.restart(victim, DEADLINE, ready -> {});
                }
                default -> suspendUntilReplaced(client, members.get(random.nextInt(MEMBERS)));
            }
        }
    }

    /**
     * Suspends a member during a transaction, and resumes it after its partitions were reassigned. The member then
     * tries to commit offsets of partitions that it no longer owns.
     */
    private static void suspendUntilReplaced(RaftlogClient client, Process member) throws Exception {
        String clientId = SummingMember.clientId(member.toHandle());
        ConditionFactory soon =
                await().atMost(DEADLINE).pollInterval(Duration.ofMillis(10)).ignoreExceptions();
        soon.until(() -> {
            boolean writes = hasOpenTransaction(client, clientId);
            signal(writes ? "STOP" : "CONT", member);
            // Check again, because the transaction may have ended just before the signal arrived.
            return writes && hasOpenTransaction(client, clientId);
        });
        soon.until(() -> {
            List<GroupDescription.Member> group = members(client);
            return group.stream().noneMatch(other -> other.clientId().equals(clientId))
                    && group.stream().mapToInt(other -> other.assigned().size()).sum() == PARTITIONS;
        });
        signal("CONT", member);
    }

    private static boolean hasOpenTransaction(RaftlogClient client, String clientId) {
        Set<String> open = client.admin().listTransactions().join().stream()
                .filter(each -> each.state() == TransactionListing.State.OPEN)
                .flatMap(each -> each.member().stream())
                .map(TransactionListing.Member::memberId)
                .collect(Collectors.toSet());
        return members(client).stream()
                .anyMatch(each -> each.clientId().equals(clientId) && open.contains(each.memberId()));
    }

    private static List<GroupDescription.Member> members(RaftlogClient client) {
        return client.admin().describeGroup(SummingMember.GROUP).join().members();
    }

    private static void signal(String name, Process process) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                        .start()
                        .waitFor())
                .isZero();
    }

    private static void pause(int millis) {
        await().pollDelay(Duration.ofMillis(millis)).until(() -> true);
    }

    private static long lag(RaftlogClient client) {
        try {
            return client.admin().groupLag(SummingMember.GROUP).join().records().orElse(-1);
        } catch (CompletionException e) {
            return -1;
        }
    }

    private static List<String> read(RaftlogClient client, String topic, int number) {
        List<String> values = new ArrayList<>();
        TopicPartition partition = new TopicPartition(topic, number);
        try (Consumer<String, String> consumer =
                client.consumer(Serdes.string(), Serdes.string()).build()) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L);
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    private static List<Sum> sums(List<Long> numbers) {
        List<Sum> sums = new ArrayList<>();
        long sum = 0;
        for (long number : numbers) {
            sum += number;
            sums.add(new Sum(number, sum));
        }
        return sums;
    }
}
