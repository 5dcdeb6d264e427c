package io.raftlog.client.fake;

import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import io.raftlog.protocol.v1.AcknowledgeRecordsResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.InitProducerResponse;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.ListOffsetsResponse;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.QueuesGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One node of a {@link FakeCluster}: a real server on a port of its own. */
public final class FakeNode {
    /** How many calls a client may cancel within ten seconds; real nodes allow more. */
    public static final int MAX_CANCELLED_CALLS = 200;

    private final int id;
    private final FakeCluster cluster;
    private final Set<ProduceStream> streams = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("fake-node"));
    private int port;
    private @Nullable Server server;
    private volatile boolean hanging;

    FakeNode(int id, FakeCluster cluster) {
        this.id = id;
        this.cluster = cluster;
        start();
    }

    public int id() {
        return id;
    }

    public NodeAddress address() {
        return new NodeAddress("127.0.0.1", port);
    }

    /**
     * Starts the node, on its previous port if it had one. Binding is retried, because a client that tries to reach the
     * node may occupy that port for a moment.
     */
    public void start() {
        server = port == 0
                ? bind()
                : Conditions.await().ignoreException(UncheckedIOException.class).until(this::bind, started -> true);
    }

    private Server bind() {
        try {
            Server started = NettyServerBuilder.forAddress(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                    .executor(threads)
                    .maxInboundMessageSize(8 << 20)
                    .permitKeepAliveTime(1, TimeUnit.SECONDS)
                    .maxRstFramesPerWindow(MAX_CANCELLED_CALLS, 10)
                    .intercept(new ClusterIdInterceptor(cluster))
                    .addService(ServerInterceptors.intercept(new BrokerService(), new ResponseInterceptor(cluster)))
                    .addService(ServerInterceptors.intercept(
                            new FakeClusterService(cluster, this), new ResponseInterceptor(cluster)))
                    .addService(cluster.groups().serviceOf(cluster, this))
                    .addService(new QueueService())
                    .build()
                    .start();
            port = started.getPort();
            return started;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Kills the node: all connections break, and new ones are refused. */
    public void kill() {
        Server running = server;
        if (running == null) {
            return;
        }
        server = null;
        running.shutdownNow();
        try {
            running.awaitTermination();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Accepts requests without responding, as a suspended process does. They are handled after {@link #resume}. */
    public void pause() {
        hanging = true;
    }

    public synchronized void resume() {
        hanging = false;
        notifyAll();
    }

    synchronized void awaitResumed() {
        while (hanging) {
            try {
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw Status.CANCELLED.asRuntimeException();
            }
        }
    }

    /** Fails all produce streams, but keeps the connections open. */
    public void breakStreams() {
        streams.forEach(ProduceStream::breakNow);
    }

    void close() {
        resume();
        kill();
        threads.shutdownNow();
    }

    private final class ProduceStream implements StreamObserver<ProduceRequest> {
        private final StreamObserver<ProduceResponse> responses;
        private boolean broken;

        ProduceStream(StreamObserver<ProduceResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onNext(ProduceRequest request) {
            awaitResumed();
            for (int i = 0; i < request.getBatchesCount(); i++) {
                long correlationId = request.getCorrelationId() + i;
                cluster.produce(
                                FakeNode.this,
                                request.getPartition(),
                                request.getBatches(i).asReadOnlyByteBuffer())
                        .whenComplete((response, thrown) -> {
                            if (thrown != null) {
                                breakNow();
                            } else {
                                respond(response.toBuilder()
                                        .setCorrelationId(correlationId)
                                        .build());
                            }
                        });
            }
        }

        private synchronized void respond(ProduceResponse response) {
            if (!broken) {
                responses.onNext(response);
            }
        }

        synchronized void breakNow() {
            if (!broken) {
                broken = true;
                streams.remove(this);
                responses.onError(
                        Status.UNAVAILABLE.withDescription("broken on purpose").asRuntimeException());
            }
        }

        @Override
        public synchronized void onError(Throwable thrown) {
            broken = true;
            streams.remove(this);
        }

        @Override
        public synchronized void onCompleted() {
            streams.remove(this);
            if (!broken) {
                broken = true;
                responses.onCompleted();
            }
        }
    }

    private final class QueueService extends QueuesGrpc.QueuesImplBase {
        @Override
        public void acknowledgeRecords(
                AcknowledgeRecordsRequest request, StreamObserver<AcknowledgeRecordsResponse> response) {
            cluster.acknowledgements().add(new FakeCluster.PendingAcknowledgement(request, response));
        }
    }

    private final class BrokerService extends BrokerGrpc.BrokerImplBase {
        @Override
        public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
            ProduceStream stream = new ProduceStream(responses);
            streams.add(stream);
            return stream;
        }

        @Override
        public void fetch(FetchRequest request, StreamObserver<FetchResponse> response) {
            awaitResumed();
            response.onNext(cluster.fetch(FakeNode.this, request));
            response.onCompleted();
        }

        @Override
        public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> response) {
            awaitResumed();
            response.onNext(cluster.listOffsets(FakeNode.this, request));
            response.onCompleted();
        }

        @Override
        public void initProducer(InitProducerRequest request, StreamObserver<InitProducerResponse> response) {
            awaitResumed();
            response.onNext(InitProducerResponse.newBuilder()
                    .setProducerId(cluster.nextProducerId())
                    .build());
            response.onCompleted();
        }
    }
}
