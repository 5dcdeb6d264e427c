package io.raftlog.metadata;

import io.raftlog.metadata.v1.Command;
import io.raftlog.raft.RaftGroupHandle;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * The group log, replicated by the metadata group.
 *
 * <p>Thread-safe.
 *
 * @param image the group log as applied on this node
 */
record ReplicatedGroupLog(RaftGroupHandle group, long term, Supplier<GroupLogImage> image) implements GroupLog {
    @Override
    public CompletableFuture<GroupLogImage> open() {
        long epoch = image.get().epoch() + 1;
        return propose(Commands.openGroupLog(epoch)).thenApply(end -> opened(epoch, end));
    }

    private GroupLogImage opened(long epoch, long endOffset) {
        GroupLogImage opened = image.get();
        if (opened.epoch() != epoch || opened.endOffset() != endOffset) {
            throw new CompletionException(
                    new IllegalStateException("epoch " + opened.epoch() + " has already replaced epoch " + epoch));
        }
        return opened;
    }

    @Override
    public CompletableFuture<Long> append(long epoch, long baseOffset, List<GroupRecord> records) {
        return propose(Commands.appendGroupRecords(epoch, baseOffset, records));
    }

    @Override
    public CompletableFuture<Void> confirmLeadership() {
        return group.readBarrier();
    }

    private CompletableFuture<Long> propose(Command command) {
        return endOffset(group.propose(MetadataCodec.encodeCommand(command, group.clusterLevel()), List.of())
                .thenApply(MetadataCodec::decodeReply));
    }

    static CompletableFuture<Long> endOffset(CompletableFuture<MetadataReply> result) {
        return result.thenApply(reply -> {
            if (reply instanceof MetadataReply.GroupLogEnd end) {
                return end.offset();
            }
            if (reply instanceof MetadataReply.Refused refused) {
                throw new CompletionException(new GroupLogRefusedException(refused.refusal()));
            }
            throw new AssertionError(reply);
        });
    }
}
