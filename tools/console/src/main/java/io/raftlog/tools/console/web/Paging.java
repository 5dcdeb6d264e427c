package io.raftlog.tools.console.web;

import java.util.List;

/**
 * The rows of a list that the parameter {@code page} selects, which counts from 1. {@code parts/paging.jte} shows the
 * links.
 *
 * @param first the index of the first row among all
 * @param link the request's link without {@code page}
 */
public record Paging<T>(List<T> rows, int first, int total, String link) {
    public static final int PAGE_SIZE = 50;

    public static <T> Paging<T> of(Request request, List<T> all) {
        long last = Math.max(0, all.size() - 1) / PAGE_SIZE;
        int first = (int) Math.min(last, Math.max(1, request.number("page").orElse(1)) - 1) * PAGE_SIZE;
        String link = request.linkWithout("page");
        return new Paging<>(all.subList(first, Math.min(all.size(), first + PAGE_SIZE)), first, all.size(), link);
    }

    /** The link to the page that is {@code distance} pages after this one. */
    public String link(int distance) {
        return Links.with(link, "page", first / PAGE_SIZE + 1 + distance);
    }
}
