package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.listener.kafka.RequestParser.TooManyEntriesException;
import io.raftlog.broker.runtime.ListEntries;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;

class RequestParserTest {
    private static final int LIST_LENGTH = 5;

    private int entries;

    @Test
    void everyListOfEveryRequestIsCountedAndLimited() {
        for (ApiKeys key : ApiKeys.clientApis()) {
            for (short version : key.allVersions()) {
                entries = 0;
                Schema schema = key.messageType.requestSchemas()[version];
                Object request = sample(schema);
                ByteBuffer body = ByteBuffer.allocate(schema.sizeOf(request));
                schema.write(body, request);
                RequestContext context = context(key, version);

                assertThat(RequestParser.parse(context, body.flip(), Integer.MAX_VALUE)
                                .entries())
                        .as("%s v%d", key, version)
                        .isBetween(entries, entries + entries / LIST_LENGTH);
                if (entries > 0) {
                    assertThatThrownBy(() -> RequestParser.parse(context, body, entries - 1))
                            .isInstanceOf(TooManyEntriesException.class);
                }
            }
        }
    }

    @Test
    void oneListHasALimitOfItsOwn() {
        int length = RequestParser.MAX_LIST_ENTRIES + 2;
        ByteBuffer body = ByteBuffer.allocate(4 + 2 * length).putInt(0, length);

        assertThatThrownBy(() -> RequestParser.parse(context(ApiKeys.METADATA, (short) 1), body, ListEntries.MAX))
                .isInstanceOf(TooManyEntriesException.class);
    }

    @Test
    void aStringThatWouldNotFitIntoAResponseIsRefused() {
        int longest = Short.MAX_VALUE / 3;

        assertThat(parseTopicName('a', Short.MAX_VALUE).entries()).isOne();
        assertThat(parseTopicName(0xff, longest).entries()).isOne();
        assertThatThrownBy(() -> parseTopicName(0xff, longest + 1)).hasMessageContaining("not UTF-8");
    }

    private static RequestParser.Parsed parseTopicName(int filler, int length) {
        byte[] body = new byte[Integer.BYTES + Short.BYTES + length];
        Arrays.fill(body, (byte) filler);
        return RequestParser.parse(
                context(ApiKeys.METADATA, (short) 1),
                ByteBuffer.wrap(body).putInt(1).putShort((short) length).rewind(),
                1);
    }

    @Test
    void unknownTaggedFieldsAreCountedAndNotKept() {
        var sent = new HeartbeatRequestData();
        sent.unknownTaggedFields().add(new RawTaggedField(7, new byte[1_000]));
        sent.unknownTaggedFields().add(new RawTaggedField(8, new byte[0]));
        short version = ApiKeys.HEARTBEAT.latestVersion();

        var parsed = RequestParser.parse(
                context(ApiKeys.HEARTBEAT, version),
                MessageUtil.toByteBufferAccessor(sent, version).buffer(),
                2);

        assertThat(parsed.entries()).isEqualTo(2);
        assertThat(parsed.body().data().unknownTaggedFields()).isEmpty();
    }

    /** A value of the type in which every list has entries. */
    private Object sample(Type type) {
        if (type.isArray()) {
            entries += LIST_LENGTH;
            return Stream.generate(() -> sample(type.arrayElementType().orElseThrow()))
                    .limit(LIST_LENGTH)
                    .toArray();
        } else if (type instanceof Schema schema) {
            var struct = new Struct(schema);
            Stream.of(schema.fields()).forEach(field -> struct.set(field, sample(field.def.type)));
            return struct;
        } else if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        }
        return Stream.of(
                        true,
                        (byte) 2,
                        (short) 1,
                        1_000,
                        1L,
                        1.0,
                        "name",
                        Uuid.ONE_UUID,
                        ByteBuffer.allocate(9),
                        MemoryRecords.EMPTY)
                .filter(value -> isValid(type, value))
                .findFirst()
                .orElseThrow(() -> new AssertionError(type));
    }

    private static boolean isValid(Type type, Object value) {
        try {
            return type.validate(value) != null;
        } catch (SchemaException e) {
            return false;
        }
    }

    static RequestContext context(ApiKeys key, short version) {
        return KafkaConnection.contextOf(
                new RequestHeader(key, version, "", 0), Caller.anonymous(InetAddress.getLoopbackAddress(), ""));
    }
}
