package io.raftlog.budget;

import java.util.Map;

/**
 * The pools that the callers of a node share, sized by their {@link HeapShare}. The Raft port has pools of its own, so
 * that clients cannot starve the replication that their requests wait for.
 *
 * <p>Thread-safe.
 *
 * @param requests the requests of Kafka and gRPC clients, from their first byte until they are answered
 * @param responses the responses that Kafka, gRPC and HTTP clients have not read yet
 * @param peerFrames the frames on the Raft port, from their first byte until they are answered
 */
public record NodeBudgets(
        MemoryPool requests,
        MemoryPool responses,
        MemoryPool peerFrames,
        SlotPool kafkaConnections,
        SlotPool grpcConnections,
        SlotPool grpcCalls,
        SlotPool peerConnections,
        SlotPool httpConnections,
        SlotPool tlsHandshakes) {
    /** The largest control request that is admitted even if {@link #requests} is exhausted, in bytes. */
    public static final int CONTROL_REQUEST_BYTES = 2 << 10;

    /** The largest response to a client, without the records of a fetch, in bytes. */
    public static final long MAX_RESPONSE_BYTES = HeapShare.RESPONSES.bytes() * 3 / 2;

    /** The largest frame on the Raft port, in bytes. */
    public static final int MAX_PEER_FRAME_BYTES = 20 << 20;

    /** The heap bytes that a replica without records needs. About 54 KiB were measured. */
    public static final long IDLE_REPLICA_BYTES = 56 << 10;

    // The heap bytes that one connection or call needs: its objects and buffers, and any bytes that it may hold outside
    // the capacity of the memory pools.
    private static final long KAFKA_CONNECTION_BYTES = 6 << 10;
    private static final long GRPC_CONNECTION_BYTES = 20 << 10;
    private static final long GRPC_CALL_BYTES = 4 << 10;
    private static final long PEER_CONNECTION_BYTES = 192 << 10;
    private static final long HTTP_CONNECTION_BYTES = 16 << 10;

    /** Each other node connects for Raft's messages, for calls, for heartbeats, and perhaps for the metadata feed. */
    private static final int CONNECTIONS_PER_PEER = 4;

    /** The room for seeds (replica copies) in progress, and for probes. */
    private static final int SPARE_PEER_CONNECTIONS = 16;

    /** The Raft port fits a cluster of five nodes from the start; see {@link #admitPeers}. */
    private static final int MIN_PEER_CONNECTIONS = 4 * CONNECTIONS_PER_PEER + SPARE_PEER_CONNECTIONS;

    /** The connections of the Raft port are capped because each one has a thread. */
    private static final int MAX_PEER_CONNECTIONS = 1_024;

    private static final int MIN_CONNECTIONS = 8;
    private static final int MAX_HTTP_CONNECTIONS = 1_024;

    /** A handshake in progress holds up to 100 KiB, nearly all of it outside the heap. */
    private static final int MAX_TLS_HANDSHAKES = 256;

    /**
     * The settings that override the default sizes of the pools.
     *
     * @param requestBytes the capacity of {@code requests}; 0 to derive it from the heap
     * @param responseBytes the capacity of {@code responses}; 0 to derive it from the heap
     * @param maxConnections the limit of each of the two client ports; 0 to derive it from the heap. The available file
     *     descriptors cap this limit in any case
     */
    public record Settings(long requestBytes, long responseBytes, int maxConnections, int maxConnectionsPerIp) {
        public static final Settings DEFAULT = new Settings(0, 0, 0, Integer.MAX_VALUE);
    }

    /** The default budgets for this process' heap, without regard to file descriptors. */
    public static NodeBudgets ofHeap() {
        return of(Runtime.getRuntime().maxMemory(), Integer.MAX_VALUE, Settings.DEFAULT);
    }

    /**
     * @param heap the maximum heap size in bytes
     * @param sockets the file descriptors for the connections of all ports
     */
    public static NodeBudgets of(long heap, int sockets, Settings settings) {
        int usable = sockets - sockets / SlotPool.SLOTS_PER_CLOSING;
        long peers = Math.max(
                MIN_PEER_CONNECTIONS,
                min(HeapShare.PEER_CONNECTIONS.bytes(heap) / PEER_CONNECTION_BYTES, sockets / 8, MAX_PEER_CONNECTIONS));
        long http = Math.max(
                MIN_CONNECTIONS,
                min(
                        HeapShare.HTTP_CONNECTIONS.bytes(heap) / HTTP_CONNECTION_BYTES,
                        sockets / 16,
                        MAX_HTTP_CONNECTIONS));
        long clients = usable - peers - http;
        long grpc = clientConnections(
                HeapShare.GRPC_CONNECTIONS.bytes(heap) / GRPC_CONNECTION_BYTES, clients / 4, settings);
        long kafka = clientConnections(
                HeapShare.KAFKA_CONNECTIONS.bytes(heap) / KAFKA_CONNECTION_BYTES, clients - grpc, settings);
        return new NodeBudgets(
                new MemoryPool(settings.requestBytes() > 0 ? settings.requestBytes() : HeapShare.REQUESTS.bytes(heap)),
                new MemoryPool(
                        settings.responseBytes() > 0 ? settings.responseBytes() : HeapShare.RESPONSES.bytes(heap)),
                new MemoryPool(HeapShare.PEER_FRAMES.bytes(heap)),
                slots("connections of Kafka clients", kafka, settings.maxConnectionsPerIp()),
                slots("connections of the client port", grpc, settings.maxConnectionsPerIp()),
                slots(
                        "calls on the client port",
                        HeapShare.GRPC_CALLS.bytes(heap) / GRPC_CALL_BYTES,
                        Integer.MAX_VALUE),
                slots("connections of the Raft port", peers, Integer.MAX_VALUE),
                slots("connections of the HTTP port", http, Integer.MAX_VALUE),
                slots("TLS handshakes", MAX_TLS_HANDSHAKES, Integer.MAX_VALUE));
    }

    private static long clientConnections(long byHeap, long bySockets, Settings settings) {
        return Math.min(
                settings.maxConnections() > 0 ? settings.maxConnections() : byHeap,
                Math.max(MIN_CONNECTIONS, bySockets));
    }

    private static long min(long first, long second, long third) {
        return Math.min(first, Math.min(second, third));
    }

    private static SlotPool slots(String name, long limit, int limitPerAddress) {
        return new SlotPool(name, Math.toIntExact(limit), limitPerAddress, System::nanoTime);
    }

    /**
     * Makes room on the Raft port for this many other nodes, even beyond the port's heap share. A lower limit would
     * evict heartbeat streams, and so cause elections.
     */
    public void admitPeers(int peers) {
        peerConnections.raiseLimit(
                Math.min(MAX_PEER_CONNECTIONS, peers * CONNECTIONS_PER_PEER + SPARE_PEER_CONNECTIONS));
    }

    public Map<HeapShare, MemoryPool> memoryPools() {
        return Map.of(HeapShare.REQUESTS, requests, HeapShare.RESPONSES, responses, HeapShare.PEER_FRAMES, peerFrames);
    }

    public Map<HeapShare, SlotPool> slotPools() {
        return Map.of(
                HeapShare.KAFKA_CONNECTIONS, kafkaConnections,
                HeapShare.GRPC_CONNECTIONS, grpcConnections,
                HeapShare.GRPC_CALLS, grpcCalls,
                HeapShare.PEER_CONNECTIONS, peerConnections,
                HeapShare.HTTP_CONNECTIONS, httpConnections);
    }
}
