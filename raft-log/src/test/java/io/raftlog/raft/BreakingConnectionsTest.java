package io.raftlog.raft;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.NodeAddress;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests three Raft servers whose connections break every few kilobytes, at arbitrary points within a message. */
@Slow("breaks connections while hundreds of entries are replicated")
class BreakingConnectionsTest {
    private static final UUID GROUP = new UUID(3, 1);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final int MIN_COMMANDS = 300;
    private static final int MAX_COMMANDS = 30_000;
    private static final int MIN_BREAKS = 21;
    private static final int IN_FLIGHT = 30;
    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    @TempDir
    private Path folder;

    @Test
    void everyServerAppliesTheSameCommandsAndNoneIsMissing() throws Exception {
        List<NodeAddress> binds =
                LoopbackMembers.of(3).stream().map(RaftMember::address).toList();
        List<BreakingRelay> relays = new ArrayList<>();
        List<RaftMember> members = new ArrayList<>();
        List<RaftHost> hosts = new ArrayList<>();
        List<ConcurrentLinkedQueue<Integer>> applied = new ArrayList<>();
        try {
            for (int node = 1; node <= 3; node++) {
                var relay = new BreakingRelay(binds.get(node - 1).port(), 2_000, 60_000, node);
                relays.add(relay);
                members.add(new RaftMember(node, new NodeAddress("127.0.0.1", relay.port())));
            }
            for (int node = 1; node <= 3; node++) {
                var commands = new ConcurrentLinkedQueue<Integer>();
                applied.add(commands);
                RaftHost host = RaftHost.start(
                        HostConfigs.of(
                                node,
                                folder.resolve("node-" + node),
                                binds.get(node - 1),
                                Duration.ofMillis(500),
                                FAIL),
                        id -> (position, command) -> {
                            commands.add(command.duplicate().getInt());
                            return command;
                        });
                hosts.add(host);
                host.addGroup(GROUP, members);
            }

            int submitted = 0;
            while (submitted < MIN_COMMANDS
                    || relays.stream().mapToInt(BreakingRelay::broken).sum() < MIN_BREAKS) {
                assertThat(submitted).as("the relays break connections").isLessThan(MAX_COMMANDS);
                List<CompletableFuture<ByteBuffer>> pending = new ArrayList<>();
                for (int i = 0; i < IN_FLIGHT; i++) {
                    var command = ByteBuffer.allocate(300).putInt(0, submitted++);
                    pending.add(hosts.get(i % 3).submit(GROUP, members, command, DEADLINE));
                }
                for (CompletableFuture<ByteBuffer> reply : pending) {
                    reply.get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                }
            }

            // Stop breaking connections. Otherwise a follower could never catch up if its backlog is larger than a
            // connection carries before it breaks.
            relays.forEach(BreakingRelay::heal);
            int total = submitted;
            await().untilAsserted(() -> {
                List<Integer> order = List.copyOf(applied.get(0));
                assertThat(applied.get(1)).containsExactlyElementsOf(order);
                assertThat(applied.get(2)).containsExactlyElementsOf(order);
                assertThat(new HashSet<>(order)).hasSize(total);
            });
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
            for (BreakingRelay relay : relays) {
                relay.close();
            }
        }
    }
}
