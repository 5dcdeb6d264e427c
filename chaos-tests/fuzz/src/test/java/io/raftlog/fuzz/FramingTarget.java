package io.raftlog.fuzz;

import io.raftlog.fault.hostile.Bystander;
import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fault.hostile.GrpcFrames;
import io.raftlog.fault.hostile.KafkaFrames;
import io.raftlog.fault.hostile.RaftFrames;
import io.raftlog.fault.hostile.Target;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/**
 * Sends the fuzzer's raw bytes, without repairing lengths or checksums, to one of the node's four ports, and then ends
 * the stream. The node must close the connection. An input is the name of the port, and the bytes.
 */
record FramingTarget(FuzzedNode node) implements PortTarget {
    @Override
    public List<byte[]> seeds() {
        byte[] versions = KafkaFrames.request(new ApiVersionsRequestData(), 0);
        byte[] calls = Bytes.concat(
                GrpcFrames.preface(),
                GrpcFrames.call(1, ClusterGrpc.getGetMetadataMethod(), 0, new byte[0]),
                GrpcFrames.call(3, BrokerGrpc.getProduceMethod(), 100, new byte[10]));
        byte[] proposal = RaftFrames.propose(RaftFrames.metadataGroup(FuzzedNode.CLUSTER_ID), new byte[] {-1});
        return List.of(
                Inputs.named("kafka", Bytes.concat(versions, versions)),
                Inputs.named("grpc", calls),
                Inputs.named("raft", Bytes.concat(RaftFrames.open(FuzzedNode.CLUSTER_ID, 2), proposal)),
                Inputs.named("http", Inputs.bytes("GET /health/live HTTP/1.1\r\nHost: h\r\n\r\n")),
                Inputs.named("http", Inputs.bytes("HEAD /health/ready?a=%20 HTTP/1.0\r\nAccept: */*\r\n\r\n")),
                Inputs.named(
                        "http",
                        Inputs.bytes(
                                "POST /metrics HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n")));
    }

    @Override
    public void run(byte[] input) throws IOException {
        Target target = node.target();
        var ports = new TreeMap<>(
                Map.of("kafka", target.kafka(), "grpc", target.grpc(), "raft", target.raft(), "http", target.http()));
        Inputs.Named stream = Inputs.Named.of(input);
        try (Socket socket = node.connect(stream.in(ports))) {
            socket.getOutputStream().write(stream.bytes());
            socket.shutdownOutput();
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            // The node may close the connection before it has read everything.
        }
    }

    @Override
    public void recover() throws Exception {
        node.recover();
        new Bystander(node.target()).call();
    }
}
