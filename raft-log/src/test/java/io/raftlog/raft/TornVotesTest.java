package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.journal.VoteFile;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the members of a group from what a crash has left, in which one copy of the vote, and Ratis' own files, may be torn. */
@Slow("restarts three Raft servers")
class TornVotesTest {
    private static final UUID GROUP = new UUID(17, 42);
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int COMMANDS = 20;

    @TempDir
    private Path folder;

    private final Map<Integer, List<Integer>> applied = new ConcurrentHashMap<>();
    private final List<RaftMember> members = LoopbackMembers.of(3);

    @Test
    void aGroupWhoseVoteFilesAreAllTornElectsALeaderAndKeepsAcknowledgedEntries() throws Exception {
        Path live = folder.resolve("live");
        Path torn = folder.resolve("left");
        run(live, hosts -> {
            for (int command = 0; command < COMMANDS - 1; command++) {
                submit(hosts.get(command % hosts.size()), command);
            }
            elect(hosts.get(1));
            elect(hosts.get(2));
            submit(hosts.get(0), COMMANDS - 1);
            awaitAll(COMMANDS);
            copy(live, torn);
        });
        for (int node = 1; node <= 3; node++) {
            Path group = torn.resolve(node + "/" + GROUP);
            Files.write(group.resolve(VoteFile.FILE), new byte[VoteFile.COPY_BYTES], StandardOpenOption.WRITE);
            tear(group.resolve("current/raft-meta"), node);
            // Version 0.9.0 let Ratis force this file in each term.
            assertThat(group.resolve("current/raft-meta.conf")).doesNotExist();
            Files.writeString(group.resolve("current/raft-meta.conf"), "torn");
            Files.writeString(group.resolve("current/raft-meta.bootstrap"), "torn");
        }
        applied.clear();
        run(torn, hosts -> {
            assertThat(hosts).allSatisfy(host -> assertThat(host.quarantined()).isEmpty());
            submit(hosts.get(0), COMMANDS);
            awaitAll(COMMANDS + 1);
        });
    }

    @Test
    void aGroupThatWasWrittenBeforeTheCrashIsBusyBeforeItHasALeader() throws Exception {
        Path live = folder.resolve("live");
        run(live, hosts -> {
            elect(hosts.get(0));
            copy(live, folder.resolve("idle"));
            submit(hosts.get(0), 0);
            awaitAll(1);
            copy(live, folder.resolve("written"));
        });
        for (String left : List.of("idle", "written")) {
            try (RaftHost alone = start(folder.resolve(left + "/1"), members.get(0))) {
                assertThat(alone.activity().isBusy(GROUP)).as(left).isEqualTo(left.equals("written"));
            }
        }
    }

    private interface Scenario {
        void run(List<RaftHost> hosts) throws Exception;
    }

    private void run(Path directory, Scenario scenario) throws Exception {
        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (RaftMember member : members) {
                hosts.add(start(directory.resolve(String.valueOf(member.nodeId())), member));
            }
            for (RaftHost host : hosts) {
                host.addGroup(GROUP, members);
            }
            scenario.run(hosts);
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    private RaftHost start(Path directory, RaftMember member) throws IOException {
        Files.createDirectories(directory);
        List<Integer> commands = new CopyOnWriteArrayList<>();
        applied.put(member.nodeId(), commands);
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        directory,
                        member.address(), // Long enough that no election rewrites the vote files during the copy.
                        Duration.ofSeconds(15),
                        (reason, cause) -> {
                            throw new AssertionError(reason, cause);
                        }),
                groupId -> new ReplicatedStateMachine() {
                    private @Nullable RaftGroupHandle group;

                    @Override
                    public void opened(RaftGroupHandle handle) {
                        group = handle;
                    }

                    @Override
                    public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
                        commands.add(command.getInt(command.position()));
                        Objects.requireNonNull(group).announceCommit(position.index());
                        return command.duplicate();
                    }
                });
    }

    private void submit(RaftHost host, int command) {
        assertThat(host.submit(
                        GROUP, members, ByteBuffer.allocate(Integer.BYTES).putInt(0, command), DEADLINE))
                .succeedsWithin(DEADLINE);
    }

    private static void elect(RaftHost host) {
        await().pollInterval(Duration.ofMillis(500)).until(() -> {
            boolean leads =
                    host.status(GROUP).filter(RaftGroupStatus::leaderReady).isPresent();
            if (!leads) {
                host.startElection(GROUP);
            }
            return leads;
        });
    }

    private void awaitAll(int commands) {
        List<Integer> all = Stream.iterate(0, i -> i + 1).limit(commands).toList();
        // A command that is retried after a change of leader may be applied twice.
        await().untilAsserted(() -> assertThat(applied.values())
                .hasSize(3)
                .allSatisfy(of -> assertThat(of)
                        .isEqualTo(applied.get(1))
                        .satisfies(list ->
                                assertThat(list.stream().distinct().toList()).isEqualTo(all))));
    }

    /** Empties, shortens or deletes the file. */
    private static void tear(Path file, int way) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        switch (way) {
            case 1 -> Files.write(file, new byte[0]);
            case 2 -> Files.write(file, Arrays.copyOf(bytes, bytes.length / 3));
            default -> Files.delete(file);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path).toString()));
            }
        }
    }
}
