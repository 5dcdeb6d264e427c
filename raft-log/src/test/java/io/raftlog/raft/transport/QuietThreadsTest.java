package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.raft.workaround.ApplySignal;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts how often a group's threads wake up. */
@Slow("watches the threads of real Raft servers")
class QuietThreadsTest {
    private static final UUID GROUP = new UUID(23, 4_711);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final int ENTRIES = 300;
    /** An election timeout so long that there are no elections and no heartbeats during a test. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
    /** The name of the per-group threads on which plain Ratis handles appends. */
    private static final String PER_GROUP_THREAD = "-server-thread";

    private static final FailStop FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    @TempDir
    private Path folder;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<RaftGroupHandle> groups = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeAll() throws IOException {
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    /** Ratis notifies its senders of each change of a commit index, several times for every entry. */
    @Test
    void aSenderSleepsOnceForEachEntryThatItSends() throws Exception {
        List<RaftMember> members = startGroup(NEVER);
        long before = sleeps();

        for (int entry = 0; entry < ENTRIES; entry++) {
            propose(members);
        }

        // If each notification woke the sender, there would be about 3.4 wake-ups per entry sent.
        double sent = (members.size() - 1.0) * ENTRIES;
        assertThat((sleeps() - before) / sent).isLessThan(2);
    }

    /**
     * One thread sends coalesced heartbeats for all idle groups, which keep their leaders. A stalled machine may wake
     * the senders or cause an election. The test then restarts its measurement. No measurement can pass unless
     * heartbeats are coalesced.
     */
    @Test
    void anIdleSenderKeepsSleeping() throws Exception {
        startGroup(ELECTION_TIMEOUT);
        // Wait for nine coalesced heartbeats, or three election timeouts. Without coalescing, a sender would wake six
        // times in that period.
        long heartbeats = 9L * hosts.size();
        var last = new AtomicReference<>(activity());
        var idleSince = new AtomicLong(sleepsOf("raft-heartbeats"));

        await().atMost(DEADLINE).until(() -> {
            long now = sleepsOf("raft-heartbeats");
            Activity activity = activity();
            if (!activity.equals(last.getAndSet(activity)) || activity.senderSleeps() == 0) {
                idleSince.set(sleepsOf("raft-heartbeats"));
            }
            return now - idleSince.get() >= heartbeats;
        });
    }

    /** Without these reports, the election timers of all idle groups would be read each second. */
    @Test
    void theFollowersOfAnIdleGroupReportItsCoalescedHeartbeats() throws Exception {
        startGroup(ELECTION_TIMEOUT);
        Set<RaftHost> reporting = ConcurrentHashMap.newKeySet();

        hosts.forEach(host -> host.activity().onHeartbeat(group -> reporting.add(host)));

        await().atMost(DEADLINE).until(() -> reporting.size() >= 2);
    }

    private record Activity(long term, long senderSleeps) {}

    private Activity activity() {
        return new Activity(term(), sleeps());
    }

    /** Ratis may ignore the first heartbeat that a read triggers, and wait for the group's next one. */
    @Test
    void aRequestedHeartbeatIsFollowedByMore() throws Exception {
        startGroup(ELECTION_TIMEOUT);
        long heartbeatsBefore = sleepsOf("raft-heartbeats");
        await().atMost(DEADLINE).until(() -> sleepsOf("raft-heartbeats") - heartbeatsBefore >= 5L * hosts.size());
        long before = sleeps();

        assertThat(leader().readBarrier()).succeedsWithin(DEADLINE);

        // The read alone accounts for one or two wake-ups of each sender.
        await().atMost(DEADLINE).until(() -> sleeps() - before >= 12);
    }

    private RaftGroupHandle leader() {
        return groups.stream()
                .filter(group -> group.status().leader())
                .findFirst()
                .orElseThrow();
    }

    /**
     * Ratis' own wake-up signal is lost if it arrives just before the apply thread waits. With that signal, the thread
     * would have to poll.
     */
    @Test
    void theApplyThreadSleepsUntilItIsSignalled() throws Exception {
        List<RaftMember> members = startGroup(NEVER);

        await().atMost(DEADLINE)
                .until(() -> threadsIn(ApplySignal.class, "await")
                                .filter(thread -> thread.getThreadName().endsWith("StateMachineUpdater"))
                                .count()
                        == members.size());
    }

    /** No timer has a thread, although the leader's loss is noticed only by the election timeout. */
    @Test
    void aSilentLeaderIsReplacedWithoutTheThreadsOfRatisTimers() throws Exception {
        List<RaftMember> members = startGroup(ELECTION_TIMEOUT);
        long heartbeatsBefore = sleepsOf("raft-heartbeats");
        await().atMost(DEADLINE).until(() -> sleepsOf("raft-heartbeats") - heartbeatsBefore >= 12L * hosts.size());

        assertThat(Stream.of(threads.dumpAllThreads(false, false)))
                .noneMatch(thread -> thread.getThreadName().endsWith("-FollowerState"));
        RaftHost leader = await().atMost(DEADLINE)
                .until(
                        () -> hosts.stream()
                                .filter(host -> host.status(GROUP).orElseThrow().leader())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
        hosts.remove(leader);
        leader.close();
        propose(members);
    }

    /** Plain Ratis has a pool of these threads for each group, and starts them when the node is busiest. */
    @Test
    void followersReplyOnThreadsThatAllGroupsShare() throws Exception {
        List<RaftMember> members = startGroup(NEVER);
        long before = sleepsOf(PER_GROUP_THREAD);

        for (int entry = 0; entry < ENTRIES; entry++) {
            propose(members);
        }

        assertThat(sleepsOf(PER_GROUP_THREAD) - before).isLessThan(ENTRIES / 10);
    }

    /** Plain Ratis wakes this thread for the leader's flush and for each follower's reply. */
    @Test
    void aLeadersEventThreadWakesAtMostOnceForAnEntry() throws Exception {
        List<RaftMember> members = startGroup(NEVER);
        long before = sleepsOf("-LeaderStateImpl");
        assertThat(before).isPositive();

        for (int entry = 0; entry < ENTRIES; entry++) {
            propose(members);
        }

        // It still commits an entry that a follower has forced before the leader.
        assertThat(sleepsOf("-LeaderStateImpl") - before).isLessThan(ENTRIES + ENTRIES / 10);
    }

    /** The total number of waits of all threads whose name contains this text. */
    private long sleepsOf(String name) {
        return Stream.of(threads.dumpAllThreads(false, false))
                .filter(thread -> thread.getThreadName().contains(name))
                .mapToLong(ThreadInfo::getWaitedCount)
                .sum();
    }

    private long term() {
        return hosts.get(0).status(GROUP).orElseThrow().term();
    }

    /** Starts a group that has a leader and an entry. */
    private List<RaftMember> startGroup(Duration electionTimeout) throws IOException {
        List<RaftMember> members = LoopbackMembers.of(3);
        for (RaftMember member : members) {
            hosts.add(start(member, electionTimeout));
        }
        for (RaftHost host : hosts) {
            host.addGroup(GROUP, members);
        }
        propose(members);
        return members;
    }

    private long sleeps() {
        return sleepsOf("raft-appends");
    }

    /** The group's threads that are in this method now. */
    private Stream<ThreadInfo> threadsIn(Class<?> type, String method) {
        String group = RaftGroupId.valueOf(GROUP).toString();
        return Stream.of(threads.dumpAllThreads(false, false))
                .filter(thread -> thread.getThreadName().contains(group))
                .filter(thread -> Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(type.getName())
                                && frame.getMethodName().equals(method)));
    }

    /** Replies to a command with the command itself. */
    private final class Echo implements ReplicatedStateMachine {
        @Override
        public void opened(RaftGroupHandle group) {
            groups.add(group);
        }

        @Override
        public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
            return command.duplicate();
        }
    }

    private void propose(List<RaftMember> members) {
        assertThat(hosts.get(0).submit(GROUP, members, ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE))
                .succeedsWithin(DEADLINE);
    }

    private RaftHost start(RaftMember member, Duration electionTimeout) throws IOException {
        return RaftHost.start(
                HostConfigs.of(
                        member.nodeId(),
                        folder.resolve("node-" + member.nodeId()),
                        member.address(),
                        electionTimeout,
                        FAIL),
                group -> new Echo());
    }
}
