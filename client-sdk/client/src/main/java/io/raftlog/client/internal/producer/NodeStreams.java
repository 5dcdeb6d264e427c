package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.EventLoop;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProduceListener;
import io.raftlog.client.internal.routing.ProduceStream;
import io.raftlog.model.NodeAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Maintains one produce stream per node, and matches each response to its batch and attempt. Streams are opened on
 * demand and reopened after a failure.
 *
 * <p>Confined to the sender's event loop, on which responses are also handled.
 */
final class NodeStreams {
    private final ClusterRouter router;
    private final EventLoop loop;
    private final BiConsumer<NodeAddress, Failure> lost;
    private final Consumer<NodeAddress> recovered;
    private final Map<NodeAddress, Stream> open = new HashMap<>();
    private long lastCorrelationId;

    /**
     * Creates an instance without open streams.
     *
     * @param lost called when a stream broke
     * @param recovered called when a node has appended a batch
     */
    NodeStreams(
            ClusterRouter router,
            EventLoop loop,
            BiConsumer<NodeAddress, Failure> lost,
            Consumer<NodeAddress> recovered) {
        this.router = router;
        this.loop = loop;
        this.lost = lost;
        this.recovered = recovered;
    }

    /**
     * Sends batches of one partition to the node, opening a stream if necessary.
     *
     * @param encoded the bytes of each batch
     */
    void send(NodeAddress node, PartitionSender sender, List<ProducerBatch> batches, List<ByteBuffer> encoded) {
        Stream stream = open.get(node);
        if (stream == null) {
            stream = new Stream(node);
            open.put(node, stream);
        }
        stream.send(sender, batches, encoded);
    }

    void finish() {
        open.values().forEach(Stream::finish);
        open.clear();
    }

    private record Sent(PartitionSender sender, ProducerBatch batch, int attempt) {}

    private final class Stream implements ProduceListener {
        private final NodeAddress node;
        private final Map<Long, Sent> inFlight = new HashMap<>();
        private ProduceStream stream;

        Stream(NodeAddress node) {
            this.node = node;
            this.stream = router.openProduce(node, this);
        }

        void send(PartitionSender sender, List<ProducerBatch> batches, List<ByteBuffer> encoded) {
            long first = lastCorrelationId + 1;
            for (ProducerBatch batch : batches) {
                inFlight.put(++lastCorrelationId, new Sent(sender, batch, batch.attempts));
            }
            stream.send(
                    first,
                    sender.partition(),
                    Objects.requireNonNull(batches.get(0).identity).transactionalId(),
                    encoded);
        }

        void finish() {
            stream.finish();
        }

        @Override
        public void appended(long correlationId, long baseOffset, boolean duplicate) {
            loop.execute(() -> {
                Sent sent = inFlight.remove(correlationId);
                if (sent != null) {
                    recovered.accept(node);
                    sent.sender.appended(node, sent.batch, sent.attempt, baseOffset, duplicate);
                }
            });
        }

        @Override
        public void refused(long correlationId, Failure failure) {
            loop.execute(() -> {
                Sent sent = inFlight.remove(correlationId);
                if (sent != null) {
                    sent.sender.refused(node, sent.batch, sent.attempt, failure);
                }
            });
        }

        @Override
        public void broken(Failure failure) {
            loop.execute(() -> {
                if (open.remove(node, this)) {
                    lost.accept(node, failure);
                }
            });
        }
    }
}
