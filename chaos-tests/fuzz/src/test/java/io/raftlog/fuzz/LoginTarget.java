package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fault.hostile.KafkaFrames;
import io.raftlog.model.ScramCredential;
import io.raftlog.protocol.SecurityProtos;
import io.raftlog.protocol.v1.CreateUserRequest;
import io.raftlog.protocol.v1.SecurityGrpc;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;

/**
 * Sends the fuzzer's raw bytes to the Kafka port of a node that has a user, and therefore takes logins, and then ends
 * the stream. The node must close the connection.
 */
record LoginTarget(FuzzedNode node) implements PortTarget {
    static LoginTarget start(FuzzedNode node) {
        var user = CreateUserRequest.newBuilder()
                .setName("shop")
                .addAllCredentials(SecurityProtos.credentialsToProto(ScramCredential.ofPassword("never guessed")));
        assertThat(SecurityGrpc.newBlockingStub(node.channel())
                        .createUser(user.build())
                        .getError()
                        .getMessage())
                .isEmpty();
        return new LoginTarget(node);
    }

    @Override
    public List<byte[]> seeds() {
        byte[] versions = KafkaFrames.request(new ApiVersionsRequestData(), 0);
        byte[] first = Inputs.bytes("n,a=shop,n=shop,r=nonce,tokenauth=false");
        byte[] last = Inputs.bytes("c=bixhPXNob3As,r=nonce,p=AAAA");
        return List.of(
                Bytes.concat(versions, handshake("SCRAM-SHA-512", 1), authenticate(first, 2), authenticate(last, 1)),
                Bytes.concat(handshake("SCRAM-SHA-256", 0), KafkaFrames.framed(first), KafkaFrames.framed(last)),
                Bytes.concat(handshake("PLAIN", 1), authenticate(Inputs.bytes("\0shop\0guess"), 0)),
                Bytes.concat(authenticate(first, 0), versions));
    }

    private static byte[] handshake(String mechanism, int version) {
        return KafkaFrames.request(new SaslHandshakeRequestData().setMechanism(mechanism), version);
    }

    private static byte[] authenticate(byte[] token, int version) {
        return KafkaFrames.request(new SaslAuthenticateRequestData().setAuthBytes(token), version);
    }

    @Override
    public void run(byte[] input) throws IOException {
        try (Socket socket = node.connect(node.target().kafka())) {
            socket.getOutputStream().write(input);
            socket.shutdownOutput();
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            // The node may close the connection before it has read everything.
        }
    }
}
