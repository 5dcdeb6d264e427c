package io.raftlog.tools.console.web;

import gg.jte.TemplateOutput;
import gg.jte.html.OwaspHtmlTemplateOutput;
import io.raftlog.protocol.Names;
import org.jspecify.annotations.Nullable;

/**
 * Escapes the values of a template for HTML, and shows the characters that would reorder the text around them as escapes.
 * Attributes and text areas keep those, because forms send them back.
 *
 * <p>Not thread-safe.
 */
final class EscapedHtml extends OwaspHtmlTemplateOutput {
    private boolean isShown = true;

    EscapedHtml(TemplateOutput output) {
        super(output);
    }

    @Override
    public void setContext(@Nullable String tag, @Nullable String attribute) {
        super.setContext(tag, attribute);
        isShown = attribute == null && !"textarea".equals(tag);
    }

    @Override
    public void writeUserContent(@Nullable String value) {
        super.writeUserContent(isShown && value != null ? Names.escapedJson(value) : value);
    }
}
