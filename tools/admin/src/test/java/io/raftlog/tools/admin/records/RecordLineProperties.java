package io.raftlog.tools.admin.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.tools.admin.format.LineFormat;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.format.RecordView.HeaderView;
import io.raftlog.tools.admin.output.Json;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/** Checks that {@code produce --input-format jsonl} reads back what {@code consume -o jsonl} prints. */
class RecordLineProperties {
    private static final List<String> NAMES = List.of("", "h", "käse", "\u2028\"\\\n");

    @Property(tries = 1_000)
    void everyRecordIsReadAsItWas(@ForAll long seed) {
        Random random = new Random(seed);
        RecordView record = new RecordView(
                "t",
                random.nextInt(100),
                random.nextLong(),
                3,
                random.nextLong() >>> random.nextInt(1, 64),
                bytes(random),
                bytes(random),
                Stream.generate(() -> new HeaderView(NAMES.get(random.nextInt(NAMES.size())), bytes(random)))
                        .limit(random.nextInt(4))
                        .toList());

        byte[] line = Json.line(RecordPrinter.Envelope.of(record)).getBytes(UTF_8);
        LineFormat.Parts read = RecordLine.read(line, true);

        assertThat(line).doesNotContain('\n');
        assertThat(RecordLine.is(line)).isTrue();
        assertThat(read.key()).isEqualTo(record.key());
        assertThat(read.value()).isEqualTo(record.value());
        assertThat(read.partition()).isEqualTo(record.partition());
        assertThat(read.timestamp()).isEqualTo(record.timestamp());
        assertThat(read.headers()).hasSameSizeAs(record.headers());
        IntStream.range(0, read.headers().size()).forEach(i -> {
            assertThat(read.headers().get(i).key())
                    .isEqualTo(record.headers().get(i).key());
            assertThat(read.headers().get(i).value())
                    .isEqualTo(record.headers().get(i).value());
        });
        assertThat(RecordLine.read(line, false).partition()).isNull();
    }

    /** Returns at random: null, an empty array, text of various lengths, or arbitrary bytes. */
    private static byte @Nullable [] bytes(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> null;
            case 1 -> new byte[0];
            case 2 ->
                random.ints(random.nextInt(20), 0, 0xd800)
                        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                        .toString()
                        .getBytes(UTF_8);
            default -> {
                byte[] any = new byte[random.nextInt(20)];
                random.nextBytes(any);
                yield any;
            }
        };
    }

    @Example
    void aCopiedRecordFromBefore1970HasNoTimestamp() {
        for (long timestamp : new long[] {-1, -2, Long.MIN_VALUE}) {
            var record = new RecordView("t", 0, 0, 3, timestamp, null, null, List.of());
            byte[] line = Json.line(RecordPrinter.Envelope.of(record)).getBytes(UTF_8);

            assertThat(RecordLine.read(line, false).timestamp()).isEqualTo(-1);
        }
    }

    @Example
    void aTimestampBeyondTheRangeOfMillisecondsIsRefused() {
        assertRefused("{\"value\":\"a\",\"timestamp\":\"+999999999-01-01T00:00:00Z\"}", "invalid timestamp");
    }

    @Example
    void linesThatWouldLoseDataAreRefused() {
        assertRefused("{\"key\":\"a\"}", "has no \"value\"");
        assertRefused("{\"vlaue\":\"a\",\"value\":\"b\"}", "\"vlaue\"");
        assertRefused("{\"value\":\"a\",\"value\":\"b\"}", "Duplicate property");
        assertRefused("{\"value\":\"a\"} {\"value\":\"b\"}", "is not JSON");
        assertRefused("{\"value\":{\"nested\":1}}", "not a string");
        assertRefused("{\"value\":\"\\ud800\"}", "unpaired surrogate");
        assertRefused("{\"value\":\"a\",\"valueEncoding\":[]}", "not utf8 or base64");
        assertRefused("", "");
        assertThat(RecordLine.read("{\"value\":\"a\"}".getBytes(UTF_8), false).key())
                .isNull();
    }

    private static void assertRefused(String line, String why) {
        assertThatThrownBy(() -> RecordLine.read(line.getBytes(UTF_8), false))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }
}
