package io.raftlog.tools.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The page of a plan, whose form can be submitted as a browser would. */
public record PlanForm(TestConsole console, String path, String html) {
    private static final Pattern FIELD =
            Pattern.compile("<input type=\"hidden\" name=\"([^\"]*)\"(?: value=\"([^\"]*)\")?>");

    /** Posts a form, which must be answered with a plan. */
    public static PlanForm of(TestConsole console, String path, String... fields) throws Exception {
        String html = console.post(path, fields).body();
        assertThat(html).contains("nothing has changed yet", "action=\"" + path + "\"");
        return new PlanForm(console, path, html);
    }

    public String text() {
        return TestConsole.text(html);
    }

    /** @param typed the names and values of the fields that the user fills in */
    public HttpResponse<String> submit(String... typed) throws Exception {
        List<String> fields = new ArrayList<>(List.of("apply", "true"));
        for (Matcher field = FIELD.matcher(html); field.find(); ) {
            fields.addAll(List.of(field.group(1), field.group(2) == null ? "" : TestConsole.unescape(field.group(2))));
        }
        fields.addAll(List.of(typed));
        return console.post(path, fields.toArray(String[]::new));
    }

    /** Submits the form, which must succeed. */
    public void apply(String... typed) throws Exception {
        HttpResponse<String> response = submit(typed);
        assertThat(response.statusCode()).as(TestConsole.text(response.body())).isEqualTo(303);
    }
}
