package io.raftlog.broker.cluster.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.raftlog.common.DaemonThreads;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataCopy;
import io.raftlog.metadata.v1.FeedRequest;
import io.raftlog.metadata.v1.FeedResponse;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the feed of one voter at a time, on a dedicated thread. It fails over to the next voter if its source fails,
 * is suspected, has no leader, or lags.
 *
 * <p>Thread-safe.
 */
public final class FeedReceiver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FeedReceiver.class);

    /** The timeout is long because a voter may have to encode its state. A dead voter is suspected much sooner. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration MIN_BACKOFF = Duration.ofMillis(20);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(320);

    /** The leader counts as unknown if no voter has named it for this long. */
    private static final Duration LEADER_EXPIRY = Duration.ofSeconds(3);

    /** A voter whose disk has stalled still has a leader. An observer fails over if its source lags for this long. */
    private static final Duration MAX_LAG = Duration.ofSeconds(3);

    /** A larger state could not be decoded. */
    private static final long MAX_STATE_BYTES =
            Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4);

    private final int nodeId;
    private final PeerPort port;
    private final LatestMetadata images;
    private final KnownVoters voters;
    private final IntPredicate suspects;
    private final LongSupplier nanoTime;
    private volatile @Nullable Subscription subscription;

    @GuardedBy("this")
    private boolean closed;

    /** @param nanoTime a monotonic clock */
    public FeedReceiver(
            int nodeId,
            PeerPort port,
            LatestMetadata images,
            KnownVoters voters,
            IntPredicate suspects,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.port = port;
        this.images = images;
        this.voters = voters;
        this.suspects = suspects;
        this.nanoTime = nanoTime;
    }

    /** Starts to follow the feed, unless this node already does. */
    public synchronized void start() {
        if (subscription == null && !closed) {
            LOG.info("node {} observes the metadata", nodeId);
            var started = new Subscription();
            subscription = started;
            DaemonThreads.start("raftlog-metadata-feed", started::run);
        }
    }

    /** Stops following the feed. The copy publishes nothing after this call. */
    public synchronized void stop() {
        Subscription current = subscription;
        subscription = null;
        if (current != null) {
            current.cancel();
        }
    }

    public boolean isActive() {
        return subscription != null;
    }

    /** The other node that leads the metadata group according to the feed; 0 if there is none or it is unknown. */
    public int leaderId() {
        Subscription current = subscription;
        return current == null ? 0 : current.leaderId();
    }

    /** Fails over to another voter if the current one is suspected. Must be called periodically. */
    public void leaveSuspectedSource() {
        Subscription current = subscription;
        if (current != null && sources().stream().noneMatch(voter -> voter.nodeId() == current.source)) {
            current.disconnect();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        stop();
    }

    /** Returns the voters that are not suspected, or all voters if there is no such voter. */
    private List<RaftMember> sources() {
        List<RaftMember> others = voters.contacts().stream()
                .filter(voter -> voter.nodeId() != nodeId)
                .toList();
        List<RaftMember> heard =
                others.stream().filter(voter -> !suspects.test(voter.nodeId())).toList();
        return heard.isEmpty() ? others : heard;
    }

    /** The time from one {@link #start} to the next {@link #stop}, with its own copy of the metadata. */
    private final class Subscription {
        @GuardedBy("this")
        private final MetadataCopy copy = new MetadataCopy(images);

        private volatile boolean cancelled;
        private volatile PeerPort.@Nullable Stream<FeedRequest, FeedResponse> stream;
        private volatile int source;
        private volatile int leaderId;
        private volatile long respondedAtNanos;

        // These fields are confined to the receiving thread.
        private Duration backoff = MIN_BACKOFF;
        private String lastError = "";

        /** A commit index that another node has reported, and since when the current source lacks it. */
        private long awaitedIndex;

        private long awaitedSinceNanos;

        void run() {
            // Observers begin with different voters, which spreads the load.
            for (long attempt = nodeId; !cancelled; attempt++) {
                List<RaftMember> sources = sources();
                try {
                    if (!sources.isEmpty()) {
                        follow(sources.get(Math.floorMod(attempt, sources.size())));
                    }
                } catch (IOException e) {
                    LOG.debug("the feed of node {} has ended", source, e);
                } catch (RuntimeException | Error e) {
                    if (!e.toString().equals(lastError)) {
                        lastError = e.toString();
                        LOG.error("cannot apply the feed of node {}; taking the state of another voter", source, e);
                    }
                }
                LockSupport.parkNanos(backoff.toNanos());
                backoff = backoff.compareTo(MAX_BACKOFF) < 0 ? backoff.multipliedBy(2) : backoff;
            }
        }

        private void follow(RaftMember voter) throws IOException {
            source = voter.nodeId();
            awaitedIndex = -1;
            port.addNode(voter);
            try (var opened = port.open(voter.nodeId(), FeedSender.METHOD, READ_TIMEOUT)) {
                stream = opened;
                while (!cancelled && poll(opened)) {
                    backoff = MIN_BACKOFF;
                }
            }
        }

        /** Requests and applies the next changes. Returns whether the voter is still a good source. */
        private boolean poll(PeerPort.Stream<FeedRequest, FeedResponse> opened) throws IOException {
            long index = index();
            opened.send(FeedRequest.newBuilder().setIndex(index).build());
            FeedResponse response = opened.receive();
            leaderId = response.getLeaderId();
            respondedAtNanos = nanoTime.getAsLong();
            if (response.hasChunk()) {
                ByteString state = receiveState(response, opened);
                update(target -> target.install(state));
            } else {
                update(target -> target.apply(response.getChanges()));
            }
            return response.getLeaderId() != 0
                    && (response.hasChunk() || keepsUp(response.getChanges().getIndex(), index));
        }

        private boolean keepsUp(long sourceIndex, long requestedIndex) {
            if (sourceIndex >= awaitedIndex) {
                awaitedIndex = voters.view().getIndex();
                awaitedSinceNanos = nanoTime.getAsLong();
            }
            return sourceIndex >= requestedIndex && nanoTime.getAsLong() - awaitedSinceNanos < MAX_LAG.toNanos();
        }

        private ByteString receiveState(FeedResponse first, PeerPort.Stream<FeedRequest, FeedResponse> opened)
                throws IOException {
            ByteString state = first.getChunk().getData();
            for (FeedResponse response = first; !response.getChunk().getLast(); ) {
                response = opened.receive();
                state = state.concat(response.getChunk().getData());
                if (state.size() > MAX_STATE_BYTES) {
                    throw new IllegalStateException("the metadata has more than " + MAX_STATE_BYTES
                            + " bytes: give this node as much heap as the others");
                }
            }
            return state;
        }

        private synchronized long index() {
            return copy.index();
        }

        private synchronized void update(Consumer<MetadataCopy> change) {
            if (!cancelled) {
                change.accept(copy);
            }
        }

        int leaderId() {
            int leader = leaderId;
            return leader != nodeId && nanoTime.getAsLong() - respondedAtNanos < LEADER_EXPIRY.toNanos() ? leader : 0;
        }

        synchronized void cancel() {
            cancelled = true;
            disconnect();
        }

        void disconnect() {
            var open = stream;
            if (open != null) {
                open.close();
            }
        }
    }
}
