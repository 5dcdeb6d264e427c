package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import org.junit.jupiter.api.Test;

class KafkaErrorsTest {
    @Test
    void aLongMessageHasItsCommandWholeOrNotAtAll() {
        for (int length = 0; length < 5_000; length += 97) {
            String command =
                    ShellCommand.of("group delete", "';".repeat(length)).toString();

            String message = KafkaErrors.message(new Refusal(ErrorCode.BUSY, "it is busy", "run: " + command));

            assertThat(message).isIn("it is busy (run: " + command + ")", "it is busy (run: ...");
        }
    }
}
