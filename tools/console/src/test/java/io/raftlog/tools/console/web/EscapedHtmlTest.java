package io.raftlog.tools.console.web;

import static org.assertj.core.api.Assertions.assertThat;

import gg.jte.output.StringOutput;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EscapedHtmlTest {
    @Test
    void aNameReordersNoTextAndAFormSendsItBackUnchanged() {
        assertThat(written("p", null)).isEqualTo("&lt;a\\u202e");
        assertThat(written("input", "value")).endsWith("a\u202e");
        assertThat(written("textarea", null)).isEqualTo("&lt;a\u202e");
    }

    private static String written(String tag, @Nullable String attribute) {
        var page = new StringOutput();
        var html = new EscapedHtml(page);
        html.setContext(tag, attribute);
        html.writeUserContent("<a\u202e");
        return page.toString();
    }
}
