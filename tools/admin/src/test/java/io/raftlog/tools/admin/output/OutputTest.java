package io.raftlog.tools.admin.output;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PipedWriter;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class OutputTest {
    private record Sample(String name, long count, Instant at, Optional<String> absent, List<String> none) {}

    private static final Sample SAMPLE =
            new Sample("a", 3, Instant.parse("2026-01-01T00:00:00Z"), Optional.empty(), List.of());

    @Test
    void timesAreIsoInUtcNumbersAreNumbersAndEmptyListsAreLists() {
        assertThat(printed(OutputFormat.JSONL, SAMPLE))
                .isEqualTo(
                        "{\"name\":\"a\",\"count\":3,\"at\":\"2026-01-01T00:00:00Z\",\"absent\":null,\"none\":[]}\n");
    }

    @Test
    void jsonIsIndentedAndYamlIsYaml() {
        assertThat(printed(OutputFormat.JSON, List.of())).isEqualTo("[]\n");
        assertThat(printed(OutputFormat.JSON, SAMPLE)).startsWith("{\n  \"name\": \"a\",\n");
        assertThat(printed(OutputFormat.YAML, SAMPLE))
                .isEqualTo("name: a\ncount: 3\nat: 2026-01-01T00:00:00Z\nabsent: null\nnone: []\n");
    }

    @Test
    void yamlQuotesTextThatWouldBeReadAsANumber() {
        for (String text : List.of("7", "1.5", "1e3", "1_000", "0x1F", "0b1", "-.inf")) {
            assertThat(Json.yaml(Map.of("a", text))).isEqualTo("a: \"" + text + "\"");
        }
        assertThat(Json.yaml(Map.of("a", "127.0.0.1"))).isEqualTo("a: 127.0.0.1");
    }

    private enum Color {
        DARK_RED;

        @Override
        public String toString() {
            return "dark red";
        }
    }

    private record Stored(Color color, int added) {}

    @Test
    void anEnumIsWrittenAndReadByItsName() {
        String line = Json.line(new Stored(Color.DARK_RED, 1));

        assertThat(line).isEqualTo("{\"color\":\"DARK_RED\",\"added\":1}");
        assertThat(Json.read(line.getBytes(UTF_8), Stored.class).color()).isEqualTo(Color.DARK_RED);
    }

    @Test
    void aDocumentOfAnotherVersionMayLackFieldsOrHaveMore() {
        assertThat(Json.read("{\"color\":\"DARK_RED\",\"later\":1}".getBytes(UTF_8), Stored.class))
                .isEqualTo(new Stored(Color.DARK_RED, 0));
    }

    @Test
    void aFailureToWriteALineIsAnIoException() {
        for (String name : List.of("short", "longer than any buffer".repeat(10_000))) {
            var sample = new Sample(name, 3, Instant.EPOCH, Optional.empty(), List.of());

            assertThatThrownBy(() -> Json.writeLine(sample, new PipedWriter())).isInstanceOf(IOException.class);
        }
    }

    @Test
    void jsonLinesPrintsALineForEachElement() {
        assertThat(printed(OutputFormat.JSONL, List.of("a", "b"))).isEqualTo("\"a\"\n\"b\"\n");
        assertThat(printed(OutputFormat.JSONL, List.of())).isEmpty();
    }

    @Test
    void tablesAlignAndEndNoLineInSpaces() {
        Table table = new Table("TOPIC", "N", "NOTE").row("orders-long", 6, "").row("a", 12, "x");

        assertThat(table.lines()).containsExactly("TOPIC        N   NOTE", "orders-long  6", "a            12  x");
    }

    @Test
    void aStreamOfValuesIsALineOrAYamlDocumentForEach() {
        assertThat(streamed(OutputFormat.JSON)).isEqualTo("{\"a\":\"1\"}\n{\"a\":\"no\"}\n");
        assertThat(streamed(OutputFormat.JSONL)).isEqualTo(streamed(OutputFormat.JSON));
        assertThat(streamed(OutputFormat.YAML)).isEqualTo("---\na: \"1\"\n---\na: \"no\"\n");
    }

    @Test
    void aBrokenPipeIsDetectedWithoutWriting() {
        AtomicBoolean gone = new AtomicBoolean();
        Stdout stdout = new Stdout(new ByteArrayOutputStream(), gone::get);
        stdout.flushToReader();

        gone.set(true);

        assertThatThrownBy(stdout::flushToReader).isInstanceOf(Stdout.BrokenPipeException.class);
    }

    @Test
    void onlyFlushToReaderThrowsOnABrokenPipe() {
        Stdout stdout = failing("Broken pipe");

        stdout.line("lost");
        stdout.flush();
        stdout.line("lost too");

        assertThatThrownBy(stdout::flushToReader).isInstanceOf(Stdout.BrokenPipeException.class);
    }

    @Test
    void anyOtherFailureEndsTheCommandOnce() {
        Stdout stdout = failing("No space left on device");

        stdout.line("lost");

        assertThatThrownBy(stdout::flush)
                .isInstanceOf(CommandFailure.class)
                .hasMessage("cannot write standard output: No space left on device");
        stdout.flush();
    }

    private static Stdout failing(String failure) {
        return new Stdout(new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException(failure);
            }
        });
    }

    private static String streamed(OutputFormat format) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Stdout stdout = new Stdout(bytes);
        Output output = new Output(stdout, format);
        output.printNext(Map.of("a", "1"));
        output.printNext(Map.of("a", "no"));
        stdout.flush();
        return bytes.toString(UTF_8);
    }

    private static String printed(OutputFormat format, Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        new Output(new Stdout(bytes), format).print(value, it -> List.of("text"));
        return bytes.toString(UTF_8);
    }
}
