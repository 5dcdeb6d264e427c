package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.serialization.DoubleSerializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.serialization.UUIDSerializer;

class SerdesProperties {
    @Property
    void numbersRoundTripAndMatchKafkasSerializers(
            @ForAll int int32, @ForAll long long64, @ForAll double double64, @ForAll long high, @ForAll long low) {
        same(Serdes.int32(), int32, new IntegerSerializer());
        same(Serdes.long64(), long64, new LongSerializer());
        same(Serdes.double64(), double64, new DoubleSerializer());
        same(Serdes.uuid(), new UUID(high, low), new UUIDSerializer());
    }

    @Property
    void stringsRoundTripAndMatchKafkasSerializer(@ForAll String text) {
        String encodable = text.replaceAll("[\\ud800-\\udfff]", "?");

        same(Serdes.string(), encodable, new StringSerializer());
    }

    @Example
    void invalidBytesAreRejected() {
        assertThatThrownBy(() -> Serdes.string().deserialize("topic", List.of(), new byte[] {(byte) 0xff}))
                .hasMessageContaining("UTF-8");
        assertThatThrownBy(() -> Serdes.long64().deserialize("topic", List.of(), new byte[7]))
                .hasMessageContaining("7 bytes");
    }

    @Example
    void aSerdeIsMappedToAnotherType() {
        Serde<URI> uris = Serdes.string().map(URI::create, URI::toString);

        same(uris, URI.create("a:b"), (topic, uri) -> new byte[] {'a', ':', 'b'});
    }

    private static <T> void same(Serde<T> serde, T value, Serializer<T> kafkas) {
        byte[] bytes = Objects.requireNonNull(serde.serialize("topic", List.of(), value));

        assertThat(bytes).isEqualTo(kafkas.serialize("topic", value));
        assertThat(serde.deserialize("topic", List.of(), bytes)).isEqualTo(value);
        kafkas.close();
    }
}
