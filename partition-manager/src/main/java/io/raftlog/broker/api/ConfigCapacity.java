package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.HeapShare;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.protocol.ErrorCode;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the total size of the settings of all topics and groups, which every node keeps in its heap. Limiting the
 * number of topics and groups is not enough, because one value may have 32 KiB. Deleting settings or topics frees the
 * space.
 *
 * <p>Thread-safe.
 */
public final class ConfigCapacity {
    static final long MAX_CHARACTERS = HeapShare.CONFIGS.bytes() / Character.BYTES;

    /**
     * The settings of a topic or group are exempt from {@link #MAX_CHARACTERS} if they total at most this many
     * characters, and no value is longer than {@link #ORDINARY_VALUE_CHARACTERS}.
     */
    private static final long ORDINARY_CHARACTERS = 512;

    /**
     * Small settings are exempt from the cluster's size limit only if no value is longer than this. Each change is
     * checked without the concurrent ones. So without this bound, many concurrent changes to one topic could each add a
     * long value and still count as small.
     */
    private static final int ORDINARY_VALUE_CHARACTERS = 32;

    /**
     * The number of characters that in-flight changes will add. The metadata image does not include these changes yet.
     */
    private final AtomicLong inFlight = new AtomicLong();

    /**
     * Starts a change of the settings of a topic or group.
     *
     * @param change starts the change; its future completes when this node's metadata image includes it
     * @throws RequestException if the settings would grow beyond the cluster's limit; the change is then not started
     */
    <T> CompletableFuture<T> admit(
            MetadataImage image,
            String name,
            Map<String, String> before,
            Map<String, String> after,
            Supplier<CompletableFuture<T>> change) {
        long size = size(name, after);
        long added = size - size(name, before);
        boolean ordinary = size <= ORDINARY_CHARACTERS
                && after.values().stream().allMatch(value -> value.length() <= ORDINARY_VALUE_CHARACTERS);
        if (ordinary || added <= 0) {
            return change.get();
        }
        if (inFlight.addAndGet(added) + size(image) > MAX_CHARACTERS) {
            inFlight.addAndGet(-added);
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "the settings of all topics and groups would exceed " + MAX_CHARACTERS + " characters",
                    "use shorter values, or remove long settings that are unused: raftlog topic describe TOPIC");
        }
        return CompletableFuture.completedFuture(change)
                .thenCompose(Supplier::get)
                .whenComplete((result, failure) -> inFlight.addAndGet(-added));
    }

    /** Returns an upper bound for the heap bytes used by the text of all settings. */
    public static long usedBytes(MetadataImage image) {
        return Character.BYTES * size(image);
    }

    private static long size(MetadataImage image) {
        return image.topics().values().stream()
                        .mapToLong(topic -> size(topic.name(), topic.configs()))
                        .sum()
                + image.groupConfigs().byGroup().entrySet().stream()
                        .mapToLong(group -> size(group.getKey(), group.getValue()))
                        .sum();
    }

    private static long size(String name, Map<String, String> configs) {
        return configs.entrySet().stream()
                        .mapToLong(config -> config.getKey().length()
                                + (long) config.getValue().length())
                        .sum()
                + (configs.isEmpty() ? 0 : name.length());
    }
}
