package io.raftlog.tools.console.raft;

import io.raftlog.client.admin.NodeStatus;
import io.raftlog.tools.console.raft.RaftPicture.Node;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * The geometry of {@code raft/diagram.jte}. A few nodes stand in a circle, with a line for the heartbeats between each
 * pair. Many stand in a grid, without lines.
 *
 * <p>Immutable.
 *
 * @param scale the size of a node, relative to {@link #RADIUS}
 */
public record NodeDiagram(List<Place> places, double scale) {
    public static final int WIDTH = 420;
    public static final int HEIGHT = 290;
    public static final int RADIUS = 40;

    private static final int MAX_IN_CIRCLE = 9;
    /** The distance of the outer nodes' centres from the edges, which leaves room for their captions. */
    private static final int MARGIN_X = 84;

    private static final int MARGIN_Y = 72;

    /** The centre of a node. */
    public record Place(Node node, int x, int y) {
        public boolean inUpperHalf() {
            return y < HEIGHT / 2;
        }
    }

    /** The state of the heartbeats between two nodes. */
    public enum Contact {
        HEARD,
        /** The node at the start of the line suspects the one at its end. */
        SUSPECTED,
        /** Neither node responds, so nothing is known. */
        UNKNOWN
    }

    /** @param path the line, as SVG path data */
    public record Link(Contact contact, String path) {}

    public static NodeDiagram of(List<Node> nodes) {
        return nodes.size() > MAX_IN_CIRCLE ? grid(nodes) : circle(nodes);
    }

    private static NodeDiagram circle(List<Node> nodes) {
        int count = nodes.size();
        double scale = Math.min(1, 4.8 / count);
        // An odd number has a node at the top, and an even number has a pair there.
        double[] angles = IntStream.range(0, count)
                .mapToDouble(i -> Math.PI * (2 * i - (count + 1) % 2) / count)
                .toArray();
        int[] xs = stretch(DoubleStream.of(angles).map(Math::sin).toArray(), WIDTH, (int) (MARGIN_X * scale));
        int[] ys = stretch(
                DoubleStream.of(angles).map(angle -> -Math.cos(angle)).toArray(), HEIGHT, (int) (MARGIN_Y * scale));
        return new NodeDiagram(
                IntStream.range(0, count)
                        .mapToObj(i -> new Place(nodes.get(i), xs[i], ys[i]))
                        .toList(),
                scale);
    }

    /** Spreads coordinates between the margins, or centres them if they are all equal. */
    private static int[] stretch(double[] values, int size, int margin) {
        DoubleSummaryStatistics range = DoubleStream.of(values).summaryStatistics();
        double span = range.getMax() - range.getMin();
        return DoubleStream.of(values)
                .mapToInt(value -> span < 0.01
                        ? size / 2
                        : margin + (int) Math.round((value - range.getMin()) / span * (size - 2 * margin)))
                .toArray();
    }

    private static NodeDiagram grid(List<Node> nodes) {
        int columns = (int) Math.ceil(Math.sqrt(nodes.size() * (double) WIDTH / HEIGHT));
        int rows = (nodes.size() + columns - 1) / columns;
        return new NodeDiagram(
                IntStream.range(0, nodes.size())
                        .mapToObj(i -> new Place(
                                nodes.get(i),
                                (2 * (i % columns) + 1) * WIDTH / (2 * columns),
                                (2 * (i / columns) + 1) * HEIGHT / (2 * rows)))
                        .toList(),
                Math.min(WIDTH / columns, HEIGHT / rows) / (2.7 * RADIUS));
    }

    public boolean isCircle() {
        return places.size() <= MAX_IN_CIRCLE;
    }

    public List<Link> links() {
        List<Link> links = new ArrayList<>();
        for (Place from : isCircle() ? places : List.<Place>of()) {
            for (Place to : places) {
                if (from.node().suspects(to.node())) {
                    links.add(new Link(Contact.SUSPECTED, line(from, to)));
                } else if (from.node().id() < to.node().id() && !to.node().suspects(from.node())) {
                    boolean unknown = from.node().silent() && to.node().silent();
                    links.add(new Link(unknown ? Contact.UNKNOWN : Contact.HEARD, line(from, to)));
                }
            }
        }
        return links;
    }

    /** The line ends short of both nodes. */
    private String line(Place from, Place to) {
        double gap = (RADIUS + 12) * scale / Math.hypot(to.x() - from.x(), to.y() - from.y());
        long dx = Math.round((to.x() - from.x()) * gap);
        long dy = Math.round((to.y() - from.y()) * gap);
        return "M" + (from.x() + dx) + " " + (from.y() + dy) + "L" + (to.x() - dx) + " " + (to.y() - dy);
    }

    /** A path through the nodes of each rack. Drawn with a wide stroke, it encloses them. */
    public List<String> racks() {
        return places.stream()
                .filter(place -> isCircle() && !place.node().rack().isEmpty())
                .collect(Collectors.groupingBy(
                        place -> place.node().rack(),
                        LinkedHashMap::new,
                        Collectors.mapping(place -> place.x() + " " + place.y(), Collectors.joining("L", "M", "z"))))
                .values()
                .stream()
                .toList();
    }

    /** A sentence for each suspected node: who suspects it, and why. */
    public List<String> suspicions() {
        Map<Integer, List<Integer>> suspecters = new TreeMap<>();
        Map<Integer, String> reasons = new HashMap<>();
        for (Place place : places) {
            place.node().reading().node().status().stream()
                    .flatMap(status -> status.peers().stream())
                    .filter(NodeStatus.Peer::suspected)
                    .forEach(peer -> {
                        suspecters
                                .computeIfAbsent(peer.nodeId(), first -> new ArrayList<>())
                                .add(place.node().id());
                        reasons.putIfAbsent(peer.nodeId(), peer.reason());
                    });
        }
        return suspecters.entrySet().stream()
                .map(it -> "Node " + it.getKey() + " is suspected by " + RaftPicture.names(it.getValue()) + ": "
                        + reasons.get(it.getKey()))
                .toList();
    }
}
