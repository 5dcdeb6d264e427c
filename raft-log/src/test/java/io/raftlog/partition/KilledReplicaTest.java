package io.raftlog.partition;

import static io.raftlog.raft.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.PartitionId;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.tier.Slow;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three replicas as separate processes and kills one at a time, while an idempotent producer writes and retries.
 */
@Slow("starts six processes, one after the other")
class KilledReplicaTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final UUID partition = new PartitionId(PartitionId.toTopicId(UUID.randomUUID()), 0).asUuid();
    private final List<Integer> ports = LoopbackMembers.of(3).stream()
            .map(member -> member.address().port())
            .toList();
    private final Replica[] replicas = new Replica[4];
    private int leader = 1;

    private record Replica(Process process, BufferedWriter requests, BufferedReader responses) {
        /** Sends a request and returns the response; empty if the process is dead, which leaves the outcome unknown. */
        Optional<String> call(String request) {
            try {
                requests.write(request + "\n");
                requests.flush();
                return Optional.ofNullable(responses.readLine());
            } catch (IOException dead) {
                return Optional.empty();
            }
        }
    }

    @AfterEach
    void killAll() {
        for (int node = 1; node <= 3; node++) {
            kill(node);
        }
    }

    @Test
    void everyRecordIsStoredOnceAndInOrderWhicheverReplicaIsKilled() {
        IntStream.rangeClosed(1, 3).forEach(this::start);
        int records = 180;
        int victim = 0;
        appendUntilAcknowledged(0);
        // In Ratis, a replica that has never had an entry cannot vote (RATIS-1995).
        IntStream.rangeClosed(1, 3).forEach(this::awaitFirstEntry);
        for (int sequence = 1; sequence < records; sequence++) {
            if (sequence % 60 == 30) {
                victim = leader;
                // Kill the process asynchronously, so that it dies during a request.
                ProcessHandle handle = replicas[victim].process().toHandle();
                Thread killer = new Thread(handle::destroyForcibly);
                killer.start();
            }
            if (sequence % 60 == 50) {
                kill(victim);
                start(victim);
            }
            appendUntilAcknowledged(sequence);
        }

        List<String> expected =
                IntStream.range(0, records).mapToObj(i -> i + "=v" + i).toList();
        assertThat(callLeader("read", "\\d.*")).isEqualTo(String.join(" ", expected));
    }

    private void awaitFirstEntry(int node) {
        await().until(() -> replicas[node].call("status").orElse("dead"), status -> status.contains("logEndOffset=1,"));
    }

    private void appendUntilAcknowledged(int sequence) {
        String response = callLeader("append " + sequence + " v" + sequence, "appended .*");
        assertThat(response).isEqualTo("appended " + sequence);
    }

    /** Sends the request to the replicas in turn until one gives the expected response. */
    private String callLeader(String request, String expectedPattern) {
        try {
            return await().pollInSameThread()
                    .until(() -> tryLeader(request, expectedPattern), Optional::isPresent)
                    .orElseThrow();
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("no leader responded to \"" + request + "\": " + statuses(), e);
        }
    }

    private Optional<String> tryLeader(String request, String expectedPattern) {
        Optional<String> response = replicas[leader].call(request);
        if (response.isPresent() && response.get().matches(expectedPattern)) {
            return response;
        }
        assertThat(response.orElse("refused NOT_LEADER")).matches("refused (NOT_LEADER|LEADERSHIP_LOST)");
        leader = leader % 3 + 1;
        return Optional.empty();
    }

    private String statuses() {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(node -> node + ": " + replicas[node].call("status").orElse("dead"))
                .collect(Collectors.joining("; "));
    }

    private void start(int node) {
        try {
            var command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx256m",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC",
                    "-cp",
                    System.getProperty("java.class.path"),
                    ReplicaProcess.class.getName(),
                    String.valueOf(node),
                    directory.resolve("node-" + node).toString(),
                    partition.toString()));
            ports.forEach(port -> command.add(String.valueOf(port)));
            Process process = new ProcessBuilder(command)
                    .redirectError(directory.resolve("node-" + node + ".err").toFile())
                    .start();
            replicas[node] = new Replica(process, process.outputWriter(UTF_8), process.inputReader(UTF_8));
            String response = replicas[node].responses().readLine();
            assertThat(response)
                    .as(() -> "node " + node + " logged: " + errorsOf(node))
                    .isEqualTo("ready");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String errorsOf(int node) {
        try {
            return Files.readString(directory.resolve("node-" + node + ".err"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void kill(int node) {
        Replica replica = replicas[node];
        if (replica != null) {
            replica.process().destroyForcibly();
            try {
                assertThat(replica.process().waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS))
                        .isTrue();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
