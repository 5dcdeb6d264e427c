package io.raftlog.raft.ratis;

import io.raftlog.budget.HeapShare;
import io.raftlog.budget.SlotPool;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Routes a proposal to its group's leader. It tries the members in turn, follows leader hints, and retries until the
 * deadline.
 *
 * <p>A proposal waits in two {@linkplain ProposalQueue queues}. The sender's queue provides back-pressure. The leader's
 * queue bounds the total load from all senders. An attempt has no
 * timeout of its own, because resending the proposal would only add to the load of a slow leader. It ends when the
 * leader responds or its connection breaks.
 *
 * <pre>
 * forwarded proposal:  group id 16 | proposal number 8 | timeout in milliseconds 4 | command
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class ProposalRouter {
    private static final long RETRY_BACKOFF_MS = 50;
    private static final int HEADER_BYTES = 3 * Long.BYTES + Integer.BYTES;

    /**
     * Caps the timeout that another node requests for a forwarded proposal, because a pending proposal takes up room in
     * the queue.
     */
    private static final int MAX_TIMEOUT_MS = 60_000;

    /** The estimated heap bytes that a pending proposal uses in addition to its command. */
    private static final int OVERHEAD_BYTES = 512;

    /** The byte limit is at least 2 MiB, so that the largest command fits into an empty queue on any heap. */
    private static final ProposalQueue.Limits SENDER_LIMITS =
            new ProposalQueue.Limits(128, 10_000, Math.max(2 << 20, HeapShare.PROPOSALS.bytes()));

    /**
     * The limits of the leader's queue. The in-flight limit is far below Ratis' limit of 4,096 pending requests, to
     * leave room for the group's own proposals. This queue needs no heap share: its commands are already counted,
     * either in this node's sender queue or as frames of the Raft port.
     */
    private static final ProposalQueue.Limits LEADER_LIMITS = new ProposalQueue.Limits(256, 2_048, 16 << 20);

    /** The sender id that marks a proposal as made on this node. */
    private static final int LOCAL = 0;

    /** Starts the proposals, retries them and ends them at their timeouts. None of that blocks. */
    private final ScheduledThreadPoolExecutor thread =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raft-proposals"));

    private final ProposalQueue<ByteBuffer> outgoing = new ProposalQueue<>(SENDER_LIMITS, thread, thread::schedule);
    private final ProposalQueue<ProposalResponse> incoming =
            new ProposalQueue<>(LEADER_LIMITS, thread, thread::schedule);
    /** Numbers this node's proposals. It starts at random, so that a restarted node does not repeat a number. */
    private final AtomicLong numbers =
            new AtomicLong(ThreadLocalRandom.current().nextLong());

    private final Supplier<RaftServer> server;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final Map<UUID, Integer> lastLeaders = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /** @param server supplies this node's Raft server; it must be available before the first proposal */
    public ProposalRouter(Supplier<RaftServer> server) {
        this.server = server;
        thread.setRemoveOnCancelPolicy(true);
    }

    /**
     * Submits a command to the group's leader, without blocking. The future fails with {@link
     * ProposalRejectedException} if the command had no effect. After any other failure, the outcome is unknown.
     */
    public CompletableFuture<ByteBuffer> submit(
            UUID groupId, List<RaftMember> members, ByteBuffer command, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        var id = new ProposalQueue.Id(LOCAL, numbers.incrementAndGet());
        return outgoing.add(id, OVERHEAD_BYTES + command.remaining(), timeout, () -> {
            var submission = new Submission(id, groupId, members, command, deadline);
            int leader = lastLeaders.getOrDefault(groupId, 0);
            submission.send(members.stream()
                    .filter(member -> member.nodeId() == leader)
                    .findFirst()
                    .orElseGet(() -> submission.member(0)));
            return submission.result;
        });
    }

    /** Handles a command that another node has forwarded. Never blocks. */
    public CompletableFuture<ByteString> handle(int nodeId, ByteString proposal) {
        ByteBuffer bytes = proposal.asReadOnlyByteBuffer();
        if (bytes.remaining() < HEADER_BYTES) {
            return CompletableFuture.failedFuture(new IOException("a proposal of " + bytes.remaining() + " bytes"));
        }
        var groupId = new UUID(bytes.getLong(), bytes.getLong());
        var id = new ProposalQueue.Id(nodeId, bytes.getLong());
        var timeout = Duration.ofMillis(Math.min(bytes.getInt(), MAX_TIMEOUT_MS));
        return enqueue(id, groupId, bytes.slice(), timeout).thenApply(ProposalResponse::encode);
    }

    /** Returns the id of the node that forwarded this message, or empty if the message was proposed on this node. */
    public static OptionalInt forwarderOf(Message message) {
        return message instanceof Proposed proposed && proposed.nodeId != LOCAL
                ? OptionalInt.of(proposed.nodeId)
                : OptionalInt.empty();
    }

    /** Returns the usage of the sender's queue and of the leader's queue, keyed by the queue's name in the metrics. */
    public Map<String, Supplier<SlotPool.Usage>> queueUsage() {
        return Map.of("outgoing_proposals", outgoing::usage, "incoming_proposals", incoming::usage);
    }

    /** The estimated heap bytes used by the pending proposals that this node has submitted. */
    public long pendingBytes() {
        return outgoing.pendingBytes();
    }

    public void close() {
        closed = true;
        outgoing.close();
        incoming.close();

        thread.shutdownNow();
    }

    private CompletableFuture<ProposalResponse> enqueue(
            ProposalQueue.Id id, UUID groupId, ByteBuffer command, Duration timeout) {
        return incoming.add(id, command.remaining(), timeout, () -> proposeHere(id.nodeId(), groupId, command))
                .exceptionallyCompose(failure -> Futures.cause(failure) instanceof ProposalRejectedException rejected
                        ? CompletableFuture.completedFuture(
                                new ProposalResponse.Rejected(String.valueOf(rejected.getMessage())))
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<ProposalResponse> proposeHere(int nodeId, UUID groupId, ByteBuffer command) {
        var proposed = new Proposed(nodeId, Bytes.share(command));
        try {
            OwnedReplica group =
                    ((PeerTransport) server.get().getServerRpc()).replicas().get(RaftGroupId.valueOf(groupId));
            return RatisGroup.submit(
                            group, clientId, callIds.incrementAndGet(), proposed, RaftClientRequest.writeRequestType())
                    .thenApply(reply -> responseOf(reply, proposed));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Wraps a command, and records whether Ratis has read its bytes. If Ratis has not, the command cannot be in the
     * Raft log, so a failed proposal definitely had no effect.
     */
    private static final class Proposed implements Message {
        private final int nodeId;
        private final ByteString command;
        private volatile boolean read;

        Proposed(int nodeId, ByteString command) {
            this.nodeId = nodeId;
            this.command = command;
        }

        @Override
        public ByteString getContent() {
            read = true;
            return command;
        }
    }

    private static ProposalResponse responseOf(RaftClientReply reply, Proposed proposed) {
        if (reply.isSuccess()) {
            return new ProposalResponse.Applied(Bytes.buffer(reply.getMessage().getContent()));
        }
        // A leader that steps down also returns NotLeaderException for commands that are already in its log. So the
        // sender is redirected only if Ratis has not read the command's bytes, which proves that the command is not in
        // the log.
        if (reply.getException() instanceof NotLeaderException notLeader && !proposed.read) {
            RaftPeer suggested = notLeader.getSuggestedLeader();
            return suggested == null
                    ? new ProposalResponse.NotLeader(0, "")
                    : new ProposalResponse.NotLeader(PeerIds.nodeId(suggested.getId()), suggested.getAddress());
        }
        if (reply.getException() instanceof StateMachineException rejected) {
            Throwable reason = rejected.getCause() == null ? rejected : rejected.getCause();
            return new ProposalResponse.Rejected(String.valueOf(reason.getMessage()));
        }
        throw new CompletionException(reply.getException());
    }

    /** The attempts to deliver one command to the leader. */
    private final class Submission {
        private final ProposalQueue.Id id;
        private final UUID groupId;
        private final List<RaftMember> members;
        private final ByteBuffer command;
        private final long deadlineNanos;
        private final CompletableFuture<ByteBuffer> result = new CompletableFuture<>();
        /**
         * The number of consecutive leader hints followed without backoff. It is limited, because hints may form a
         * cycle.
         */
        private int hintsFollowed;
        /** Whether an attempt ended with an unknown outcome. */
        private volatile boolean maybeAppended;

        Submission(
                ProposalQueue.Id id, UUID groupId, List<RaftMember> members, ByteBuffer command, long deadlineNanos) {
            this.id = id;
            this.groupId = groupId;
            this.members = members;
            this.command = command;
            this.deadlineNanos = deadlineNanos;
        }

        RaftMember member(int index) {
            return members.get(Math.floorMod(index, members.size()));
        }

        void send(RaftMember member) {
            if (closed) {
                result.completeExceptionally(new IOException("the Raft host is closed"));
                return;
            }
            if (result.isDone()) {
                return;
            }
            attempt(member).whenComplete((response, failure) -> {
                if (failure != null) {
                    maybeAppended = true;
                    retry(member(members.indexOf(member) + 1), failure);
                } else {
                    onResponse(response, member);
                }
            });
        }

        private CompletableFuture<ProposalResponse> attempt(RaftMember member) {
            var timeout = Duration.ofNanos(deadlineNanos - System.nanoTime());
            if (PeerIds.of(member.nodeId()).equals(server.get().getId())) {
                return enqueue(id, groupId, command.duplicate(), timeout);
            }
            var header = ByteBuffer.allocate(HEADER_BYTES);
            header.putLong(groupId.getMostSignificantBits())
                    .putLong(groupId.getLeastSignificantBits())
                    .putLong(id.number())
                    .putInt((int) Math.min(timeout.toMillis(), MAX_TIMEOUT_MS))
                    .flip();
            return ((PeerTransport) server.get().getServerRpc())
                    .propose(PeerIds.peer(member), Bytes.share(List.of(header, command)))
                    .thenApply(ProposalResponse::decode);
        }

        private void onResponse(ProposalResponse response, RaftMember member) {
            if (response instanceof ProposalResponse.Applied applied) {
                lastLeaders.put(groupId, member.nodeId());
                result.complete(applied.reply());
            } else if (response instanceof ProposalResponse.NotLeader notLeader) {
                follow(notLeader, member);
            } else {
                String reason = ((ProposalResponse.Rejected) response).reason();
                result.completeExceptionally(
                        maybeAppended
                                ? new IOException("rejected, but an earlier attempt may have been appended: " + reason)
                                : new ProposalRejectedException("rejected before it was appended: " + reason));
            }
        }

        private void follow(ProposalResponse.NotLeader hint, RaftMember from) {
            RaftMember next = members.stream()
                    .filter(member -> member.nodeId() == hint.leaderId())
                    .findFirst()
                    .or(() -> hintedMember(hint))
                    .filter(member -> !member.equals(from))
                    .orElse(null);
            if (next != null && hintsFollowed++ < members.size()) {
                schedule(next, 0);
            } else {
                retry(
                        next != null ? next : member(members.indexOf(from) + 1),
                        new IOException("node " + from.nodeId() + " does not lead group " + groupId));
            }
        }

        /** Builds a member from a leader hint, for a leader that is not in the caller's member list. */
        private Optional<RaftMember> hintedMember(ProposalResponse.NotLeader hint) {
            return hint.leaderId() == 0 || hint.leaderAddress().isEmpty()
                    ? Optional.empty()
                    : Optional.of(new RaftMember(hint.leaderId(), NodeAddress.parse(hint.leaderAddress())));
        }

        private void retry(RaftMember next, Throwable reason) {
            hintsFollowed = 0;
            if (result.isDone()) {
                return;
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                result.completeExceptionally(
                        new TimeoutException("no leader of group " + groupId + " accepted the command: " + reason));
                return;
            }
            schedule(next, RETRY_BACKOFF_MS);
        }

        private void schedule(RaftMember next, long delayMs) {
            try {
                thread.schedule(() -> send(next), delayMs, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                result.completeExceptionally(new IOException("the Raft host is closed", e));
            }
        }
    }
}
