package io.raftlog.tools.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tools.admin.output.OutputFormat;
import io.raftlog.tools.admin.output.Stdout;
import io.raftlog.tools.input.Lines;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests producing from an input that stays open and supplies more lines only after the earlier ones are acknowledged.
 */
@Timeout(60)
class ProduceLoopTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Output that another thread can read. */
    private static final class CapturedOutput extends OutputStream {
        private final StringBuilder text = new StringBuilder();

        @Override
        public synchronized void write(int b) {
            text.append((char) b);
        }

        synchronized String text() {
            return text.toString();
        }
    }

    private final PipedOutputStream input = new PipedOutputStream();
    private final CapturedOutput output = new CapturedOutput();
    private final ProduceReport report = new ProduceReport("t", new Stdout(output), OutputFormat.JSONL);
    private CompletableFuture<Void> running = new CompletableFuture<>();

    @BeforeEach
    void begin() throws IOException {
        PipedInputStream in = new PipedInputStream(input);
        running = CompletableFuture.runAsync(() -> {
            try {
                new ProduceLoop(new InputRecords(new Lines(in), InputRecords.wholeLine(null)), this::send, report)
                        .run();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
    }

    private CompletableFuture<RecordMetadata> send(InputRecords.Input record) {
        return new String(record.parts().value(), UTF_8).equals("bad")
                ? CompletableFuture.failedFuture(
                        new RefusedException(Refusal.of(ErrorCode.RECORD_TOO_LARGE, "it is too large")))
                : CompletableFuture.completedFuture(
                        new RecordMetadata(new TopicPartition("t", 0), record.line(), 0, false));
    }

    private void write(String lines) throws IOException {
        input.write(lines.getBytes(UTF_8));
        input.flush();
    }

    @Test
    void recordsAreAcknowledgedWhileTheInputIsOpen() throws Exception {
        write("one\n");
        await().atMost(TIMEOUT).until(() -> output.text().contains("\"offset\":1"));

        write("two\nthree\n");
        await().atMost(TIMEOUT).until(() -> output.text().contains("\"offset\":3"));

        assertThat(running).isNotDone();
        input.close();
        running.get(30, TimeUnit.SECONDS);
        assertThat(report.acknowledged()).isEqualTo(3);
    }

    @Test
    void aRefusedRecordEndsTheLoopWhileTheInputIsOpen() throws IOException, InterruptedException, ExecutionException {
        write("one\nbad\n");

        await().atMost(TIMEOUT).until(running::isDone);

        running.get();
        assertThat(report.hasFailed()).isTrue();
        assertThat(report.acknowledged()).isEqualTo(1);
    }
}
