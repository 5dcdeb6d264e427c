package io.raftlog.partition;

import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedReader;
import io.raftlog.partition.seed.SeedSource;
import io.raftlog.partition.seed.SeedUnavailableException;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

/** A seed source that reads from replicas in this JVM. Tests can pause, fail and observe the transfers. */
final class LocalSeeds implements SeedSource {
    private final IntFunction<PartitionReplica> replicas;
    final AtomicLong offeredBytes = new AtomicLong();
    private final List<Integer> sources = new CopyOnWriteArrayList<>();
    /**
     * The number of chunks that may still be transferred before the next one blocks or fails. Guarded by {@code this},
     * as is {@link #breaking}.
     */
    private int chunksAllowed = Integer.MAX_VALUE;

    private boolean breaking;

    LocalSeeds(IntFunction<PartitionReplica> replicas) {
        this.replicas = replicas;
    }

    /** The nodes from which seeds were requested, in order. */
    List<Integer> sources() {
        return sources;
    }

    /** Allows this many more chunks, then blocks the next request. */
    synchronized void holdAfter(int chunks) {
        chunksAllowed = chunks;
        breaking = false;
    }

    /** Allows this many more chunks, then fails the next request once, like a broken connection. */
    synchronized void breakAfter(int chunks) {
        chunksAllowed = chunks;
        breaking = true;
        notifyAll();
    }

    synchronized void release() {
        chunksAllowed = Integer.MAX_VALUE;
        breaking = false;
        notifyAll();
    }

    /** Whether all allowed chunks have passed. */
    synchronized boolean held() {
        return chunksAllowed == 0;
    }

    private synchronized void pass() throws IOException {
        while (chunksAllowed == 0) {
            if (breaking) {
                chunksAllowed = Integer.MAX_VALUE;
                throw new SeedUnavailableException("the connection broke");
            }
            try {
                wait();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        }
        if (chunksAllowed != Integer.MAX_VALUE) {
            chunksAllowed--;
        }
    }

    @Override
    public Session open(int nodeId, UUID groupId, long atLeastIndex) throws IOException {
        return open(nodeId, groupId, atLeastIndex, 0);
    }

    @Override
    public Session open(int nodeId, UUID groupId, long atLeastIndex, long heldOffset) throws IOException {
        SeedOffer offer;
        try {
            offer = replicas.apply(nodeId).offerSeed(atLeastIndex, heldOffset);
        } catch (IllegalStateException stopped) {
            throw new SeedUnavailableException("node " + nodeId + " is down");
        }
        sources.add(nodeId);
        offeredBytes.addAndGet(offer.manifest().totalBytes());
        SeedReader reader = new SeedReader(offer);
        return new Session() {
            @Override
            public SeedManifest manifest() {
                return offer.manifest();
            }

            @Override
            public void request(String name, long heldBytes, int heldCrc) throws IOException {
                reader.begin(name, heldBytes, heldCrc);
            }

            @Override
            public SeedChunk next() throws IOException {
                pass();
                return reader.next();
            }

            @Override
            public void close() throws IOException {
                offer.close();
            }
        };
    }
}
