package io.raftlog.broker.cluster.recovery;

import com.google.protobuf.Empty;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.broker.storage.DirectoryEpochs;
import io.raftlog.peer.v1.AnnounceEpoch;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Announces this node's {@linkplain DirectoryEpochs directory epochs} to the other nodes once a second, and stores theirs.
 *
 * <p>Thread-safe, except that {@link #run} is confined to one thread.
 */
public final class EpochExchange {
    private static final Logger LOG = LoggerFactory.getLogger(EpochExchange.class);
    private static final PeerPort.Method<AnnounceEpoch, Empty> METHOD = new PeerPort.Method<>(
                    "directory-epochs", AnnounceEpoch.parser(), Empty.parser())
            .sentBy(AnnounceEpoch::getNodeId);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final int nodeId;
    private final DirectoryEpochs epochs;
    private final HostedMetadataGroup metadata;
    private final PeerPort port;
    private final AtomicReference<CompletableFuture<Empty>> nextSave = new AtomicReference<>(new CompletableFuture<>());
    private volatile boolean registered;
    private volatile boolean failing;
    private boolean started;

    public EpochExchange(int nodeId, DirectoryEpochs epochs, HostedMetadataGroup metadata) {
        this.nodeId = nodeId;
        this.epochs = epochs;
        this.metadata = metadata;
        this.port = metadata.host().peers().port();
    }

    /** @param wake makes {@link #run} run soon */
    public PeerPort.Registration serve(Runnable wake) {
        return port.serveCalls(METHOD, announced -> {
            epochs.remember(announced.getNodeId(), new DirectoryEpoch(announced.getOrdinal(), announced.getSequence()));
            if (!announced.getDurable()) {
                return CompletableFuture.completedFuture(Empty.getDefaultInstance());
            }
            CompletableFuture<Empty> saved = Objects.requireNonNull(nextSave.get());
            wake.run();
            return saved;
        });
    }

    /** Returns the delay before the next run. */
    public Duration run() {
        if (!started) {
            started = true;
            metadata.members().forEach(port::addNode);
            announce(false).thenRun(epochs::markChecked);
        }
        save();
        announce(false);
        return INTERVAL;
    }

    /**
     * Makes the reachable peers remember this run of the node, so that any copy of the directory from before its start is stale.
     * Must be called after the node has registered, and before it opens new replicas. Blocks for up to two seconds.
     */
    public void registered() {
        registered = true;
        save();
        announce(true).join();
    }

    /** Makes a stale directory current again, because none of its replicas is stale. */
    void renew() {
        epochs.unregister();
        save();
    }

    private void save() {
        CompletableFuture<Empty> saved = nextSave.getAndSet(new CompletableFuture<>());
        if (registered) {
            epochs.register(metadata.images().index());
        }
        try {
            epochs.save();
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn("cannot save the directory epochs; will retry: {}", e.toString());
            }
            failing = true;
        }
        saved.complete(Empty.getDefaultInstance());
    }

    /** Completes with the peers that have accepted the announcement. Never fails. */
    CompletableFuture<Set<Integer>> announce(boolean durable) {
        Set<Integer> removed = metadata.images().latest().membership().removed().keySet();
        Set<Integer> accepting = ConcurrentHashMap.newKeySet();
        return CompletableFuture.allOf(metadata.members().stream()
                        .map(RaftMember::nodeId)
                        .filter(peer -> peer != nodeId && !removed.contains(peer))
                        .map(peer -> announce(peer, durable).thenRun(() -> accepting.add(peer)))
                        .toArray(CompletableFuture[]::new))
                .handle((all, unreachable) -> accepting);
    }

    private CompletableFuture<Void> announce(int peer, boolean durable) {
        DirectoryEpoch epoch = epochs.own(peer);
        var request = AnnounceEpoch.newBuilder()
                .setNodeId(nodeId)
                .setOrdinal(epoch.ordinal())
                .setSequence(epoch.sequence())
                .setDurable(durable)
                .build();
        return port.call(peer, METHOD, request, TIMEOUT).thenRun(() -> epochs.accepted(peer));
    }
}
