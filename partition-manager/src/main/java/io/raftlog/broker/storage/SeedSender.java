package io.raftlog.broker.storage;

import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedContent;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.partition.seed.SeedReader;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.peer.v1.SeedRequest;
import io.raftlog.peer.v1.SeedResponse;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.raft.PeerPort;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the files of this node's replicas to other nodes, one seed on each stream. Every failure is reported to the
 * receiver, which logs it and retries.
 *
 * <p>Thread-safe.
 */
public final class SeedSender implements PeerPort.StreamHandler<SeedRequest, SeedResponse> {
    public static final PeerPort.Method<SeedRequest, SeedResponse> PARTITIONS =
            new PeerPort.Method<>("partition-seeds", SeedRequest.parser(), SeedResponse.parser());

    /**
     * Seeds of the metadata group use a separate RPC method, so that a joining node does not wait behind the seeds of
     * large partitions.
     */
    public static final PeerPort.Method<SeedRequest, SeedResponse> METADATA =
            new PeerPort.Method<>("metadata-seeds", SeedRequest.parser(), SeedResponse.parser());

    private static final Logger LOG = LoggerFactory.getLogger(SeedSender.class);

    /** The number of streams is limited because each keeps files open and prevents their deletion. */
    private static final int MAX_STREAMS = 4;

    private final SeedOffers offers;
    private final Function<UUID, IoThrottle> throttles;
    private final Predicate<UUID> isSlowed;
    private final Semaphore ordinaryPermits = new Semaphore(MAX_STREAMS);
    private final Semaphore slowedPermits = new Semaphore(MAX_STREAMS);

    /** Creates a sender without a throttle. */
    public SeedSender(SeedOffers offers) {
        this(offers, group -> bytes -> true, group -> false);
    }

    /**
     * @param throttles the throttle for the seed of each group
     * @param isSlowed whether an operator has throttled a group's seed. It may take days, so repairs must not wait for its stream
     */
    public SeedSender(SeedOffers offers, Function<UUID, IoThrottle> throttles, Predicate<UUID> isSlowed) {
        this.offers = offers;
        this.throttles = throttles;
        this.isSlowed = isSlowed;
    }

    /** Serves requests until the receiver closes the stream. */
    @Override
    public void serve(PeerPort.Stream<SeedResponse, SeedRequest> stream) throws IOException {
        SeedRequest.Open open = stream.receive().getOpen();
        UUID groupId = orRejected(() -> ByteStrings.uuid(open.getGroupId()));
        Semaphore permits = orRejected(() -> isSlowed.test(groupId)) ? slowedPermits : ordinaryPermits;
        if (!permits.tryAcquire()) {
            throw new SeedUnavailableException("this node is already sending " + MAX_STREAMS + " seeds");
        }
        try (SeedContent seed =
                orRejected(() -> fromDisk(() -> offers.offer(groupId, open.getAtLeastIndex(), open.getHeldOffset())))) {
            stream.send(encode(seed.manifest()));
            var reader = new SeedReader(seed);
            IoThrottle throttle = throttles.apply(groupId);
            while (true) {
                sendFile(stream.receive(), reader, throttle, stream);
            }
        } finally {
            permits.release();
        }
    }

    private static <T> T orRejected(Lookup<T> byGroupId) throws IOException {
        try {
            return byGroupId.run();
        } catch (IllegalArgumentException e) {
            throw new SeedRejectedException("invalid group id: " + e.getMessage(), e);
        }
    }

    private static void sendFile(
            SeedRequest request,
            SeedReader reader,
            IoThrottle throttle,
            PeerPort.Stream<SeedResponse, SeedRequest> stream)
            throws IOException {
        if (!request.hasRead()) {
            throw new SeedRejectedException("expected a request for a file, but got " + request.getRequestCase());
        }
        SeedRequest.Read read = request.getRead();
        fromDisk(() -> {
            reader.begin(read.getName(), read.getHeldBytes(), read.getHeldCrc());
            return reader;
        });
        while (!reader.atEnd()) {
            SeedChunk chunk = fromDisk(reader::next);
            throttle.acquire(chunk.bytes().remaining());
            stream.send(SeedResponse.newBuilder()
                    .setChunk(SeedResponse.Chunk.newBuilder()
                            .setPosition(chunk.position())
                            // The chunk's buffer is never modified, so it need not be copied.
                            .setData(UnsafeByteOperations.unsafeWrap(chunk.bytes()))
                            .setCrc(chunk.crc())
                            .setLast(chunk.last())
                            .setFileCrc(chunk.fileCrc()))
                    .build());
        }
    }

    private interface Lookup<T> {
        T run() throws IOException;
    }

    /**
     * Runs a read, and logs a disk failure. The node that receives the seed logs the failure too, but the faulty disk
     * is on this node.
     */
    private static <T> T fromDisk(Lookup<T> read) throws IOException {
        try {
            return read.run();
        } catch (SeedUnavailableException | SeedRejectedException refused) {
            throw refused;
        } catch (IOException e) {
            LOG.warn("cannot read the files of a seed", e);
            throw e;
        }
    }

    private static SeedResponse encode(SeedManifest manifest) {
        var message = SeedResponse.Manifest.newBuilder()
                .setTerm(manifest.position().term())
                .setIndex(manifest.position().index())
                .setEndOffset(manifest.endOffset())
                .setLogStartOffset(manifest.origin().logStartOffset())
                .setTailOffset(manifest.origin().tailOffset())
                .setRemovedTombstonesEnd(manifest.origin().removedTombstonesEnd())
                .setFingerprint(manifest.origin().fingerprint())
                .setTruncatedTerm(manifest.origin().truncatedTerm());
        manifest.files()
                .forEach(file -> message.addFilesBuilder()
                        .setName(file.name())
                        .setSizeBytes(file.sizeBytes())
                        .setLastModifiedMs(file.lastModifiedMs()));
        return SeedResponse.newBuilder().setManifest(message).build();
    }
}
