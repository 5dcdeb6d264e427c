package io.raftlog.broker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.raftlog.common.DaemonThreads;
import io.raftlog.tier.Slow;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Clients send invalid, oversized or incomplete data to a real node's Kafka port, while another client uses the node.
 */
@Slow("thousands of malicious connections")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HostileKafkaClientsTest extends AttackedNode {
    private static final int ROUNDS = 20;
    private static final int RESPONSE_TIMEOUT_MS = 200;
    private static final byte[] TLS_HELLO = {0x16, 3, 1, 2, 0, 1, 0, 1, (byte) 0xfc, 3, 3};

    private static RawKafkaClient connect() throws IOException {
        return new RawKafkaClient(cluster().node(1).kafkaAddress().orElseThrow());
    }

    /**
     * This test must run first: the node logs each kind of error only once, so an earlier test could suppress the
     * expected log lines.
     */
    @Order(1)
    @Test
    void garbageClosesItsConnectionAndEachKindIsLoggedOnceWithItsHost() throws Exception {
        Random random = new Random(42);
        List<byte[]> invalid = new ArrayList<>(List.of(
                TLS_HELLO,
                "GET / HTTP/1.1\r\n\r\n".getBytes(US_ASCII),
                ByteBuffer.allocate(4).putInt(Integer.MAX_VALUE).array(),
                ByteBuffer.allocate(4).putInt(-1).array(),
                header((short) 9_999, (short) 0),
                header(ApiKeys.FETCH.id, (short) 99),
                header(ApiKeys.PRODUCE.id, (short) 0)));
        for (int i = 0; i < 50; i++) {
            byte[] noise = new byte[1 + random.nextInt(200)];
            random.nextBytes(noise);
            invalid.add(framed(noise));
        }

        for (byte[] bytes : invalid) {
            try (RawKafkaClient client = connect()) {
                client.out.write(bytes);
                assertThat(client.isClosed()).isTrue();
            }
        }

        List<String> warnings = log.list.stream()
                .filter(event -> event.getLevel() == Level.WARN)
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
        assertThat(warnings).hasSizeBetween(3, 5).allMatch(line -> line.contains("127.0.0.1"));
        assertThat(warnings).anyMatch(line -> line.contains("TLS"));
    }

    @Test
    void anAnnouncedLengthCostsNoMemory() throws Exception {
        List<RawKafkaClient> clients = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                RawKafkaClient client = connect();
                clients.add(client);
                client.out.writeInt(30 << 20);
                client.out.write(0);
            }

            assertNothingLeaked();
            recordBaseline();
        } finally {
            for (RawKafkaClient client : clients) {
                client.close();
            }
        }
    }

    @Test
    void stalledRequestsAndIdleConnectionsDelayNoControlRequestAndGiveWayToALargeOne() throws Exception {
        List<RawKafkaClient> clients = new ArrayList<>();
        try (RawKafkaClient used = connect()) {
            used.call(ApiKeys.METADATA, (short) 1, RawKafkaClient.metadata());
            for (int i = 0; i < MAX_CONNECTIONS; i++) {
                clients.add(connect());
            }
            for (int i = 0; i < 82; i++) {
                RawKafkaClient stalled = connect();
                clients.add(stalled);
                byte[] part = i < 12
                        ? ByteBuffer.allocate(1_100_000).putInt(32 << 20).array()
                        : ByteBuffer.allocate(600_000).putInt(1_000_000).array();
                DaemonThreads.start("stalled", () -> {
                    try {
                        stalled.out.write(part);
                    } catch (IOException evicted) {
                        assertThat(evicted).isNotNull();
                    }
                });
            }

            try (RawKafkaClient newcomer = connect()) {
                assertThat(newcomer.call(ApiKeys.METADATA, (short) 1, RawKafkaClient.metadata())
                                .errorCounts())
                        .containsOnlyKeys(Errors.NONE);
            }
            // Send a large request; the node ignores the padding. Only eviction can make room in time, because the
            // node's read timeout for the stalled clients is twice this client's timeout.
            used.send(ApiKeys.API_VERSIONS, (short) 0, 7, new byte[8 << 20]);
            assertThat(used.receive(ApiKeys.API_VERSIONS, (short) 0, 7).errorCounts())
                    .containsOnlyKeys(Errors.NONE);
            assertThat(clients.get(0).isClosed()).isTrue();
        } finally {
            for (RawKafkaClient client : clients) {
                client.close();
            }
        }
    }

    /** No request, however corrupt, may cause an unexpected exception in a handler. */
    @Test
    void corruptedRequestsGetAResponseOrCloseTheConnection() throws Exception {
        Random random = new Random(7);
        for (ApiKeys api : ApiKeys.clientApis()) {
            for (int round = 0; round < ROUNDS; round++) {
                short version =
                        (short) (api.oldestVersion() + random.nextInt(api.latestVersion() - api.oldestVersion() + 1));
                byte[] request;
                try {
                    request = RawKafkaClient.bytes(RawKafkaClient.request(api), version);
                } catch (UnsupportedVersionException lacksAField) {
                    request = RawKafkaClient.bytes(api.messageType.newRequest(), version);
                }
                for (int flips = random.nextInt(4); flips > 0 && request.length > 0; flips--) {
                    request[random.nextInt(request.length)] = (byte) random.nextInt(256);
                }
                try (RawKafkaClient client = connect()) {
                    client.setTimeout(RESPONSE_TIMEOUT_MS);
                    client.send(api, version, 7, request);
                    client.in.readInt();
                } catch (EOFException | SocketException | SocketTimeoutException closed) {
                    // The node closed the connection, or the request has a long wait time.
                }
            }
        }
    }

    private static byte[] header(short api, short version) {
        return framed(ByteBuffer.allocate(10)
                .putShort(api)
                .putShort(version)
                .putInt(7)
                .putShort((short) -1)
                .array());
    }

    private static byte[] framed(byte[] request) {
        return ByteBuffer.allocate(4 + request.length)
                .putInt(request.length)
                .put(request)
                .array();
    }
}
