package io.raftlog.tools.admin.output;

import java.util.Locale;

/** The formats of {@code -o}, in lower case on the command line. */
public enum OutputFormat {
    /** Text for a terminal. */
    TABLE,
    /** Text with more columns. */
    WIDE,
    /** One indented document. */
    JSON,
    /** One document per line; a list becomes one line per element. */
    JSONL,
    YAML;

    /** Whether the format is human-readable text. */
    public boolean isText() {
        return this == TABLE || this == WIDE;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
