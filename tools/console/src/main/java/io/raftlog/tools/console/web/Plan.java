package io.raftlog.tools.console.web;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a change would do. Its page repeats the request with {@code apply}, see {@link Request#mode}.
 *
 * <p>Immutable.
 *
 * @param summary one or two sentences
 * @param columns the headings of a table of details; empty for none
 * @param fields the parameters of the repeated request
 * @param confirm the name that the user must type; null for none
 */
public record Plan(
        String summary,
        List<String> columns,
        List<List<String>> rows,
        String action,
        Map<String, List<String>> fields,
        @Nullable String confirm,
        String cancel) {
    /** @param cancel the page to return to */
    public static Plan of(Request request, String summary, String cancel) {
        Map<String, List<String>> fields = new LinkedHashMap<>(request.parameters());
        fields.keySet().removeAll(List.of(Request.APPLY, Request.CONFIRM));
        return new Plan(summary, List.of(), List.of(), request.rawPath(), fields, null, cancel);
    }

    public Plan withTable(List<String> headings, List<List<String>> cells) {
        return new Plan(summary, headings, cells, action, fields, confirm, cancel);
    }

    /** Sets a parameter of the repeated request, so that exactly what was planned is applied. */
    public Plan withField(String name, String... values) {
        Map<String, List<String>> all = new LinkedHashMap<>(fields);
        all.put(name, List.of(values));
        return new Plan(summary, columns, rows, action, all, confirm, cancel);
    }

    /** Asks for a name, which the handler checks with {@link Request#requireConfirmed}. */
    public Plan confirming(String name) {
        return new Plan(summary, columns, rows, action, fields, name, cancel);
    }

    public Response.Page page(String title, String command) {
        return Response.page(title, "plan.jte", this, command);
    }
}
