package io.raftlog.tools.console.web;

import io.raftlog.tools.admin.output.CommandFailure;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeSet;

/**
 * The order of a list, which the parameter {@code sort} selects. {@code parts/sort.jte} shows a column's heading.
 *
 * <p>Immutable.
 *
 * @param link the request's link without {@code sort} and {@code page}
 */
public record Sorting<T>(String key, Comparator<T> order, String link) {
    /** @param orders by key; the key {@code name} must be ascending, and all others descending */
    public static <T> Sorting<T> of(Request request, String defaultKey, Map<String, Comparator<T>> orders) {
        String key = request.param("sort").isEmpty() ? defaultKey : request.param("sort");
        Comparator<T> order = orders.get(key);
        if (order == null) {
            throw CommandFailure.usage("sort must be one of " + new TreeSet<>(orders.keySet()));
        }
        return new Sorting<>(key, order, request.linkWithout("sort", "page"));
    }

    /** The value of {@code aria-sort} for a column. */
    public String direction(String column) {
        return !column.equals(key) ? "none" : column.equals("name") ? "ascending" : "descending";
    }
}
