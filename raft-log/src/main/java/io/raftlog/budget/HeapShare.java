package io.raftlog.budget;

import java.util.Locale;

/**
 * The division of a node's heap. Each share gets a base size, plus a percentage of the heap above the supported
 * minimum. The base sizes add up to at most {@link #MIN_HEAP} and the percentages to at most 100, so all shares fit
 * into every heap at once.
 *
 * <p>No share depends on how much of another share is in use. So nodes with equal heaps have equal limits, and a
 * follower has room for the state that its leader admits. docs/reference/limits.md lists the numbers.
 */
public enum HeapShare {
    /**
     * Heap that is kept free for the garbage collector. The next three shares are occupied only briefly, so most of the
     * time their heap is free too.
     */
    HEADROOM(1, 15),
    /**
     * Room for the one request that may exceed the capacity of {@link #REQUESTS} (the overdraft of {@link MemoryPool}).
     */
    LARGEST_REQUEST(32, 0),
    /**
     * Room for the one frame that may exceed the capacity of {@link #PEER_FRAMES} (the overdraft of
     * {@link MemoryPool}).
     */
    LARGEST_FRAME(20, 0),
    /**
     * Working memory of the bulk threads, which process large requests and batches. Each thread needs a batch of the
     * maximum size, one uncompressed block, and the rewritten batch.
     */
    BULK_THREADS(48, 5),
    /** The heap for libraries, metrics, the ids of deleted topics, and the Raft log of the metadata. */
    BASE(20, 1),

    REQUESTS(32, 8),
    RESPONSES(16, 4),
    PEER_FRAMES(16, 4),
    KAFKA_CONNECTIONS(19, 4),
    GRPC_CONNECTIONS(10, 2),
    GRPC_CALLS(6, 2),
    PEER_CONNECTIONS(6, 1),
    HTTP_CONNECTIONS(1, 0.25),

    /** Working memory of the codec threads. Each needs one uncompressed block. */
    CODEC_THREADS(8, 3),
    /** The bytes by which in-flight batches grow when they are recompressed. */
    RECOMPRESSION(2, 1),
    /** The records that leaders keep for slow followers. */
    UNREPLICATED(8, 2),
    /** The commands that this node has proposed to the metadata group. */
    PROPOSALS(3, 0.5),
    /** The table in which compaction maps each key to its latest offset. */
    COMPACTION(4, 1),

    /** The heap for the Java objects of replicas, and for the entries of their Raft logs. */
    REPLICAS(63, 13),
    /** The heap for the Java objects of log segments, and for their indexes. */
    SEGMENTS(8, 4.5),
    /** The state of producers and of queues in the partitions. */
    PRODUCERS(13, 6),
    /** Consumer groups and their members. */
    GROUPS(22, 7),
    /** Committed offsets. */
    OFFSETS(16, 10),
    /** The heap for transactional ids, and for the partition lists of open transactions. */
    TRANSACTIONS(6, 4),
    /** The settings of topics and groups. */
    CONFIGS(2, 0.5),
    FETCH_SESSIONS(2, 1);

    /**
     * The smallest supported heap, in bytes. In a smaller heap the shares shrink, so the largest requests may not fit.
     */
    public static final long MIN_HEAP = 384L << 20;

    private final long minBytes;
    private final double percentBeyond;

    HeapShare(int minMiB, double percentBeyond) {
        this.minBytes = (long) minMiB << 20;
        this.percentBeyond = percentBeyond;
    }

    /** The size of the share in this process' heap. */
    public long bytes() {
        return bytes(Runtime.getRuntime().maxMemory());
    }

    /** @param heap the maximum heap size in bytes */
    public long bytes(long heap) {
        return heap < MIN_HEAP
                ? minBytes * heap / MIN_HEAP
                : minBytes + (long) ((double) (heap - MIN_HEAP) * percentBeyond / 100);
    }

    /** The name of this share in the metrics. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
