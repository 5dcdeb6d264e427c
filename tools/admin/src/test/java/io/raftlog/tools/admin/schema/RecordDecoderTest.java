package io.raftlog.tools.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.util.JsonFormat;
import com.sun.net.httpserver.HttpServer;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.schema.Decoded.Outcome;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

class RecordDecoderTest {
    private static final String ORDER = """
            {"type": "record", "name": "Order", "fields": [
              {"name": "note", "type": ["null", "string"]},
              {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
              {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
              {"name": "items", "type": {"type": "map", "values": {"type": "array", "items": "double"}}},
              {"name": "state", "type": "shop.State"},
              {"name": "next", "type": ["null", "Order"]}]}
            """;
    private static final String STATE = """
            {"type": "enum", "name": "shop.State", "symbols": ["NEW", "PAID"]}
            """;
    private static final String EVENT = """
            syntax = "proto3";
            package shop;
            import "confluent/meta.proto";
            import "google/protobuf/timestamp.proto";
            import "money.proto";
            message Empty {}
            message Event {
              map<string, int32> tags = 1;
              message Paid {
                Money total = 1 [(confluent.field_meta) = {doc: "gross"}];
                google.protobuf.Timestamp paid_at = 2;
                optional int32 tip = 3;
                int32 retries = 4;
                oneof by { string card = 5; string cash = 6; }
              }
            }
            """;

    private final Map<String, Object> responses = new ConcurrentHashMap<>();
    private final List<String> logins = new CopyOnWriteArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final RecordDecoder decoder;
    private Instant now = Instant.EPOCH;

    RecordDecoderTest() throws IOException {
        server.createContext("/", exchange -> {
            logins.add(exchange.getRequestHeaders().getFirst("Authorization"));
            Object response = responses.get(exchange.getRequestURI().getRawPath());
            exchange.sendResponseHeaders(response == null ? 404 : 200, 0);
            new ObjectMapper().writeValue(exchange.getResponseBody(), response);
        });
        server.start();
        decoder = new RecordDecoder(
                new SchemaRegistry("http://127.0.0.1:" + server.getAddress().getPort(), Optional.of("a:b"), () -> now),
                1_000);
        register(1, "AVRO", ORDER, Map.of("shop.State", STATE));
        register(
                2,
                "PROTOBUF",
                EVENT,
                Map.of("money.proto", "syntax = \"proto3\"; package shop; message Money { sint32 cents = 1; }"));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void whatAvroWritesBecomesPlainJson() throws IOException {
        var parser = new Schema.Parser();
        parser.parse(STATE);
        Schema schema = parser.parse(ORDER);
        String avroJson =
                "{'note':{'string':'né'},'total':'09','at':1500,'items':{'a':[0.5]},'state':'PAID','next':null}";
        Object datum = new GenericDatumReader<>(schema)
                .read(null, DecoderFactory.get().jsonDecoder(schema, avroJson.replace('\'', '"')));
        var payload = new ByteArrayOutputStream();
        new GenericDatumWriter<>(schema).write(datum, EncoderFactory.get().directBinaryEncoder(payload, null));

        assertThat(json(1, HexFormat.of().formatHex(payload.toByteArray())))
                .isEqualTo("{'note':'né','total':123.45,'at':'1970-01-01T00:00:01.500Z','items':{'a':[0.5]},"
                        + "'state':'PAID','next':null}");
    }

    @Test
    void thePathSelectsANestedMessageWithItsImports() {
        assertThat(json(2, "00")).isEqualTo("{}");
        assertThat(json(2, "040200" + "0a020803" + "12020801" + "2a0176"))
                .isEqualTo("{'total':{'cents':-2},'paid_at':'1970-01-01T00:00:01Z','retries':0,'card':'v'}");
    }

    @Test
    void aSourceFileAndItsDescriptorDecodeLikeTheGeneratedCode() throws IOException {
        Path protos = Path.of("../../client-sdk/protocol/src/main/protobuf");
        var file = AlterTopicRequest.getDescriptor().getFile();
        var imports = new LinkedHashMap<String, String>();
        for (var imported : file.getDependencies()) {
            imports.put(imported.getName(), Files.readString(protos.resolve(imported.getName())));
        }
        register(3, "PROTOBUF", Files.readString(protos.resolve(file.getName())), imports);
        register(
                4, "PROTOBUF", Base64.getEncoder().encodeToString(file.toProto().toByteArray()), imports);
        var message = AlterTopicRequest.newBuilder()
                .setName("n")
                .putSetConfigs("k", "v")
                .addUnsetConfigs("u")
                .build();
        String payload =
                "02%02x".formatted(2 * AlterTopicRequest.getDescriptor().getIndex())
                        + HexFormat.of().formatHex(message.toByteArray());

        for (int id : List.of(3, 4)) {
            var parsed = AlterTopicRequest.newBuilder();
            JsonFormat.parser().merge(json(id, payload), parsed);
            assertThat(parsed.build()).isEqualTo(message);
        }
    }

    @Test
    void sizeAndDepthAreBounded() {
        register(3, "AVRO", "{\"type\": \"array\", \"items\": \"null\"}", Map.of());

        assertThat(decode(3, "80897a00").problem())
                .as("a million nulls")
                .doesNotContain("location")
                .contains("its JSON has more than");
        assertThat(decode(1, "02feffffff07").problem()).as("a string of 1 GiB").contains("exceeds the payload");
        assertThat(decode(1, "00020100000002".repeat(101)).problem()).containsAnyOf("depth", "its JSON has more than");
        assertThat(decode(2, "00".repeat(1_000)).problem()).contains("the limit for this heap");
    }

    @Test
    void anyPayloadIsDecodedOrKeptWithAReason() {
        var random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            byte[] payload = new byte[random.nextInt(12)];
            random.nextBytes(payload);
            Decoded decoded = decode(1 + i % 2, "02" + HexFormat.of().formatHex(payload));
            if (decoded.outcome() != Outcome.DECODED) {
                assertThat(decoded.problem()).contains("cannot be read with schema");
                assertThat(decoded.record().value()).hasSize(6 + payload.length);
            }
        }
        assertThat(logins)
                .as("each schema and reference is fetched once")
                .hasSize(4)
                .containsOnly("Basic YTpi");
    }

    @Test
    void aSchemaWithoutATypeIsAvro() {
        responses.put("/schemas/ids/3", Map.of("schema", "\"int\""));

        assertThat(json(3, "02")).isEqualTo("1");
    }

    @Test
    void aFailureIsRememberedForAWhile() {
        assertThat(decode(9, "02").outcome()).isEqualTo(Outcome.UNKNOWN_SCHEMA);
        register(9, "AVRO", "\"int\"", Map.of());
        assertThat(decode(9, "02").outcome()).isEqualTo(Outcome.UNKNOWN_SCHEMA);

        now = now.plus(SchemaRegistry.RETRY_BACKOFF);

        assertThat(json(9, "02")).isEqualTo("1");
    }

    @Test
    void knownSchemasOutliveTheRegistry() {
        assertThat(json(2, "00")).isEqualTo("{}");

        server.stop(0);

        assertThat(decode(1, "00").outcome()).isEqualTo(Outcome.UNAVAILABLE);
        assertThat(decode(0, "00").outcome()).isEqualTo(Outcome.PLAIN);
        assertThat(json(2, "00")).isEqualTo("{}");
    }

    @Test
    void aPasswordInTheUrlIsRefusedWithoutBeingShown() {
        assertThatThrownBy(() -> RecordDecoder.of("http://ann:secret@registry", Optional.empty()))
                .isInstanceOf(CommandFailure.class)
                .hasMessageNotContaining("secret");
    }

    private void register(int id, String type, String schema, Map<String, String> references) {
        references.forEach((name, text) ->
                responses.put("/subjects/" + name.replace("/", "%2F") + "/versions/1", Map.of("schema", text)));
        responses.put(
                "/schemas/ids/" + id,
                Map.of(
                        "schemaType",
                        type,
                        "schema",
                        schema,
                        "references",
                        references.keySet().stream()
                                .map(name -> Map.of("name", name, "subject", name, "version", 1))
                                .toList()));
    }

    private Decoded decode(int id, String payloadHex) {
        byte[] value = HexFormat.of().parseHex("00%08x".formatted(id) + payloadHex);
        return decoder.decode(new RecordView("t", 0, 0, 0, 0, null, value, List.of()));
    }

    private String json(int id, String payloadHex) {
        Decoded decoded = decode(id, payloadHex);
        assertThat(decoded.problem()).isEmpty();
        return new String(Objects.requireNonNull(decoded.record().value()), UTF_8).replace('"', '\'');
    }
}
