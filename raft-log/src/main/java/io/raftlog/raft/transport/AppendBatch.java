package io.raftlog.raft.transport;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one AppendEntries request, whose data may still be read from the disk. Ratis' own appenders wait for that read,
 * which would stall all groups that share the sender.
 *
 * <p>Thread-safe.
 *
 * @param bytes the serialized size of the entries with their data
 * @param ready completes when all reads have ended. After a failed read it completes late, so that the retry does not spin
 */
record AppendBatch(List<CompletableFuture<LogEntryProto>> reads, long bytes, CompletableFuture<Void> ready) {
    /** Heartbeats of other groups wait behind a request. Only a request with a single entry is larger. */
    static final int MAX_BYTES = 2 << 20;

    /** Keeps a request within the follower's limit on protobuf fields. */
    static final int MAX_ENTRIES = 1_024;

    private static final long RETRY_BACKOFF_MS = 500;

    /**
     * Begins to read the entries from {@code firstIndex} on, inclusive. They are of one term, because a follower may have to apply a term's last
     * entry, a truncation, before it accepts the next term's data.
     *
     * @param log returns an entry without its data, or null beyond the end
     */
    static AppendBatch read(
            long firstIndex,
            CheckedFunction<Long, @Nullable LogEntryProto, IOException> log,
            Function<LogEntryProto, CompletableFuture<ByteString>> data)
            throws IOException {
        List<CompletableFuture<LogEntryProto>> reads = new ArrayList<>();
        long bytes = 0;
        long term = 0;
        while (reads.size() < MAX_ENTRIES) {
            LogEntryProto entry = log.apply(firstIndex + reads.size());
            if (entry == null
                    || (bytes > 0
                            && (entry.getTerm() != term
                                    || bytes + LogProtoUtils.getSerializedSize(entry) > MAX_BYTES))) {
                break;
            }
            term = entry.getTerm();
            bytes += LogProtoUtils.getSerializedSize(entry);
            reads.add(
                    LogProtoUtils.isStateMachineDataEmpty(entry)
                            ? data.apply(entry).thenApply(read -> withData(entry, read))
                            : CompletableFuture.completedFuture(entry));
        }
        var all = CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new));
        return new AppendBatch(
                reads,
                bytes,
                all.exceptionallyCompose(failure -> new CompletableFuture<Void>()
                        .completeOnTimeout(null, RETRY_BACKOFF_MS, TimeUnit.MILLISECONDS)));
    }

    static LogEntryProto withData(LogEntryProto entry, ByteString data) {
        LogEntryProto.Builder full = entry.toBuilder();
        full.getStateMachineLogEntryBuilder()
                .getStateMachineEntryBuilder()
                .clear()
                .setStateMachineData(data);
        return full.build();
    }

    /** The entries before the first one that could not be read. Call this once the batch is {@link #ready}. */
    List<LogEntryProto> entries() {
        return reads.stream()
                .takeWhile(read -> !read.isCompletedExceptionally())
                .map(CompletableFuture::join)
                .toList();
    }
}
