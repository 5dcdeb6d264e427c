package io.raftlog.verify;

import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/**
 * A diagram of a run: the faults at the top, the acknowledged sends per second below, with marks for unknown outcomes.
 *
 * <p>Immutable.
 *
 * @param beganNanos the start of the run, which is the origin of the time axis
 */
record Timeline(long beganNanos, List<InjectedFault> faults, List<AckRate.Second> seconds) {
    private static final int LEFT = 110;
    private static final int WIDTH = 1_000;
    private static final int ROW = 18;
    private static final int GRAPH = 140;
    private static final int TOP = 8;
    private static final int RIGHT = 24;

    Timeline {
        faults = List.copyOf(faults);
        seconds = List.copyOf(seconds);
    }

    String svg() {
        List<String> rows = List.copyOf(
                new TreeSet<>(faults.stream().map(InjectedFault::kind).toList()));
        int graphTop = TOP + rows.size() * ROW + 2 * ROW;
        int height = graphTop + GRAPH + 2 * ROW;
        StringBuilder svg = new StringBuilder(head(LEFT + WIDTH + RIGHT, height));
        for (int row = 0; row < rows.size(); row++) {
            text(svg, LEFT - 8, TOP + row * ROW + 11, "end", rows.get(row));
        }
        for (InjectedFault fault : faults) {
            bar(svg, fault, TOP + rows.indexOf(fault.kind()) * ROW);
        }
        graph(svg, graphTop);
        axis(svg, graphTop + GRAPH);
        return svg.append("</svg>\n").toString();
    }

    /** The colours are the console's. A viewer that ignores the style sheet draws the light ones. */
    private static String head(int width, int height) {
        return String.format(Locale.ROOT, """
            <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" \
            font-family="Inter, system-ui, sans-serif" font-size="12" fill="#5d6877">
            <style>@media (prefers-color-scheme: dark) {
            svg { fill: #98a3b3 } line { stroke: #2a313c } .paper { fill: #161b22 } .acks { fill: #3fd0bd }
            }</style>
            <rect class="paper" width="100%%" height="100%%" fill="white"/>
            """, width, height);
    }

    /** Draws a fault as a bar: solid while the fault lasts, then faint until the cluster has recovered. */
    private void bar(StringBuilder svg, InjectedFault fault, int y) {
        double from = x(fault.beganNanos());
        double healed = x(fault.healedNanos());
        double recovered = x(fault.recoveredNanos());
        String colour = fault.problem().isEmpty() ? fault.effective() ? "#d6454f" : "#98a3b3" : "#9a5fe0";
        svg.append("<g><title>")
                .append(escaped(fault.fault() + " " + fault.problem()))
                .append("</title>");
        rectangle(svg, from, y, recovered - from, colour, 0.3);
        rectangle(svg, from, y, healed - from, colour, 1);
        svg.append("</g>\n");
    }

    private static void rectangle(StringBuilder svg, double x, int y, double width, String colour, double opacity) {
        svg.append(String.format(
                Locale.ROOT,
                "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\" opacity=\"%.1f\"/>",
                x,
                y,
                Math.max(1, width),
                ROW - 4,
                colour,
                opacity));
    }

    private void graph(StringBuilder svg, int top) {
        int peak = seconds.stream().mapToInt(AckRate.Second::acknowledged).max().orElse(0);
        int step = step(peak, 4);
        int limit = Math.max(1, (peak + step - 1) / step) * step;
        text(svg, LEFT, top - 10, "start", "acknowledged sends/s");
        for (int value = 0; value <= limit; value += step) {
            int y = top + GRAPH - GRAPH * value / limit;
            svg.append(String.format(
                    Locale.ROOT,
                    "<line x1=\"%d\" x2=\"%d\" y1=\"%d\" y2=\"%3$d\" stroke=\"#e1e5ea\"/>%n",
                    LEFT,
                    LEFT + WIDTH,
                    y));
            text(svg, LEFT - 8, y + 4, "end", Integer.toString(value));
        }
        for (int i = 0; i < seconds.size(); i++) {
            AckRate.Second second = seconds.get(i);
            double x = LEFT + (double) WIDTH * i / length();
            double width = Math.max(0.5, (double) WIDTH / length() - 0.5);
            double height = (double) GRAPH * second.acknowledged() / limit;
            svg.append(String.format(
                    Locale.ROOT,
                    "<rect class=\"acks\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" fill=\"#0f766e\">"
                            + "<title>%d s: %d acknowledged, %d unknown</title></rect>%n",
                    x,
                    top + GRAPH - height,
                    width,
                    height,
                    i,
                    second.acknowledged(),
                    second.unknown()));
            if (second.unknown() > 0) {
                svg.append(String.format(
                        Locale.ROOT,
                        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"6\" fill=\"#e09a1a\"/>%n",
                        x,
                        top + GRAPH,
                        width));
            }
        }
    }

    private void axis(StringBuilder svg, int y) {
        int step = step(length(), 12);
        for (int second = 0; second <= length(); second += step) {
            text(svg, LEFT + WIDTH * second / length(), y + 2 * ROW - 12, "middle", second + " s");
        }
    }

    /** The smallest distance of ticks that is 1, 2 or 5 times a power of ten, and covers the range in this many steps. */
    private static int step(int range, int maxSteps) {
        for (int power = 1; ; power *= 10) {
            for (int factor : List.of(1, 2, 5)) {
                if ((long) factor * power * maxSteps >= range) {
                    return factor * power;
                }
            }
        }
    }

    private double x(long nanos) {
        double second = (nanos - beganNanos) / 1e9;
        return LEFT + WIDTH * Math.min(1, Math.max(0, second / length()));
    }

    /** The length of the time axis in seconds; at least one. */
    private int length() {
        long last =
                faults.stream().mapToLong(InjectedFault::recoveredNanos).max().orElse(beganNanos);
        return (int) Math.max(Math.max(1, seconds.size()), Math.ceil((last - beganNanos) / 1e9));
    }

    private static void text(StringBuilder svg, int x, int y, String anchor, String text) {
        svg.append("<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>%n".formatted(x, y, anchor, escaped(text)));
    }

    private static String escaped(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
