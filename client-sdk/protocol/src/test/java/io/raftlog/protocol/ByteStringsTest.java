package io.raftlog.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ByteStringsTest {
    @Test
    void anIdIsReadAsItWasWritten() {
        UUID id = UUID.randomUUID();

        assertThat(ByteStrings.uuid(ByteStrings.of(id))).isEqualTo(id);
        assertThatThrownBy(() -> ByteStrings.uuid(ByteString.copyFromUtf8("short")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("5 bytes");
    }

    @Test
    void aConcatenatedByteStringYieldsACompleteArrayBackedBuffer() {
        ByteString whole = ByteString.copyFromUtf8("0123456789");
        ByteString pieces = ByteString.copyFrom(new byte[200]).concat(ByteString.copyFrom(new byte[300]));

        assertThat(ByteStrings.arrayBacked(whole.substring(2, 7)))
                .isEqualTo(ByteBuffer.wrap("23456".getBytes(UTF_8)))
                .matches(ByteBuffer::hasArray);
        assertThat(ByteStrings.arrayBacked(pieces))
                .isEqualTo(ByteBuffer.allocate(500))
                .matches(ByteBuffer::hasArray);
    }
}
