package io.raftlog.broker.listener.kafka;

import io.raftlog.protocol.Names;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Parses the body of any request, and stops at a limit on its list entries. One byte on the wire can become a hundred
 * bytes of objects, so the size of a request does not bound its cost. Unknown tagged fields are skipped. They would
 * otherwise stay in the heap, because the coordinator and the fetch sessions keep parts of requests.
 *
 * <p>Kafka's generated code calls {@link #remaining} once for each list, between reading its length and reading its
 * entries. This class uses that call to count the entries before any of them is allocated. {@code RequestParserTest}
 * checks this for every list of every request.
 *
 * <p>An instance parses one request on one thread.
 */
final class RequestParser extends ByteBufferAccessor {
    /**
     * The limit on the entries of one list. Kafka's classes store some lists in hash tables, which take quadratic time
     * to fill if many keys collide.
     */
    static final int MAX_LIST_ENTRIES = 32_768;

    /** A parsed request and the total number of entries in its lists. That number may be too high by one per list. */
    record Parsed(AbstractRequest body, int entries) {}

    /**
     * Thrown if a request has too many list entries. The exception has no stack trace, because it is an expected
     * result.
     */
    static final class TooManyEntriesException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        TooManyEntriesException(String message) {
            super(message, null, false, false);
        }
    }

    private final int maxEntries;
    private int lastLength;
    private int entries;

    private RequestParser(ByteBuffer body, int maxEntries) {
        super(body);
        this.maxEntries = maxEntries;
    }

    /**
     * @param body the bytes after the header; its position does not change
     * @throws TooManyEntriesException beyond {@code maxEntries} or {@link #MAX_LIST_ENTRIES}
     * @throws RuntimeException if the bytes are not a request
     */
    static Parsed parse(RequestContext context, ByteBuffer body, int maxEntries) {
        if (!context.header.isApiVersionSupported()) {
            // An ApiVersions request with an unsupported version is answered without reading its body (KIP-511).
            return new Parsed(context.parseRequest(body.duplicate()).request, 0);
        }
        var parser = new RequestParser(body.duplicate(), maxEntries);
        AbstractRequest request =
                AbstractRequest.parseRequest(context.header.apiKey(), context.header.apiVersion(), parser).request;
        return new Parsed(request, parser.entries);
    }

    @Override
    public int readInt() {
        lastLength = super.readInt();
        return lastLength;
    }

    @Override
    public int readUnsignedVarint() {
        lastLength = super.readUnsignedVarint();
        return lastLength;
    }

    /**
     * Refuses a string that would be too long to serialize again. Invalid UTF-8 can triple in size, because each
     * invalid byte becomes a three-byte replacement character. If the node stored such an id, every response that lists
     * the id would fail.
     */
    @Override
    public String readString(int length) {
        String text = super.readString(length);
        if (length > Names.MAX_ID_BYTES / 3 && Utils.utf8Length(text) > Names.MAX_ID_BYTES) {
            throw new IllegalArgumentException("a string of " + length + " bytes is not UTF-8");
        }
        return text;
    }

    @Override
    public int remaining() {
        int length = Math.max(0, lastLength);
        lastLength = 0;
        if (length > MAX_LIST_ENTRIES + 1) {
            throw new TooManyEntriesException("a list has more than " + MAX_LIST_ENTRIES + " entries");
        }
        entries += length;
        if (entries > maxEntries) {
            throw new TooManyEntriesException("its lists have more than " + maxEntries + " entries");
        }
        return super.remaining();
    }

    @Override
    public @Nullable List<RawTaggedField> readUnknownTaggedField(
            @Nullable List<RawTaggedField> fields, int tag, int size) {
        buffer().position(buffer().position() + Objects.checkIndex(size, buffer().remaining() + 1));
        return fields;
    }
}
