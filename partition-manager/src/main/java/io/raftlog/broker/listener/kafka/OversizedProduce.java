package io.raftlog.broker.listener.kafka;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.TooLongFrameException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * Reads a Produce request that exceeds {@code socket.request.max.bytes}, and skips the batches that do not fit. What
 * remains is a valid request, so each skipped batch gets its own error. Closing the connection instead would make the
 * producer resend the request, until all records behind it have timed out too.
 *
 * <p>Kafka's parser needs the whole request in memory. This one follows the schema as the bytes arrive: each method
 * expects one field, and names what follows it.
 *
 * <p>Confined to one thread until the request is complete.
 */
final class OversizedProduce {
    private static final int IS_FLEXIBLE = 9;
    private static final int UUID_BYTES = 16;

    private static final Refusal TOO_LARGE = new Refusal(
            ErrorCode.RECORD_TOO_LARGE,
            "a batch has at most " + RecordBatch.MAX_BYTES + " bytes",
            "send smaller records");
    private static final Refusal NEVER_FITS = new Refusal(
            ErrorCode.RECORD_TOO_LARGE,
            "the batch does not fit into socket.request.max.bytes",
            "raise that setting on the nodes, or send smaller records");
    private static final Refusal NO_ROOM = new Refusal(
            ErrorCode.BUSY,
            "the earlier batches of the request have used up socket.request.max.bytes",
            "send the batch again");

    /** Stands for a skipped batch in the parsed request. */
    record Skipped(int sizeInBytes, Refusal refusal) implements BaseRecords {
        @Override
        public RecordsSend<? extends BaseRecords> toSend() {
            throw new UnsupportedOperationException("a skipped batch has no bytes");
        }
    }

    private final int length;
    private final int maxBytes;

    /** The skipped batches, by the index of their partition among all partitions of the request. */
    private final Map<Integer, Skipped> skipped = new HashMap<>();

    private int version;
    private int entries;
    private int partitions;
    private boolean hasKeptBatch;
    private int received;
    private ByteBuffer kept = ByteBuffer.allocate(0);

    /** The bytes that the current field still lacks, whether they are discarded, and what follows the field. */
    private int missing;

    private boolean discards;
    private Runnable next = this::header;

    /**
     * @param length the size of the request on the wire
     * @param maxBytes the limit on what is kept of it
     */
    OversizedProduce(int length, int maxBytes) {
        this.length = length;
        this.maxBytes = maxBytes;
    }

    boolean isComplete() {
        return received == length;
    }

    /**
     * Consumes input until it is empty, the array is full or the request is complete.
     *
     * @param frame has the {@code filled} bytes that were kept so far
     * @return the new number of kept bytes
     * @throws TooLongFrameException if this is no valid Produce request, or it is too long even without its batches
     */
    int read(ByteBuf input, byte[] frame, int filled) {
        kept = ByteBuffer.wrap(frame).position(filled);
        while (!isComplete() && input.isReadable() && kept.hasRemaining()) {
            int bytes = Math.min(missing, input.readableBytes());
            if (discards) {
                input.skipBytes(bytes);
            } else {
                bytes = Math.min(bytes, kept.remaining());
                input.readBytes(frame, kept.position(), bytes);
                kept.position(kept.position() + bytes);
            }
            received += bytes;
            missing -= bytes;
            if (missing == 0 && !isComplete()) {
                next.run();
            }
        }
        require(isComplete() || kept.position() < maxBytes);
        return kept.position();
    }

    /** Puts a {@link Skipped} in the place of each skipped batch. */
    void markSkipped(ProduceRequestData request) {
        int index = 0;
        for (var topic : request.topicData()) {
            for (var partition : topic.partitionData()) {
                Skipped batch = skipped.get(index++);
                if (batch != null) {
                    partition.setRecords(batch);
                }
            }
        }
    }

    private void header() {
        int16(key -> {
            require(key == ApiKeys.PRODUCE.id);
            int16(number -> {
                version = number;
                require(ApiKeys.PRODUCE.isVersionSupported((short) number));
                keep(Integer.BYTES, this::clientId); // The correlation id.
            });
        });
    }

    /** The client id has a fixed-width length in every version. */
    private void clientId() {
        int16(bytes -> keep(bytes, () -> taggedFields(this::body)));
    }

    /** The transactional id, acks, the timeout, the topics and the request's tagged fields. */
    private void body() {
        Runnable rest = () -> keep(length - received, () -> {});
        string(() -> keep(Short.BYTES + Integer.BYTES, () -> array(this::topic, rest)));
    }

    private void topic(Runnable then) {
        Runnable partitionData = () -> array(this::partition, () -> taggedFields(then));
        if (version >= ProduceRequests.HAS_TOPIC_ID) {
            keep(UUID_BYTES, partitionData);
        } else {
            string(partitionData);
        }
    }

    private void partition(Runnable then) {
        keep(Integer.BYTES, () -> {
            int lengthField = kept.position();
            size(bytes -> batch(partitions++, lengthField, bytes, () -> taggedFields(then)));
        });
    }

    private void batch(int index, int lengthField, int bytes, Runnable then) {
        // The rest of the array is for the fields between the batches.
        int room = maxBytes - maxBytes / 16 - kept.position();
        keep(bytes, then);
        if (bytes <= Math.max(0, Math.min(room, RecordBatch.MAX_BYTES))) {
            hasKeptBatch |= bytes > 0;
            return;
        }
        discards = true;
        // A retry is offered only if this request makes progress. Otherwise the producer would repeat it for ever.
        skipped.put(
                index,
                new Skipped(bytes, bytes > RecordBatch.MAX_BYTES ? TOO_LARGE : hasKeptBatch ? NO_ROOM : NEVER_FITS));
        kept.position(lengthField);
        if (version >= IS_FLEXIBLE) {
            kept.put((byte) 1);
        } else {
            kept.putInt(0);
        }
    }

    private void string(Runnable then) {
        if (version >= IS_FLEXIBLE) {
            size(bytes -> keep(bytes, then));
        } else {
            int16(bytes -> keep(bytes, then));
        }
    }

    private void array(Consumer<Runnable> element, Runnable then) {
        size(count -> repeat(count, element, then));
    }

    private void taggedFields(Runnable then) {
        if (version >= IS_FLEXIBLE) {
            varint(count -> repeat(count, after -> varint(tag -> varint(bytes -> keep(bytes, after))), then));
        } else {
            then.run();
        }
    }

    private void repeat(int count, Consumer<Runnable> element, Runnable then) {
        if (count > 0) {
            require(++entries <= RequestParser.MAX_LIST_ENTRIES);
            element.accept(() -> repeat(count - 1, element, then));
        } else {
            then.run();
        }
    }

    /** The length of an array or of a batch; -1 for null. */
    private void size(IntConsumer then) {
        if (version >= IS_FLEXIBLE) {
            varint(value -> then.accept(value - 1));
        } else {
            keep(Integer.BYTES, () -> then.accept(kept.getInt(kept.position() - Integer.BYTES)));
        }
    }

    private void int16(IntConsumer then) {
        keep(Short.BYTES, () -> then.accept(kept.getShort(kept.position() - Short.BYTES)));
    }

    private void varint(IntConsumer then) {
        varint(0, 0, then);
    }

    private void varint(int lowBits, int shift, IntConsumer then) {
        require(shift < Integer.SIZE);
        keep(1, () -> {
            byte last = kept.get(kept.position() - 1);
            int value = lowBits | (last & 0x7F) << shift;
            if (last < 0) {
                varint(value, shift + 7, then);
            } else {
                then.accept(value);
            }
        });
    }

    /** Expects a field of this size. A negative size stands for null. */
    private void keep(int bytes, Runnable then) {
        require(bytes <= length - received);
        missing = Math.max(0, bytes);
        discards = false;
        next = then;
    }

    private void require(boolean condition) {
        if (!condition) {
            throw RequestFrames.tooLong(length, maxBytes);
        }
    }
}
