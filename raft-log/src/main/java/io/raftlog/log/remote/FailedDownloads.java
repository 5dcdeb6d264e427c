package io.raftlog.log.remote;

import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The downloads of one partition that have failed for a reader, and have not succeeded since. The store has refused them or was too slow;
 * a missing or corrupt object is {@linkplain RemoteLog#damage damage} instead.
 *
 * <p>Thread-safe.
 */
public final class FailedDownloads {
    /** @param position of a part; -1 for the index */
    private record Key(RemoteSegment segment, int position) {}

    private record Failure(RemoteCache.Download<?> download, String reason) {}

    private final Map<Key, Failure> failures = new ConcurrentHashMap<>();

    FailedDownloads() {}

    void add(RemoteSegment segment, int position, RemoteCache.Download<?> download, IOException failure) {
        if (failure instanceof DamagedObjectException || failure.getCause() instanceof DamagedObjectException) {
            remove(segment, position);
        } else {
            failures.put(new Key(segment, position), new Failure(download, String.valueOf(failure.getMessage())));
        }
    }

    void remove(RemoteSegment segment, int position) {
        if (!failures.isEmpty()) {
            failures.remove(new Key(segment, position));
        }
    }

    /** Describes the failure with the lowest offset, and forgets those of segments that have left the list. Does not block. */
    public Optional<String> first(RemoteSegments listed) {
        failures.keySet().removeIf(key -> !listed.contains(key.segment()));
        return failures.entrySet().stream()
                .min(Comparator.comparingLong(each -> each.getKey().segment().baseOffset()))
                .map(each -> "consumers cannot read the offsets "
                        + each.getKey().segment().baseOffset() + " to "
                        + (each.getKey().segment().endOffset() - 1) + ": "
                        + each.getValue().reason());
    }

    /** Repeats the downloads up to the first that fails again, so that the report ends even if no reader returns. Blocks. */
    public void retry() throws IOException {
        for (Map.Entry<Key, Failure> each : Map.copyOf(failures).entrySet()) {
            Key key = each.getKey();
            try {
                each.getValue().download().run();
                failures.remove(key);
            } catch (IOException e) {
                add(key.segment(), key.position(), each.getValue().download(), e);
                throw e;
            }
        }
    }
}
