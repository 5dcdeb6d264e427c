package io.raftlog.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.format.Format;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * An in-memory metadata group for coordinator tests. Proposals are queued until the test applies them. On a leader
 * change, the oldest proposals are committed without a reply and the others are lost.
 */
public final class MemoryGroupLog {
    private record Proposal(Command command, CompletableFuture<MetadataReply> reply) {}

    public final LatestMetadata images = new LatestMetadata();

    /** The number of times that a leader has asked a majority to confirm its leadership. */
    public int confirmations;

    private final MetadataState state = new MetadataState();
    private final Deque<Proposal> proposals = new ArrayDeque<>();
    private long changes;
    private Leadership leadership = new Leadership();

    public MemoryGroupLog() {
        apply(Commands.registerNode(
                new RegisteredNode(
                        1, new UUID(1, 1), new NodeAddress("127.0.0.1", 1), new NodeAddress("127.0.0.1", 2), 0, "", ""),
                Format.NEWEST_LEVEL));
    }

    /** Applies a transaction change immediately. */
    public TransactionReply apply(TransactionChange command) {
        MetadataReply reply = apply(Commands.changeTransactions(1, ++changes, 0, List.of(command)));
        return ((MetadataReply.Transactions) reply).replies().get(0);
    }

    /** Creates a topic. Its id differs from that of any earlier topic with the same name. */
    public PartitionId createTopic(String name, int partitions) {
        int before = images.latest().deletedTopics().size();
        UUID id = PartitionId.toTopicId(UUID.nameUUIDFromBytes((name + "/" + before).getBytes(UTF_8)));
        apply(Commands.createTopic(id, name, partitions, 1, Map.of(), 0, List.of()));
        return new PartitionId(id, 0);
    }

    public void deleteTopic(String name) {
        apply(Commands.deleteTopic(images.latest().topic(name).orElseThrow().id()));
    }

    public GroupLogImage image() {
        return state.groupLog();
    }

    /** Returns the current leader's view of the group log. */
    public GroupLog leader() {
        return leadership;
    }

    public int waiting() {
        return proposals.size();
    }

    /** Commits the oldest waiting proposals. */
    public void apply(int count) {
        for (int i = 0; i < count && !proposals.isEmpty(); i++) {
            Proposal proposal = proposals.remove();
            proposal.reply().complete(apply(proposal.command()));
        }
    }

    /** Drops the oldest proposal, and commits the later ones. */
    public void lose() {
        if (!proposals.isEmpty()) {
            proposals.remove().reply().completeExceptionally(new IllegalStateException("lost"));
        }
    }

    /** Changes the leader: the oldest {@code survivors} proposals are committed, and no reply arrives. */
    public GroupLog failOver(int survivors) {
        leadership.deposed = true;
        for (int i = 0; !proposals.isEmpty(); i++) {
            Proposal proposal = proposals.remove();
            if (i < survivors) {
                apply(proposal.command());
            }
        }
        leadership = new Leadership();
        return leadership;
    }

    /** Applies a command immediately. */
    public MetadataReply apply(Command command) {
        long before = state.image().version();
        MetadataReply reply = state.apply(command);
        if (command.hasChangeTransactions()) {
            images.publish(state.transactions());
        }
        if (state.image().version() != before) {
            images.publish(state.image());
        }
        return reply;
    }

    private final class Leadership implements GroupLog {
        @Override
        public long term() {
            return 1;
        }

        private boolean deposed;

        @Override
        public CompletableFuture<GroupLogImage> open() {
            return propose(Commands.openGroupLog(image().epoch() + 1)).thenApply(end -> image());
        }

        @Override
        public CompletableFuture<Long> append(long epoch, long baseOffset, List<GroupRecord> records) {
            return propose(Commands.appendGroupRecords(epoch, baseOffset, records));
        }

        @Override
        public CompletableFuture<Void> confirmLeadership() {
            confirmations++;
            return deposed
                    ? CompletableFuture.failedFuture(new IllegalStateException("deposed"))
                    : CompletableFuture.completedFuture(null);
        }

        private CompletableFuture<Long> propose(Command command) {
            CompletableFuture<MetadataReply> reply = new CompletableFuture<>();
            if (!deposed) {
                // Encode and decode the command, as replication would.
                proposals.add(new Proposal(
                        MetadataCodec.decodeCommand(MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL)), reply));
            }
            return ReplicatedGroupLog.endOffset(reply);
        }
    }
}
