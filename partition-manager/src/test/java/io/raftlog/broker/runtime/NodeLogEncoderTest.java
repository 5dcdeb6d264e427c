package io.raftlog.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.raftlog.tier.Slow;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeLogEncoderTest {
    private static final String CALLERS = "org.apache.kafka.coordinator.Groups";
    private static final String FORGED =
            "x\n2030-01-01T00:00:00.000Z ERROR [main] a: b\r\u001b[2J\u009b\u2028\u202e\n{\"level\":1}";

    private final LoggerContext context = new LoggerContext();
    private final NodeLogEncoder encoder = new NodeLogEncoder();

    @ParameterizedTest
    @ValueSource(strings = {"text", "json"})
    void anIdBeginsNoLineAndControlsNoTerminal(String format) {
        start(format);
        var failure = new IllegalStateException(FORGED, new IllegalArgumentException(FORGED));
        failure.addSuppressed(new IllegalArgumentException(FORGED));

        String text = encode(CALLERS, Level.ERROR, FORGED, failure, 0);

        assertThat(text).endsWith("\n").doesNotContainPattern("[\\p{Cc}\\u2028\\u202e&&[^\\n\\t]]");
        assertThat(text.lines().filter(line -> line.matches("[\\d{].*"))).hasSize(1);
        assertThat(text).contains("IllegalArgumentException", "anIdBeginsNoLine");
    }

    @ParameterizedTest
    @ValueSource(strings = {"text", "json"})
    void aFloodIsCutOffAndCountedAndHidesNothingElse(String format) {
        start(format);
        String message = "x".repeat(10_000);

        List<String> written = IntStream.range(0, 500)
                .mapToObj(ms -> encode(CALLERS, Level.INFO, message, null, ms))
                .toList();

        long dropped = written.stream().filter(text -> !text.contains(message)).count();
        assertThat(String.join("", written).length()).isLessThan(NodeLogEncoder.BURST_BYTES + 20_000);
        assertThat(written).filteredOn(text -> text.contains("dropping INFO")).hasSize(1);
        assertThat(encode(CALLERS, Level.ERROR, "failed", null, 500)).contains("failed");
        assertThat(encode("io.raftlog.broker.Node", Level.INFO, "stops", null, 500))
                .contains("stops");
        assertThat(encode(CALLERS, Level.INFO, "again", null, 100_000))
                .contains("dropped " + dropped + " INFO", "again");
    }

    @ParameterizedTest
    @ValueSource(strings = {"text", "json"})
    void groupsAreNamedInMessagesAndExceptions(String format) {
        start(format);
        UUID group = new UUID(7, 0x0A55_0000_0002L);
        GroupNames.LOG.setMetadataGroup(group);

        String text = encode(
                "org.apache.ratis.Server",
                Level.WARN,
                "n1@group-0A5500000002 failed",
                new IllegalStateException("group " + group + " is closed"),
                0);

        assertThat(text).contains("n1@metadata failed", "group metadata is closed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"org.apache.ratis.server.RaftServer$Division", "io.raftlog.raft.transport.PeerCalls"})
    void callersOfTheRaftPortCannotFloodTheLog(String logger) {
        start("text");
        encode(logger, Level.WARN, "x".repeat(NodeLogEncoder.BURST_BYTES), null, 0);

        assertThat(encode(logger, Level.WARN, "again", null, 0)).contains("dropping WARN");
    }

    @Slow("logs until the limit is reached")
    @Test
    void verboseEventsOfAllLoggersShareALimitUnlessTheirLevelIsConfigured() {
        encoder.setConfiguredLevel("DEBUG");
        start("text");
        encode("one", Level.TRACE, "x".repeat(NodeLogEncoder.VERBOSE_BURST_BYTES), null, 0);

        assertThat(encode("other", Level.TRACE, "again", null, 0)).contains("dropping DEBUG and TRACE");
        assertThat(encode("other", Level.DEBUG, "configured", null, 0)).contains("configured");
        assertThat(encode("other", Level.INFO, "ordinary", null, 0)).contains("ordinary");
    }

    private void start(String format) {
        encoder.setContext(context);
        encoder.setFormat(format);
        encoder.start();
    }

    private String encode(String logger, Level level, String message, @Nullable Throwable failure, long atMs) {
        var event = new LoggingEvent(logger, context.getLogger(logger), level, message, failure, null);
        event.setInstant(Instant.ofEpochMilli(atMs));
        event.setMDCPropertyMap(Map.of());
        return new String(encoder.encode(event), StandardCharsets.UTF_8);
    }
}
