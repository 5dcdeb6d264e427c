package io.raftlog.raft.ratis;

import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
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
 * <p>Thread-safe.
 */
public final class ProposalRouter {
    private static final long RETRY_BACKOFF_MS = 50;
    /** The timeout of one attempt, after which the next member is tried. A command may thus be proposed twice. */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

    private static final int GROUP_ID_BYTES = 2 * Long.BYTES;

    private final Supplier<RaftServer> server;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final Map<UUID, Integer> lastLeaders = new ConcurrentHashMap<>();
    /** Runs retries on a separate thread, because connecting to the next member may block. */
    private final ScheduledExecutorService retries;

    private volatile boolean closed;

    /** @param server supplies this node's Raft server; it must be available before the first proposal */
    public ProposalRouter(Supplier<RaftServer> server) {
        this.server = server;
        this.retries = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raft-proposals"));
    }

    /**
     * Submits a command to the group's leader. The future fails with {@link ProposalRejectedException} if the command
     * had no effect. After any other failure, the outcome is unknown.
     */
    public CompletableFuture<ByteBuffer> submit(
            UUID groupId, List<RaftMember> members, ByteBuffer command, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        var submission = new Submission(groupId, members, command, deadline);
        int leader = lastLeaders.getOrDefault(groupId, 0);
        submission.send(members.stream()
                .filter(member -> member.nodeId() == leader)
                .findFirst()
                .orElseGet(() -> submission.member(0)));
        return submission.result.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Handles a command that another node has forwarded. */
    public CompletableFuture<ByteString> handle(ByteString proposal) {
        ByteBuffer bytes = proposal.asReadOnlyByteBuffer();
        if (bytes.remaining() < GROUP_ID_BYTES) {
            return CompletableFuture.failedFuture(new IOException("a proposal of " + bytes.remaining() + " bytes"));
        }
        return proposeHere(new UUID(bytes.getLong(), bytes.getLong()), bytes.slice())
                .thenApply(ProposalResponse::encode);
    }

    public void close() {
        closed = true;
        retries.shutdownNow();
    }

    private CompletableFuture<ProposalResponse> proposeHere(UUID groupId, ByteBuffer command) {
        var proposed = new Proposed(Bytes.share(command));
        try {
            RaftGroupId group = RaftGroupId.valueOf(groupId);
            var request = RaftClientRequest.newBuilder()
                    .setClientId(clientId)
                    .setServerId(server.get().getId())
                    .setGroupId(group)
                    .setCallId(callIds.incrementAndGet())
                    .setMessage(proposed)
                    .setType(RaftClientRequest.writeRequestType())
                    .build();
            return ((RaftClientAsynchronousProtocol) server.get().getDivision(group))
                    .submitClientRequestAsync(request)
                    .thenApply(reply -> responseOf(reply, proposed));
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** A command that records whether Ratis has read it. An unread command cannot be in the Raft log. */
    private static final class Proposed implements Message {
        private final ByteString command;
        private volatile boolean read;

        Proposed(ByteString command) {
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
        // A leader that steps down also returns NotLeaderException for commands that are already in its log.
        if (reply.getException() instanceof NotLeaderException notLeader && !proposed.read) {
            RaftPeer suggested = notLeader.getSuggestedLeader();
            return suggested == null
                    ? new ProposalResponse.NotLeader(0, "")
                    : new ProposalResponse.NotLeader(PeerIds.nodeId(suggested.getId()), suggested.getAddress());
        }
        if (reply.getException() instanceof StateMachineException) {
            return new ProposalResponse.Rejected();
        }
        throw new CompletionException(reply.getException());
    }

    /** The attempts to deliver one command to the leader. */
    private final class Submission {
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

        Submission(UUID groupId, List<RaftMember> members, ByteBuffer command, long deadlineNanos) {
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
                result.completeExceptionally(new IllegalStateException("the Raft host is closed"));
                return;
            }
            attempt(member)
                    .orTimeout(ATTEMPT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete((response, failure) -> {
                        if (failure != null) {
                            maybeAppended = true;
                            retry(member(members.indexOf(member) + 1), failure);
                        } else {
                            onResponse(response, member);
                        }
                    });
        }

        private CompletableFuture<ProposalResponse> attempt(RaftMember member) {
            if (PeerIds.of(member.nodeId()).equals(server.get().getId())) {
                return proposeHere(groupId, command.duplicate());
            }
            var proposal = ByteBuffer.allocate(GROUP_ID_BYTES + command.remaining());
            proposal.putLong(groupId.getMostSignificantBits())
                    .putLong(groupId.getLeastSignificantBits())
                    .put(command.duplicate())
                    .flip();
            return ((PeerTransport) server.get().getServerRpc())
                    .propose(PeerIds.peer(member), Bytes.share(proposal))
                    .thenApply(ProposalResponse::decode);
        }

        private void onResponse(ProposalResponse response, RaftMember member) {
            if (response instanceof ProposalResponse.Applied applied) {
                lastLeaders.put(groupId, member.nodeId());
                result.complete(applied.reply());
            } else if (response instanceof ProposalResponse.NotLeader notLeader) {
                follow(notLeader, member);
            } else if (maybeAppended) {
                result.completeExceptionally(
                        new IOException("rejected, but an earlier attempt may have been appended"));
            } else {
                result.completeExceptionally(new ProposalRejectedException("rejected before it was appended"));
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
                retries.schedule(() -> send(next), delayMs, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                result.completeExceptionally(new IllegalStateException("the Raft host is closed", e));
            }
        }
    }
}
