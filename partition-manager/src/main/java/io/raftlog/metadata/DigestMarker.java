package io.raftlog.metadata;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.metadata.v1.Snapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * A node's state at an entry that {@linkplain Commands#digestMarker asks for a digest}. All nodes apply that entry at the
 * same index, so their digests must be equal. The apply thread only keeps references, and another thread hashes.
 *
 * <p>A digest is a function of the snapshot's encoding, so it is the same in all versions that support the cluster's
 * level.
 *
 * <p>Immutable.
 */
public final class DigestMarker {
    /** The parts of a digest, in their order in the message. An observer's digest ends before {@link #GROUPS}. */
    public enum Part {
        /** The version, the level, the producer ids, and all that has no part of its own. */
        GENERAL,
        NODES,
        TOPICS,
        ACCESS,
        TRANSACTIONS,
        GROUPS;

        /** The name in messages. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final long id;
    private final MetadataSnapshot state;
    private final boolean hasGroups;

    /** @param hasGroups false on an observer, which gets no records of consumer groups */
    DigestMarker(long id, MetadataSnapshot state, boolean hasGroups) {
        this.id = id;
        this.state = state;
        this.hasGroups = hasGroups;
    }

    /** Hashes the state. The time grows with its size. */
    public MetadataDigest digest() {
        MetadataDigest.Builder digest =
                MetadataDigest.newBuilder().setId(id).setIndex(state.applied().index());
        Snapshot all = MetadataSnapshotCodec.toProto(state.withoutGroupRecords()).toBuilder()
                .clearTerm()
                .clearIndex()
                .build();
        for (Part part : Part.values()) {
            if (part != Part.GROUPS) {
                digest.addParts(crcOf(all, part));
            } else if (hasGroups) {
                digest.addParts(crcOf(state.groups()));
            }
        }
        return digest.build();
    }

    private static int crcOf(Snapshot all, Part part) {
        Snapshot.Builder fields = Snapshot.newBuilder();
        all.getAllFields().forEach((field, value) -> {
            if (partOf(field) == part) {
                fields.setField(field, value);
            }
        });
        var crc = new CRC32C();
        crc.update(fields.build().toByteArray());
        return (int) crc.getValue();
    }

    private static Part partOf(FieldDescriptor field) {
        return switch (field.getNumber()) {
            case Snapshot.NODES_FIELD_NUMBER, Snapshot.MEMBERSHIP_FIELD_NUMBER -> Part.NODES;
            case Snapshot.TOPICS_FIELD_NUMBER,
                    Snapshot.DELETED_TOPICS_FIELD_NUMBER,
                    Snapshot.TOPIC_DEFAULTS_FIELD_NUMBER -> Part.TOPICS;
            case Snapshot.ACCESS_FIELD_NUMBER -> Part.ACCESS;
            case Snapshot.TRANSACTIONS_FIELD_NUMBER, Snapshot.TRANSACTION_SENDERS_FIELD_NUMBER -> Part.TRANSACTIONS;
            default -> Part.GENERAL;
        };
    }

    /** Adds up the CRCs of the records, because they are in no order, and may be too many to sort or to encode. */
    private static int crcOf(GroupLogImage groups) {
        var crc = new CRC32C();
        ByteBuffer header = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
        int sum = Long.hashCode(groups.endOffset());
        for (GroupLogImage.Kept kept : groups.records()) {
            ByteBuffer key = kept.record().key();
            ByteBuffer value = kept.record().value();
            crc.reset();
            crc.update(header.clear()
                    .putLong(kept.offset())
                    .putInt(key.remaining())
                    .flip());
            crc.update(key.duplicate());
            if (value != null) {
                crc.update(value.duplicate());
            }
            sum += (int) crc.getValue();
        }
        return sum;
    }

    /** The parts that both digests have, and in which they differ. */
    public static List<Part> differences(MetadataDigest one, MetadataDigest other) {
        List<Part> parts = new ArrayList<>();
        Part[] all = Part.values();
        for (int i = 0; i < Math.min(all.length, Math.min(one.getPartsCount(), other.getPartsCount())); i++) {
            if (one.getParts(i) != other.getParts(i)) {
                parts.add(all[i]);
            }
        }
        return parts;
    }
}
