package io.raftlog.tools.console.web;

import io.raftlog.tools.console.watch.Rates;
import io.raftlog.tools.console.watch.Series;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A line over time, which {@code parts/chart.jte} draws. Positions are percentages of the plot, so that the chart fills
 * any width while its text keeps its size.
 *
 * <p>Immutable.
 *
 * @param unit of the values, such as {@code records/s}
 * @param points oldest first; those before the window are left out
 * @param window the time that the chart shows, up to {@code now}
 * @param nowLabel the label of the right edge
 */
public record Chart(String unit, List<Point> points, List<Mark> marks, Instant now, Duration window, String nowLabel) {
    private static final int TICKS = 4;

    /** The line is interrupted between samples that are this far apart. */
    private static final Duration MAX_GAP = Duration.ofSeconds(10);

    public record Point(Instant time, double value) {}

    /** An event, which is drawn as a vertical line. */
    public record Mark(Instant time, String label) {}

    /** A label of an axis, at a percentage from the left or from the top. */
    public record Tick(double position, String label) {}

    public Chart {
        Instant start = now.minus(window);
        points = points.stream().filter(point -> !point.time().isBefore(start)).toList();
        marks = marks.stream().filter(mark -> !mark.time().isBefore(start)).toList();
    }

    public Chart(String unit, List<Point> points, List<Mark> marks, Instant now, Duration window) {
        this(unit, points, marks, now, window, "now");
    }

    /** Returns a chart whose window grows with its points, so that the first seconds are readable. */
    public static Chart growing(String unit, List<Point> points, List<Mark> marks, Instant now) {
        Duration span = points.isEmpty()
                ? Duration.ZERO
                : Duration.between(points.get(0).time(), now);
        Duration window = Stream.of(1, 2, 4)
                .map(Duration::ofMinutes)
                .filter(minutes -> minutes.compareTo(span) >= 0)
                .findFirst()
                .orElse(Rates.HISTORY);
        return new Chart(unit, points, marks, now, window);
    }

    /** Adds a sample to the time series of the request's page, and returns the chart of that series. */
    public static Chart ofPage(Request request, String unit, double value, List<Mark> marks) {
        Instant now = Instant.now();
        List<Point> points = request.watch().series().add(request.rawPath(), new Series.Sample(now, value)).stream()
                .map(sample -> new Point(sample.time(), sample.value()))
                .toList();
        return growing(unit, points, marks, now);
    }

    /** The upper end of the value axis. Its ticks are multiples of 1, 2 or 5 times a power of ten. */
    public double top() {
        double step =
                Math.max(1, points.stream().mapToDouble(Point::value).max().orElse(0) / TICKS);
        double power = Math.pow(10, Math.floor(Math.log10(step)));
        return TICKS
                * power
                * IntStream.of(1, 2, 5)
                        .filter(factor -> factor * power >= step)
                        .findFirst()
                        .orElse(10);
    }

    public List<Tick> valueTicks() {
        double top = top();
        return IntStream.rangeClosed(0, TICKS)
                .mapToObj(i -> new Tick(100 - 100.0 * i / TICKS, abbreviate(top * i / TICKS)))
                .toList();
    }

    public List<Tick> timeTicks() {
        return IntStream.rangeClosed(0, TICKS)
                .mapToObj(i -> new Tick(100 - 100.0 * i / TICKS, ago(window.toSeconds() * i / TICKS)))
                .toList();
    }

    private String ago(long seconds) {
        return seconds == 0 ? nowLabel : seconds % 60 == 0 ? "−" + seconds / 60 + " min" : "−" + seconds + " s";
    }

    /** Formats a value with three digits and an SI prefix, like {@code 1.25k}. */
    public static String abbreviate(double value) {
        int prefix = value < 999.5 ? 0 : Math.min(4, (int) (Math.log10(value / 0.9995) / 3));
        BigDecimal digits =
                BigDecimal.valueOf(value < 10 ? Math.round(value * 10) / 10.0 : value / Math.pow(1000, prefix));
        return digits.round(new MathContext(3)).stripTrailingZeros().toPlainString()
                + List.of("", "k", "M", "G", "T").get(prefix);
    }

    public double x(Instant time) {
        return Math.round(10_000 - 10_000.0 * Duration.between(time, now).toMillis() / window.toMillis()) / 100.0;
    }

    /** The SVG path of the line, or of the area below it, in a box of 100 by 100. */
    public String path(boolean area) {
        double top = top();
        StringBuilder path = new StringBuilder();
        for (List<Point> run : runs()) {
            path.append(area ? "M" + x(run.get(0).time()) + " 100L" : "M");
            for (Point point : run) {
                path.append(String.format(Locale.ROOT, "%.2f %.1f ", x(point.time()), 100 - 100 * point.value() / top));
            }
            path.append(area ? "V100Z" : "");
        }
        return path.toString();
    }

    private List<List<Point>> runs() {
        List<List<Point>> runs = new ArrayList<>();
        int start = 0;
        for (int i = 1; i <= points.size(); i++) {
            if (i == points.size()
                    || points.get(i - 1)
                            .time()
                            .plus(MAX_GAP)
                            .isBefore(points.get(i).time())) {
                runs.add(points.subList(start, i));
                start = i;
            }
        }
        return runs;
    }

    /** The chart in words, for screen readers. */
    public String description() {
        return points.isEmpty()
                ? "no values yet"
                : unit + ": " + abbreviate(points.getLast().value()) + " (" + nowLabel + "), at most "
                        + abbreviate(
                                points.stream().mapToDouble(Point::value).max().orElseThrow());
    }
}
