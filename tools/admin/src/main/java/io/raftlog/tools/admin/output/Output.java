package io.raftlog.tools.admin.output;

import io.raftlog.protocol.Names;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;

/**
 * Prints the result of a command as text, JSON or YAML.
 *
 * <p>Confined to the main thread.
 */
public final class Output {
    private final Stdout stdout;
    private final OutputFormat format;
    private final String clusterId;

    public Output(Stdout stdout, OutputFormat format) {
        this(stdout, format, "");
    }

    private Output(Stdout stdout, OutputFormat format, String clusterId) {
        this.stdout = stdout;
        this.format = format;
        this.clusterId = clusterId;
    }

    /**
     * Returns an output that adds the cluster id to each value that it prints, as a last line in text and as a field in
     * JSON or YAML.
     */
    public Output about(String clusterId) {
        return new Output(stdout, format, clusterId);
    }

    /** Prints a value in the selected format; {@code text} creates the lines of the table format. */
    public <T> void print(T value, Function<T, List<String>> text) {
        switch (format) {
            case TABLE, WIDE -> {
                // The text may contain client-supplied ids. Escape it, so that they cannot inject terminal control
                // sequences.
                text.apply(value).forEach(line -> stdout.line(Names.escaped(line)));
                if (!clusterId.isEmpty()) {
                    stdout.line("cluster: " + clusterId);
                }
            }
            case JSON -> stdout.line(Json.indented(named(value)));
            case YAML -> stdout.line(Json.yaml(named(value)));
            case JSONL -> {
                if (value instanceof Collection<?> elements) {
                    elements.forEach(element -> stdout.line(Json.line(named(element))));
                } else {
                    stdout.line(Json.line(named(value)));
                }
            }
        }
        stdout.flush();
    }

    private Object named(Object value) {
        return clusterId.isEmpty() ? value : Json.with(value, "clusterId", clusterId);
    }

    /** Prints one value of a stream: a line of JSON, or a YAML document. Does not flush. */
    public void printNext(Object value) {
        if (format == OutputFormat.YAML) {
            stdout.line(Json.yamlDocument(value));
        } else {
            stdout.line(Json.line(value));
        }
    }

    public OutputFormat format() {
        return format;
    }

    public boolean isWide() {
        return format == OutputFormat.WIDE;
    }
}
