package io.raftlog.raft.transport;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.JournalDisk;
import io.raftlog.raft.LoopbackMembers;
import io.raftlog.raft.PlainLogMachine;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.Steps;
import io.raftlog.raft.host.RaftHost;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import jdk.jfr.consumer.RecordingStream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group costs no thread, and an idle one no step. Its heartbeats do not depend on the disk. */
@Slow("watches real Raft servers")
class QuietThreadsTest {
    private static final UUID GROUP = new UUID(23, 4_711);
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final int ENTRIES = 100;
    /** An election timeout so long that there are no elections and no heartbeats during a test. */
    private static final Duration NEVER = Duration.ofMinutes(10);

    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    @TempDir
    private Path folder;

    private final List<JournalDisk> disks = new ArrayList<>();
    private final AtomicLong coalescedHeartbeats = new AtomicLong();
    private final List<RaftMember> members = LoopbackMembers.of(3);
    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<RaftGroupHandle> groups = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeAll() throws IOException {
        disks.forEach(JournalDisk::resume);
        for (RaftHost host : hosts) {
            host.close();
        }
    }

    /** Ratis notifies its appenders of each change of a commit index, several times for every entry. */
    @Test
    void anEntryCostsOneRequestToEachFollower() throws Exception {
        startGroup(NEVER);
        long before = requests();

        for (int entry = 0; entry < ENTRIES; entry++) {
            propose();
        }

        assertThat(requests() - before).isBetween((long) ENTRIES, 2L * ENTRIES + ENTRIES / 10);
    }

    /**
     * One thread sends coalesced heartbeats for all idle groups, which keep their leaders. A stalled machine may wake
     * the appenders or cause an election. The test then restarts its measurement. No measurement can pass unless
     * heartbeats are coalesced.
     */
    @Test
    void anIdleGroupSendsNoRequestsOfItsOwn() throws Exception {
        startGroup(ELECTION_TIMEOUT);
        var last = new AtomicReference<>(activity());
        var idleSince = new AtomicLong(coalescedHeartbeats.get());

        // Nine heartbeats to each follower take three election timeouts, in which an appender would send six.
        await().until(() -> {
            long now = coalescedHeartbeats.get();
            Activity activity = activity();
            if (!activity.equals(last.getAndSet(activity))) {
                idleSince.set(coalescedHeartbeats.get());
            }
            return now - idleSince.get() >= 2 * 9;
        });
    }

    /** Without these reports, the election timers of all idle groups would be read each second. */
    @Test
    void theFollowersOfAnIdleGroupReportItsCoalescedHeartbeats() throws Exception {
        startGroup(ELECTION_TIMEOUT);
        Set<RaftHost> reporting = ConcurrentHashMap.newKeySet();

        hosts.forEach(host -> host.activity().onHeartbeat(group -> reporting.add(host)));

        await().until(() -> reporting.size() >= 2);
    }

    private record Activity(long term, long requests) {}

    private Activity activity() {
        return new Activity(term(), requests());
    }

    /** Ratis may ignore the first heartbeat that a read triggers, and wait for the group's next one. */
    @Test
    void aRequestedHeartbeatIsFollowedByMore() throws Exception {
        startGroup(ELECTION_TIMEOUT);
        await().until(() -> coalescedHeartbeats.get() >= 4);
        long before = requests();

        assertThat(groups.get(hosts.indexOf(leader())).readBarrier()).succeedsWithin(DEADLINE);

        // The read alone accounts for one or two requests to each follower.
        await().until(() -> requests() - before >= 8);
    }

    /** No timer has a thread, although the leader's loss is noticed only by the election timeout. */
    @Test
    void aGroupElectsReplicatesAndAppliesWithoutThreadsOfItsOwn() throws Exception {
        List<String> started = new CopyOnWriteArrayList<>();
        try (var recording = new RecordingStream()) {
            recording.enable("jdk.ThreadStart");
            recording.onEvent(event -> started.add(event.getThread("thread").getJavaName()));
            recording.startAsync();

            startGroup(ELECTION_TIMEOUT);
            RaftHost leader = leader();
            hosts.remove(leader);
            leader.close();
            propose();
            recording.stop();
        }

        // Ratis names each thread of a replica after its group, or after its pool.
        String group = RaftGroupId.valueOf(GROUP).toString();
        assertThat(started)
                .anyMatch(name -> name.startsWith("raftlog-loop"))
                .noneMatch(name ->
                        name.contains(group) || name.contains("-server-thread") || name.contains("-client-thread"));
    }

    /** The leader forces its journal on the loop that also has its appenders. */
    @Test
    void aHungFsyncSilencesNoHeartbeatAndStartsNoElection() throws Exception {
        startGroup(ELECTION_TIMEOUT.multipliedBy(2));
        RaftHost leader = leader();
        JournalDisk disk = disks.get(hosts.indexOf(leader));
        long term = term();
        await().until(() -> {
            disk.resume();
            propose();
            var hanging = disk.hang();
            leader.submit(GROUP, members, ByteBuffer.allocate(1), DEADLINE);
            assertThat(hanging).succeedsWithin(DEADLINE);
            return disk.lastForceWasOnLoop();
        });

        // A read needs heartbeats of the group itself. A follower would stand after 3.3 seconds of silence.
        assertThat(groups.get(hosts.indexOf(leader)).readBarrier()).succeedsWithin(DEADLINE);
        await().during(ELECTION_TIMEOUT.multipliedBy(4))
                .failFast("an election has begun", () -> term() != term)
                .until(() -> leader.status(GROUP).orElseThrow().leader());

        disk.resume();
        propose();
        assertThat(term()).isEqualTo(term);
    }

    private RaftHost leader() {
        return await().until(
                        () -> hosts.stream()
                                .filter(host -> host.status(GROUP).orElseThrow().leader())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private long term() {
        return hosts.stream()
                .mapToLong(host -> host.status(GROUP).orElseThrow().term())
                .max()
                .orElseThrow();
    }

    /** The number of appends and heartbeats that the current leader's appenders have sent. */
    private long requests() {
        try {
            return Steps.of(leader(), GROUP)
                    .call(replica -> ((RaftServerImpl) replica)
                            .getRole()
                            .getLeaderState()
                            .map(QuietThreadsTest::requestsOf)
                            .orElse(0L))
                    .orTimeout(DEADLINE.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long requestsOf(Object leaderState) {
        try {
            var appenders = leaderState.getClass().getDeclaredMethod("getLogAppenders");
            appenders.setAccessible(true);
            return ((Stream<?>) appenders.invoke(leaderState))
                    .mapToLong(appender -> ((PipelinedLogAppender) appender).getCallId())
                    .sum();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis has changed", e);
        }
    }

    /** Starts a group that has a leader and an entry. */
    private void startGroup(Duration electionTimeout) throws IOException {
        for (RaftMember member : members) {
            var disk = new JournalDisk();
            disks.add(disk);
            Path directory = folder.resolve("node-" + member.nodeId());
            RaftHost host = RaftHost.start(HostConfigs.on(disk, directory, member, electionTimeout), _ -> new Echo());
            host.activity().onHeartbeat(_ -> coalescedHeartbeats.incrementAndGet());
            hosts.add(host);
        }
        for (RaftHost host : hosts) {
            host.addGroup(GROUP, members);
        }
        propose();
    }

    private final class Echo extends PlainLogMachine {
        @Override
        public void opened(RaftGroupHandle group) {
            groups.add(group);
        }
    }

    private void propose() {
        assertThat(hosts.getFirst().submit(GROUP, members, ByteBuffer.wrap(new byte[] {1, 2, 3}), DEADLINE))
                .succeedsWithin(DEADLINE);
    }
}
