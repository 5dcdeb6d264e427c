package io.raftlog.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Slow("delays a membership change on four Raft servers")
class PromotedListenerTest {
    private static final UUID GROUP = new UUID(17, 45);
    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(400);
    /** The delay of the promotion, which exceeds the election timeout. */
    private static final Duration DELAY = Duration.ofMillis(700);

    private static final int JOINING = 4;

    @TempDir
    private Path folder;

    /**
     * The test's hook for delaying a configuration change. Ratis logs the change here under the replica's lock, before
     * it stops the new member's election timer.
     */
    private final Logger members = (Logger) LoggerFactory.getLogger(RaftServer.Division.class);

    private final DelayingAppender appender = new DelayingAppender();
    private Level level;

    @BeforeEach
    void slowDown() {
        level = members.getLevel();
        members.setLevel(Level.INFO);
        appender.start();
        members.addAppender(appender);
    }

    @AfterEach
    void undo() {
        members.detachAppender(appender);
        members.setLevel(level);
    }

    @Test
    void aNewMemberKeepsWorkingHoweverLongItsPromotionTakes() throws Exception {
        List<RaftMember> all = LoopbackMembers.of(JOINING);
        List<RaftMember> before = all.subList(0, 3);
        List<RaftMember> after = List.of(all.get(0), all.get(1), all.get(3));
        List<RaftHost> hosts = new ArrayList<>();
        try {
            for (RaftMember member : all) {
                hosts.add(start(member));
            }
            for (RaftHost host : hosts.subList(0, 3)) {
                host.addGroup(GROUP, before);
            }
            assertThat(hosts.get(0).submit(GROUP, before, ByteBuffer.wrap(new byte[3]), DEADLINE))
                    .succeedsWithin(DEADLINE);
            RaftHost joining = hosts.get(3);
            joining.joinGroup(GROUP, before, all.get(3).address());

            await().atMost(DEADLINE).until(() -> {
                // Retry on each poll, because the leader aborts the change if the new member catches up slowly.
                hosts.subList(0, 3).forEach(host -> host.setMembers(GROUP, after));
                return joining.membership(GROUP)
                        .filter(known -> known.settled() && known.voters().contains(JOINING))
                        .isPresent();
            });
            assertThat(appender.times).hasPositiveValue();
            // Remove the delay, which would otherwise slow every later configuration change of this member.
            members.detachAppender(appender);
            // Stop one of the old members, so that no entry can be committed without the new member.
            hosts.get(1).close();
            assertThat(hosts.get(0).submit(GROUP, after, ByteBuffer.wrap(new byte[3]), DEADLINE))
                    .succeedsWithin(DEADLINE);
        } finally {
            for (RaftHost host : hosts) {
                host.close();
            }
        }
    }

    private RaftHost start(RaftMember member) throws IOException {
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        ELECTION_TIMEOUT,
                        (reason, cause) -> {
                            throw new AssertionError(reason, cause);
                        }),
                groupId -> (position, command) -> command);
    }

    /** Delays the new member's configuration change beyond its election timeout. */
    private static final class DelayingAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
        private final AtomicInteger times = new AtomicInteger();

        @Override
        protected void append(ILoggingEvent event) {
            String message = event.getFormattedMessage();
            if (message.startsWith("n" + JOINING + "@") && message.contains("set configuration")) {
                long end = System.nanoTime() + DELAY.toNanos();
                while (System.nanoTime() - end < 0) {
                    LockSupport.parkNanos(end - System.nanoTime());
                }
                times.incrementAndGet();
            }
        }
    }
}
