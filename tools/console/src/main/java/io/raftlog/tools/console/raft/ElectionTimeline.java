package io.raftlog.tools.console.raft;

import io.raftlog.tools.console.raft.RaftPicture.Node;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The geometry of {@code raft/timeline.jte}: a lane for each node, and arrows from former leaders to new ones. The time
 * axis is logarithmic, so that it shows the last seconds and the last hour at once. Horizontal positions are in percent,
 * and vertical ones in pixels.
 *
 * <p>Immutable.
 *
 * @param window the age at the left edge. It grows with the cluster's uptime, so that the first minutes are readable
 * @param waves those in the window, in the order of drawing: failovers are on top
 */
public record ElectionTimeline(RaftPicture picture, Duration window, List<Node> lanes, List<ElectionWave> waves) {
    private static final Duration MIN_WINDOW = Duration.ofMinutes(1);
    private static final Duration MAX_WINDOW = Duration.ofHours(1);

    /** Below this age the axis is nearly linear. */
    private static final double LINEAR_MS = 8_000;

    private static final int MAX_LANES = 9;
    private static final int MAX_WAVES = 60;

    /** A label of the time axis. */
    public record Tick(double x, String label) {}

    public static ElectionTimeline of(RaftPicture picture) {
        long oldestMs = picture.nodes().stream()
                .flatMap(node -> startAge(node).stream())
                .mapToLong(Duration::toMillis)
                .max()
                .orElse(0);
        Duration window =
                Duration.ofMillis(Math.max(MIN_WINDOW.toMillis(), Math.min(MAX_WINDOW.toMillis(), oldestMs * 5 / 4)));
        List<ElectionWave> waves = picture.waves().stream()
                .filter(wave -> picture.age(wave.time()).compareTo(window) <= 0)
                .limit(MAX_WAVES)
                .sorted(Comparator.comparing(ElectionWave::cause).reversed().thenComparing(ElectionWave::time))
                .toList();
        // A large cluster has lanes for its silent nodes, and for those of the latest elections.
        Set<Integer> shown = Stream.of(
                        picture.nodes().stream().filter(Node::silent).map(Node::id),
                        picture.waves().stream()
                                .flatMap(wave ->
                                        Stream.concat(wave.formerLeaders().stream(), wave.winners().keySet().stream())),
                        picture.nodes().stream().map(Node::id))
                .flatMap(ids -> ids)
                .filter(picture.nodes().stream().map(Node::id).collect(Collectors.toSet())::contains)
                .distinct()
                .limit(MAX_LANES)
                .collect(Collectors.toSet());
        return new ElectionTimeline(
                picture,
                window,
                picture.nodes().stream()
                        .filter(node -> shown.contains(node.id()))
                        .toList(),
                waves);
    }

    private int laneHeight() {
        return lanes.size() <= 4 ? 42 : 30;
    }

    public int height() {
        return lanes.size() * laneHeight();
    }

    /** The middle of a node's lane; empty if it has none. */
    public OptionalInt y(int nodeId) {
        return IntStream.range(0, lanes.size())
                .filter(lane -> lanes.get(lane).id() == nodeId)
                .map(lane -> lane * laneHeight() + laneHeight() / 2)
                .findAny();
    }

    public double x(Instant event) {
        return x(picture.age(event));
    }

    /** Now is at 100, and whatever is older than the window is at 0. */
    private double x(Duration age) {
        double share = Math.log1p(age.toMillis() / LINEAR_MS) / Math.log1p(window.toMillis() / LINEAR_MS);
        return Math.round(10_000 * Math.max(0, 1 - share)) / 100.0;
    }

    /** Where the node's process started. Its election history begins there. */
    public double start(Node node) {
        return startAge(node).map(this::x).orElse(0.0);
    }

    private static Optional<Duration> startAge(Node node) {
        return node.reading()
                .last()
                .map(status -> status.uptime().plus(node.reading().age()));
    }

    /** Where the node's lane ends: now, or at its last heartbeat or response if it is silent. */
    public double end(Node node) {
        if (!node.silent()) {
            return 100;
        }
        return node.silence().map(this::x).orElse(0.0);
    }

    public List<Tick> ticks() {
        return Stream.of(0, 10, 30, 60, 180, 600, 3_600)
                .map(Duration::ofSeconds)
                .filter(age -> age.compareTo(window) <= 0)
                .map(age -> new Tick(x(age), label(age)))
                .toList();
    }

    private static String label(Duration age) {
        if (age.isZero()) {
            return "now";
        }
        return age.toMinutes() == 0 ? age.toSeconds() + " s" : age.toMinutes() + " min";
    }
}
