package io.raftlog.metadata;

import io.raftlog.metadata.v1.AppendGroupRecords;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The log of consumer groups, compacted by key. Only the coordinator that opened it last may append, and only at the
 * expected end offset. This fences older coordinators, and refuses appends that follow a lost append.
 *
 * <p>Confined to the apply thread of the metadata group.
 */
final class GroupLogState {
    private final Map<ByteBuffer, GroupLogImage.Kept> records = new HashMap<>();
    private long epoch;
    private long endOffset;

    GroupLogState(GroupLogImage image) {
        epoch = image.epoch();
        endOffset = image.endOffset();
        image.records().forEach(kept -> records.put(kept.record().key(), kept));
    }

    /**
     * Returns a snapshot of the log. Only references are copied, so the cost does not depend on the size of the
     * records.
     */
    GroupLogImage image() {
        GroupLogImage.Kept[] kept = records.values().toArray(GroupLogImage.Kept[]::new);
        // Wraps the array without a copy; no other reference to it exists.
        return new GroupLogImage(epoch, endOffset, Arrays.asList(kept));
    }

    MetadataReply open(long newEpoch) {
        if (newEpoch <= epoch) {
            return new MetadataReply.Refused(stale(newEpoch));
        }
        epoch = newEpoch;
        return new MetadataReply.GroupLogEnd(endOffset);
    }

    MetadataReply append(AppendGroupRecords command) {
        if (command.getEpoch() != epoch) {
            return new MetadataReply.Refused(stale(command.getEpoch()));
        }
        if (command.getBaseOffset() != endOffset) {
            return new MetadataReply.Refused(Refusal.of(
                    ErrorCode.NOT_COORDINATOR,
                    "records of consumer groups were appended at offset " + command.getBaseOffset()
                            + ", their log ends at " + endOffset));
        }
        for (var message : command.getRecordsList()) {
            GroupRecord record = MetadataCodec.fromProto(message);
            if (record.value() == null) {
                records.remove(record.key());
            } else {
                put(new GroupLogImage.Kept(endOffset, record));
            }
            endOffset++;
        }
        return new MetadataReply.GroupLogEnd(endOffset);
    }

    private void put(GroupLogImage.Kept kept) {
        // Remove first, because put() would keep the old key object and so retain its buffer.
        records.remove(kept.record().key());
        records.put(kept.record().key(), kept);
    }

    /** The epoch of the current group and transaction coordinator. */
    long epoch() {
        return epoch;
    }

    Refusal stale(long staleEpoch) {
        return Refusal.of(
                ErrorCode.NOT_COORDINATOR,
                "coordinator epoch " + staleEpoch + " is fenced: epoch " + epoch + " has started");
    }
}
