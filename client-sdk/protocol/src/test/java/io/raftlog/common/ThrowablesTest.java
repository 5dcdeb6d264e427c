package io.raftlog.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import org.junit.jupiter.api.Test;

class ThrowablesTest {
    @Test
    void anExceptionWithoutAMessageIsNamedByItsClass() {
        assertThat(Throwables.message(new EOFException())).isEqualTo("EOFException");
        assertThat(Throwables.message(new EOFException("after 3 bytes"))).isEqualTo("after 3 bytes");
    }
}
