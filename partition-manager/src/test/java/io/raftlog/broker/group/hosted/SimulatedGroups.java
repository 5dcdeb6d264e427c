package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.cluster.MetadataGroup;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.transaction.TransactionCommands;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.budget.UserShare;
import io.raftlog.common.Futures;
import io.raftlog.metadata.GroupLog;
import io.raftlog.metadata.MemoryGroupLog;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.OwnedPartitions;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.Subscription;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates the coordinators of two nodes that share an in-memory group log. Time is virtual, and nothing runs until
 * the test steps it. Node 0 is the first leader.
 */
final class SimulatedGroups {
    static final String GROUP = "g";
    static final String TOPIC = "t";
    static final int SESSION_MS = 5_000;
    static final int HEARTBEAT_MS = 1_000;
    static final Duration RETENTION = Duration.ofHours(1);

    private static final Authorizer USERS_HAVE_SHARES = new Authorizer() {
        @Override
        public boolean allows(Caller caller, Permission permission) {
            return true;
        }

        @Override
        public String owner(Caller caller) {
            return caller.isAnonymous() ? UserShare.NO_OWNER : caller.principal();
        }
    };

    final VirtualEnvironment world = new VirtualEnvironment();
    final MemoryGroupLog log = new MemoryGroupLog();
    private final Deque<Runnable> lifecycle = new ArrayDeque<>();
    private final List<HostedGroups> nodes = new ArrayList<>();
    private final UUID topicId;
    private int leader;

    SimulatedGroups(int partitions) {
        this(partitions, new GroupLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE));
    }

    SimulatedGroups(int partitions, GroupLimits limits) {
        this(partitions, limits, RETENTION);
    }

    SimulatedGroups(int partitions, GroupLimits limits, Duration retention) {
        topicId = log.createTopic(TOPIC, partitions).topicId();
        for (int i = 0; i < 2; i++) {
            nodes.add(new HostedGroups(
                    new GroupSettings(
                            Duration.ofMillis(HEARTBEAT_MS),
                            Duration.ofMillis(SESSION_MS),
                            limits,
                            retention,
                            Map.of("group.initial.rebalance.delay.ms", 500)),
                    USERS_HAVE_SHARES,
                    log.images,
                    world::open,
                    lifecycle::add,
                    (delay, action) -> {
                        lifecycle.add(action);
                        return () -> {};
                    },
                    Runnable::run,
                    () -> {}));
        }
        nodes.forEach(node ->
                node.connect((partition, call) -> CompletableFuture.completedFuture(QueueStatus.getDefaultInstance())));
        coordinator().began(log.leader());
        settle();
    }

    HostedGroups coordinator() {
        return nodes.get(leader);
    }

    /** Returns the coordinator of the node that is not the leader. It may still believe that it is the leader. */
    HostedGroups other() {
        return nodes.get(1 - leader);
    }

    PartitionId partition(int number) {
        return new PartitionId(topicId, number);
    }

    /** Runs all queued tasks without committing any proposal. */
    void run() {
        boolean more = true;
        while (more) {
            Runnable next = lifecycle.poll();
            if (next != null) {
                next.run();
            }
            more = world.step() || next != null;
        }
    }

    /** Runs tasks and commits proposals until nothing is left to do. */
    void settle() {
        run();
        while (log.waiting() > 0) {
            log.apply(1);
            run();
        }
    }

    void advance(long ms) {
        world.advance(ms);
        run();
    }

    /** Makes the other node the leader. Unless the former leader is notified, it still believes that it leads. */
    void failOver(int survivors, boolean formerIsNotified) {
        GroupLog leaderLog = log.failOver(survivors);
        HostedGroups former = coordinator();
        leader = 1 - leader;
        if (formerIsNotified) {
            former.ended();
        }
        // As in a real node, ended() precedes began().
        coordinator().ended();
        coordinator().began(leaderLog);
        run();
    }

    /**
     * Returns a request handler for the current coordinator. Its proposals are applied immediately, and it has no
     * timeouts.
     */
    GroupHandler handler(LeaderQueries leaders) {
        MetadataGroup direct = new MetadataGroup() {
            @Override
            public CompletableFuture<MetadataReply> propose(Command command) {
                return CompletableFuture.completedFuture(log.apply(command));
            }

            @Override
            public int leaderId() {
                return 1;
            }
        };
        RequestTimer never = (delay, action) -> () -> {};
        InstantSource clock = () -> Instant.ofEpochMilli(world.nowMs());
        var commands = new TransactionCommands(direct);
        var transactions = new TransactionCoordinator(
                commands,
                new TransactionGate(log.images, commands, never, Runnable::run, clock),
                log.images,
                new TransactionLimits(Duration.ofHours(1), Duration.ofDays(7), 1 << 20),
                () -> CompletableFuture.completedFuture(1_000L),
                clock);
        var metadata = new MetadataAccess(direct, log.images, Duration.ZERO, never, Runnable::run);
        return new GroupHandler(
                1, coordinator(), transactions, metadata, leaders, coordinator().settings(), clock, () -> 0);
    }

    Offset offset(int partition, long offset) {
        return new Offset(partition(partition), TOPIC, offset, -1, "");
    }

    CompletableFuture<Map<PartitionId, Refusal>> commit(Optional<MemberEpoch> member, int partition, long offset) {
        return coordinator()
                .commit(new Commit(
                        GROUP,
                        member,
                        List.of(offset(partition, offset)),
                        false,
                        Optional.empty(),
                        UserShare.NO_OWNER));
    }

    /** Commits offsets as a client that is not a group member. */
    CompletableFuture<Map<PartitionId, Refusal>> commit(String groupId, List<Offset> offsets) {
        return coordinator()
                .commit(new Commit(groupId, Optional.empty(), offsets, false, Optional.empty(), UserShare.NO_OWNER));
    }

    CompletableFuture<Map<PartitionId, Refusal>> reset(String groupId, List<Offset> offsets) {
        return coordinator()
                .reset(groupId, offsets, List.of(), Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"));
    }

    CompletableFuture<GroupHeartbeatResponse> heartbeat(UUID memberId, int epoch, Set<PartitionId> owned) {
        return send(coordinator(), heartbeatRequest(memberId, epoch, owned));
    }

    static CompletableFuture<GroupHeartbeatResponse> send(HostedGroups node, GroupHeartbeatRequest.Builder request) {
        return node.heartbeat(request.build(), Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"));
    }

    static GroupHeartbeatRequest.Builder heartbeatRequest(UUID memberId, int epoch, Set<PartitionId> owned) {
        var request = GroupHeartbeatRequest.newBuilder()
                .setGroupId(GROUP)
                .setMemberId(ByteStrings.of(memberId))
                .setMemberEpoch(epoch)
                .setClientId("test");
        return epoch == GroupCoordinator.JOIN_EPOCH
                ? request.setRebalanceTimeoutMs(60_000)
                        .setSubscription(Subscription.newBuilder().addTopics(TOPIC))
                        .setOwned(OwnedPartitions.getDefaultInstance())
                : request.setOwned(OwnedPartitions.newBuilder()
                        .addAllPartitions(
                                owned.stream().map(Protos::partitionId).toList()));
    }

    /** The committed offsets, as a working coordinator returns them. */
    GroupOffsets offsets() {
        return await(coordinator().offsets(GROUP, Optional.empty()));
    }

    HostedGroups.Usage usage() {
        return await(coordinator()
                .submit(epoch -> epoch.read(
                        "usage", (operations, end) -> operations.capacity().usage())));
    }

    Optional<GroupInfo> describe() {
        CompletableFuture<GroupInfo> response = coordinator().describe(GROUP);
        return awaitRefusal(response).isPresent() ? Optional.empty() : Optional.of(response.join());
    }

    /** Runs all pending work, and returns the result of a request that must have succeeded. */
    <T> T await(CompletableFuture<T> response) {
        settle();
        assertThat(response).isDone();
        return response.join();
    }

    /** Runs all pending work, and returns why the request was refused; empty if it succeeded. */
    Optional<Refusal> awaitRefusal(CompletableFuture<?> response) {
        return await(response.handle((result, failure) ->
                Optional.ofNullable(failure).map(error -> ((RequestException) Futures.cause(error)).refusal())));
    }

    Optional<ErrorCode> awaitError(CompletableFuture<?> response) {
        return awaitRefusal(response).map(Refusal::code);
    }
}
