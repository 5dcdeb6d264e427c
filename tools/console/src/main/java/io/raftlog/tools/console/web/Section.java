package io.raftlog.tools.console.web;

import java.util.List;

/**
 * An entry of the navigation with its routes. The entry links to the first route.
 *
 * <p>Immutable.
 *
 * @param title also names the icon in {@code icons.svg}; empty for routes without an entry
 */
public record Section(String title, List<Route> routes) {
    public Section {
        routes = List.copyOf(routes);
    }

    public static Section of(String title, Route... routes) {
        return new Section(title, List.of(routes));
    }

    public String path() {
        return routes.get(0).pattern();
    }
}
