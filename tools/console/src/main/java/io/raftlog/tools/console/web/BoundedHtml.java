package io.raftlog.tools.console.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import gg.jte.TemplateOutput;
import io.raftlog.tools.admin.output.CommandFailure;
import java.io.ByteArrayOutputStream;

/**
 * Collects a rendered page up to a limit. A page repeats what callers have chosen, such as names and parameters, and
 * escaping multiplies their size.
 *
 * <p>Not thread-safe.
 */
final class BoundedHtml implements TemplateOutput {
    static final int MAX_BYTES = 4 << 20;

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream(1 << 14);
    private boolean overflowed;

    @Override
    public void writeContent(String text) {
        writeContent(text, 0, text.length());
    }

    /** An exception would reach the caller wrapped by each enclosing template, so the rest is dropped instead. */
    @Override
    public void writeContent(String text, int begin, int end) {
        if (!overflowed) {
            byte[] encoded = text.substring(begin, end).getBytes(UTF_8);
            overflowed = bytes.size() + encoded.length > MAX_BYTES;
            bytes.write(encoded, 0, overflowed ? 0 : encoded.length);
        }
    }

    /** Throws {@link CommandFailure} if the page is too large. */
    byte[] toByteArray() {
        if (overflowed) {
            throw CommandFailure.failed(
                    "this page would be larger than 4 MiB", "ask for less, or use the raftlog command");
        }
        return bytes.toByteArray();
    }
}
