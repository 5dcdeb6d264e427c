package io.raftlog.broker.listener.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.log.Throttle;
import io.raftlog.partition.seed.SeedChunk;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedOffer;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.partition.seed.SeedReader;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.OpenSeed;
import io.raftlog.protocol.v1.ReadSeedFile;
import io.raftlog.protocol.v1.SeedFile;
import io.raftlog.protocol.v1.SeedRequest;
import io.raftlog.protocol.v1.SeedResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the files of one replica. It handles one request at a time, and sends a chunk when the receiver has taken the
 * previous one and the rate limit allows it.
 *
 * <p>gRPC calls it from one thread at a time; an executor thread reads the files, and only that thread sends.
 */
final class SeedStream implements StreamObserver<SeedRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(SeedStream.class);
    /** An idle transfer is ended, because it keeps old files from being deleted. */
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

    private final SeedOffers offers;
    private final Throttle throttle;
    private final Executor executor;
    private final Semaphore streams;
    private final ServerCallStreamObserver<SeedResponse> out;

    private @Nullable SeedOffer offer;
    private @Nullable SeedReader reader;
    /** Whether a request is being handled. Guarded by this, like the next two fields. */
    private boolean busy;

    private boolean admitted;
    private boolean closed;

    SeedStream(
            SeedOffers offers,
            Throttle throttle,
            Executor executor,
            Semaphore streams,
            ServerCallStreamObserver<SeedResponse> out) {
        this.offers = offers;
        this.throttle = throttle;
        this.executor = executor;
        this.streams = streams;
        this.out = out;
    }

    /** Starts reading the stream. Call this before the service method returns to gRPC. */
    SeedStream open() {
        out.disableAutoRequest();
        out.setOnCancelHandler(this::close);
        out.setOnReadyHandler(this::wake);
        out.request(1);
        return this;
    }

    @Override
    public void onNext(SeedRequest request) {
        synchronized (this) {
            busy = true;
        }
        try {
            executor.execute(() -> work(request));
        } catch (RejectedExecutionException stopping) {
            work(() -> refuse(ErrorCode.NOT_READY, "this node is stopping"));
        }
    }

    @Override
    public void onError(Throwable failure) {
        close();
    }

    @Override
    public synchronized void onCompleted() {
        if (!closed) {
            close();
            out.onCompleted();
        }
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private void work(SeedRequest request) {
        work(() -> {
            switch (request.getRequestCase()) {
                case OPEN -> offer(request.getOpen());
                case READ -> send(request.getRead());
                case REQUEST_NOT_SET ->
                    throw new SeedRejectedException("the request is empty: open or read is missing");
            }
            out.request(1);
        });
    }

    private void work(Task work) {
        try {
            work.run();
        } catch (SeedUnavailableException e) {
            refuse(ErrorCode.REPLICA_NOT_HERE, String.valueOf(e.getMessage()));
        } catch (SeedRejectedException | IllegalArgumentException e) {
            refuse(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            LOG.warn("sending a seed failed", e);
            refuse(ErrorCode.STORAGE_FAILED, "the seed cannot be read: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            refuse(ErrorCode.NOT_READY, "this node is stopping");
        } finally {
            done();
        }
    }

    private void offer(OpenSeed request) throws IOException {
        if (offer != null) {
            throw new SeedRejectedException("the seed is open already");
        }
        if (!admit()) {
            refuse(ErrorCode.BUSY, "this node sends as many seeds as it may at a time");
            return;
        }
        SeedOffer opened = offers.offer(ByteStrings.uuid(request.getGroupId()), request.getAtLeastIndex());
        offer = opened;
        reader = new SeedReader(opened);
        respond(SeedResponse.newBuilder().setManifest(manifest(opened.manifest())));
    }

    private synchronized boolean admit() {
        if (!closed && !admitted) {
            admitted = streams.tryAcquire();
        }
        return admitted;
    }

    private static io.raftlog.protocol.v1.SeedManifest manifest(SeedManifest manifest) {
        var wire = io.raftlog.protocol.v1.SeedManifest.newBuilder()
                .setTerm(manifest.position().term())
                .setIndex(manifest.position().index())
                .setEndOffset(manifest.endOffset());
        manifest.files()
                .forEach(file ->
                        wire.addFiles(SeedFile.newBuilder().setName(file.name()).setSizeBytes(file.sizeBytes())));
        return wire.build();
    }

    private void send(ReadSeedFile request) throws IOException, InterruptedException {
        SeedReader files = reader;
        if (files == null) {
            throw new SeedRejectedException("no seed is open");
        }
        files.begin(request.getName(), request.getHeldBytes(), request.getHeldCrc32C());
        while (!files.atEnd() && awaitReady()) {
            SeedChunk chunk = files.next();
            TimeUnit.NANOSECONDS.sleep(throttle.reserve(chunk.bytes().remaining()));
            respond(SeedResponse.newBuilder()
                    .setChunk(io.raftlog.protocol.v1.SeedChunk.newBuilder()
                            .setPosition(chunk.position())
                            // The buffer no longer changes, so it need not be copied.
                            .setData(UnsafeByteOperations.unsafeWrap(chunk.bytes()))
                            .setCrc32C(chunk.crc())
                            .setLast(chunk.last())
                            .setFileCrc32C(chunk.fileCrc())));
        }
    }

    /** Waits until the stream can take another message. Returns false if the call has ended. */
    private synchronized boolean awaitReady() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + IDLE_TIMEOUT.toNanos();
        while (!closed && !out.isReady()) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (left <= 0) {
                throw new SeedRejectedException("the receiver took nothing for " + IDLE_TIMEOUT.toSeconds() + " s");
            }
            wait(left);
        }
        return !closed;
    }

    private synchronized void wake() {
        notifyAll();
    }

    private synchronized void respond(SeedResponse.Builder response) {
        if (!closed) {
            out.onNext(response.build());
        }
    }

    private synchronized void refuse(ErrorCode code, String message) {
        if (!closed) {
            out.onNext(SeedResponse.newBuilder()
                    .setError(Protos.error(Refusal.of(code, message)))
                    .build());
            out.onCompleted();
            close();
        }
    }

    private synchronized void done() {
        busy = false;
        release();
    }

    private synchronized void close() {
        closed = true;
        notifyAll();
        release();
    }

    /** Closes the files, once no thread reads them. */
    private void release() {
        if (!closed || busy) {
            return;
        }
        if (admitted) {
            admitted = false;
            streams.release();
        }
        SeedOffer open = offer;
        offer = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                LOG.warn("closing the files of a seed", e);
            }
        }
    }
}
