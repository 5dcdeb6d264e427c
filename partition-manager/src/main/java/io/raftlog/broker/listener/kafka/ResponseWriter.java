package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.log.StoredBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.BaseRecords;

/**
 * Serializes a response. Records are normally sent from their file without a copy. Small amounts of records are copied
 * into the response instead, which is cheaper than a separate write.
 *
 * <p>Confined to the thread that writes one response.
 */
final class ResponseWriter implements Writable {
    /** The limit on the record bytes that are copied into one response. */
    private static final int MAX_COPIED_BYTES = 32 * 1024;

    /**
     * The size limit of the part of a response that is serialized into direct memory. Records that are sent from their
     * files do not count.
     */
    private static final long MAX_BYTES = NodeBudgets.MAX_RESPONSE_BYTES;

    private static final int PART_BYTES = 256;

    private final ByteBufAllocator allocator;
    /** The finished parts, in order: buffers and {@link BatchesRegion}s. */
    private final List<Object> parts = new ArrayList<>();

    private ByteBuf part;
    private int copiedBytes;

    private ResponseWriter(ByteBufAllocator allocator) {
        this.allocator = allocator;
        this.part = allocator.directBuffer(PART_BYTES);
    }

    /**
     * Serializes the length prefix, the header and the body.
     *
     * @return the parts to write to the socket, in order; never empty
     * @throws RuntimeException if {@code body} has a field that {@code version} lacks, or is too large
     */
    static List<Object> write(
            ByteBufAllocator allocator, ApiKeys api, short version, int correlationId, ApiMessage body) {
        var cache = new ObjectSerializationCache();
        var size = new MessageSizeAccumulator();
        var header = new ResponseHeaderData().setCorrelationId(correlationId);
        short headerVersion = api.responseHeaderVersion(version);
        header.addSize(size, cache, headerVersion);
        try {
            body.addSize(size, cache, version);
        } catch (RuntimeException e) {
            // An error message that quotes a caller's value may be too long to serialize. That is rare, so messages are
            // abbreviated only after serialization has failed.
            if (ResponseErrors.abbreviateMessages(body)) {
                return write(allocator, api, version, correlationId, body);
            }
            throw e;
        }
        if (size.sizeExcludingZeroCopy() > MAX_BYTES) {
            throw new IllegalArgumentException("the response has " + size.sizeExcludingZeroCopy()
                    + " bytes, more than the " + MAX_BYTES + " that the heap allows: ask for less at a time");
        }
        ResponseWriter writer = new ResponseWriter(allocator);
        try {
            writer.writeInt(size.totalSize());
            header.write(writer, cache, headerVersion);
            body.write(writer, cache, version);
            writer.parts.add(writer.part);
            return writer.parts;
        } catch (RuntimeException | Error e) {
            writer.part.release();
            writer.parts.forEach(ReferenceCountUtil::release);
            throw e;
        }
    }

    @Override
    public void writeRecords(BaseRecords records) {
        if (!(records instanceof FetchedRecords fetched)) {
            Writable.super.writeRecords(records);
            return;
        }
        int size = fetched.sizeInBytes();
        if (copiedBytes + size > MAX_COPIED_BYTES) {
            parts.add(part);
            parts.add(new BatchesRegion(fetched.batches()));
            part = allocator.directBuffer(PART_BYTES);
        } else if (size > 0) {
            copy(fetched.batches(), size);
        }
    }

    private void copy(StoredBatches batches, int size) {
        part.ensureWritable(size);
        try {
            batches.read(part.nioBuffer(part.writerIndex(), size), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        part.writerIndex(part.writerIndex() + size);
        copiedBytes += size;
    }

    @Override
    public void writeByteBuffer(ByteBuffer bytes) {
        part.writeBytes(bytes.duplicate());
    }

    @Override
    public void writeByteArray(byte[] bytes) {
        part.writeBytes(bytes);
    }

    @Override
    public void writeByte(byte value) {
        part.writeByte(value);
    }

    @Override
    public void writeShort(short value) {
        part.writeShort(value);
    }

    @Override
    public void writeInt(int value) {
        part.writeInt(value);
    }

    @Override
    public void writeLong(long value) {
        part.writeLong(value);
    }

    @Override
    public void writeDouble(double value) {
        part.writeDouble(value);
    }

    @Override
    public void writeUnsignedVarint(int value) {
        writeUnsigned(Integer.toUnsignedLong(value));
    }

    @Override
    public void writeVarint(int value) {
        writeUnsigned(Integer.toUnsignedLong((value << 1) ^ (value >> (Integer.SIZE - 1))));
    }

    @Override
    public void writeVarlong(long value) {
        writeUnsigned((value << 1) ^ (value >> (Long.SIZE - 1)));
    }

    private void writeUnsigned(long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            part.writeByte((int) ((rest & 0x7F) | 0x80));
            rest >>>= 7;
        }
        part.writeByte((int) rest);
    }
}
