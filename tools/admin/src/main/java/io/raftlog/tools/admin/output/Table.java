package io.raftlog.tools.admin.output;

import io.raftlog.protocol.Names;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A table with upper-case headings. Columns are as wide as their widest cell and two spaces apart. The last column is
 * not padded, so no line ends in spaces.
 *
 * <p>Confined to one thread.
 */
public final class Table {
    private static final String NO_VALUE = "-";

    private final List<String> headings;
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... headings) {
        this.headings = List.of(headings);
    }

    /** Adds a row. Formats cells with {@link String#valueOf}, shows null as a dash, and escapes control characters. */
    public Table row(@Nullable Object... cells) {
        if (cells.length != headings.size()) {
            throw new IllegalArgumentException(cells.length + " cells under " + headings.size() + " headings");
        }
        List<String> row = new ArrayList<>();
        for (Object cell : cells) {
            row.add(cell == null ? NO_VALUE : Names.escaped(cell.toString()));
        }
        rows.add(row);
        return this;
    }

    /** Returns this table without the column, if no row has a value in it. */
    public Table omittingIfEmpty(String heading) {
        int column = headings.indexOf(heading);
        if (rows.stream().map(row -> row.get(column)).anyMatch(cell -> !cell.equals(NO_VALUE))) {
            return this;
        }
        Table narrower = new Table(without(headings, column).toArray(String[]::new));
        rows.forEach(row -> narrower.rows.add(without(row, column)));
        return narrower;
    }

    private static List<String> without(List<String> row, int column) {
        List<String> cells = new ArrayList<>(row);
        cells.remove(column);
        return cells;
    }

    /** The headings, then the rows. */
    public List<String> lines() {
        int[] widths = new int[headings.size()];
        widen(widths, headings);
        rows.forEach(row -> widen(widths, row));
        List<String> lines = new ArrayList<>();
        lines.add(line(headings, widths));
        rows.forEach(row -> lines.add(line(row, widths)));
        return lines;
    }

    private static void widen(int[] widths, List<String> row) {
        for (int i = 0; i < widths.length; i++) {
            widths[i] = Math.max(widths[i], row.get(i).length());
        }
    }

    private static String line(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            line.append(row.get(i));
            if (i < widths.length - 1) {
                line.append(" ".repeat(widths[i] - row.get(i).length() + 2));
            }
        }
        return line.toString().stripTrailing();
    }
}
