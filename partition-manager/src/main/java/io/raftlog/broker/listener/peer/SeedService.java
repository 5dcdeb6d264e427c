package io.raftlog.broker.listener.peer;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.raftlog.log.Throttle;
import io.raftlog.partition.seed.SeedOffers;
import io.raftlog.protocol.v1.SeedRequest;
import io.raftlog.protocol.v1.SeedResponse;
import io.raftlog.protocol.v1.SeedsGrpc;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Sends the files of this node's replicas to other nodes.
 *
 * <p>Thread-safe.
 */
public final class SeedService extends SeedsGrpc.SeedsImplBase {
    /** Each concurrent stream holds open files and a thread. */
    private static final int MAX_STREAMS = 4;

    private final SeedOffers offers;
    private final Throttle throttle;
    private final Executor executor;
    private final Semaphore streams = new Semaphore(MAX_STREAMS);

    /** @param executor reads the files and waits for the receivers */
    public SeedService(SeedOffers offers, Throttle throttle, Executor executor) {
        this.offers = offers;
        this.throttle = throttle;
        this.executor = executor;
    }

    @Override
    public StreamObserver<SeedRequest> seed(StreamObserver<SeedResponse> out) {
        return new SeedStream(offers, throttle, executor, streams, (ServerCallStreamObserver<SeedResponse>) out).open();
    }
}
