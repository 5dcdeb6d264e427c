package io.raftlog.tools.console.nodes;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.console.raft.GroupRow;
import io.raftlog.tools.console.raft.RaftPicture;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import io.raftlog.tools.console.web.Links;
import io.raftlog.tools.console.web.Paging;
import io.raftlog.tools.console.web.Plan;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** The routes below {@code /nodes}. */
public final class NodePages {
    private static final Duration REFRESH = Duration.ofSeconds(1);

    /** The view of {@code nodes/list.jte}. */
    public record All(Paging<NodeView> nodes, boolean hasRacks, List<ReplicaMove> moves, boolean movesPaused) {}

    /** The view of {@code nodes/node.jte}, with the groups and the moves of that node. */
    public record One(
            NodeView node,
            RaftPicture picture,
            Paging<GroupRow> rows,
            List<ReplicaMove> moves,
            boolean movesPaused,
            boolean mayChange) {}

    private NodePages() {}

    public static Section section() {
        return Section.of(
                "Nodes",
                Route.get("/nodes", NodePages::list),
                Route.get("/nodes/{node}", NodePages::show),
                Route.post("/nodes/{node}/drain", NodePages::drain),
                Route.post("/nodes/{node}/undrain", NodePages::undrain));
    }

    private static Response list(Request request) throws Exception {
        ClusterSnapshot cluster = request.watch().snapshot().requireStatus();
        PlacementDescription placement = placement(cluster);
        List<NodeView> nodes = RaftPicture.of(cluster).nodes().stream()
                .sorted(Comparator.comparing(
                                (RaftPicture.Node node) -> node.trouble().isEmpty())
                        .thenComparingInt(RaftPicture.Node::id))
                .map(node -> view(node, placement))
                .toList();
        var view = new All(
                Paging.of(request, nodes),
                nodes.stream().anyMatch(node -> !node.member().rack().isEmpty()),
                placement.moves(),
                placement.movesPaused());
        return Response.page("Nodes", "nodes/list.jte", view, "raftlog node list")
                .every(REFRESH);
    }

    private static Response show(Request request) throws Exception {
        int id = request.pathInt("node");
        ClusterSnapshot cluster = request.watch().snapshot().requireStatus();
        PlacementDescription placement = placement(cluster);
        RaftPicture picture = RaftPicture.of(cluster);
        RaftPicture.Node node = picture.nodes().stream()
                .filter(it -> it.id() == id)
                .findAny()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND, "the cluster has no node " + id, "list the nodes:  raftlog node list"));
        var view = new One(
                view(node, placement),
                picture,
                Paging.of(
                        request,
                        GroupRow.of(picture.groups().stream()
                                .filter(group -> group.replicas().containsKey(id))
                                .toList())),
                placement.moves().stream().filter(move -> involves(move, id)).toList(),
                placement.movesPaused(),
                request.mayChange());
        return Response.page("Node " + id, "nodes/node.jte", view, "raftlog cluster info")
                .under("Nodes", "/nodes")
                .every(REFRESH);
    }

    private static boolean involves(ReplicaMove move, int nodeId) {
        return move.from().contains(nodeId) != move.to().contains(nodeId)
                || move.incoming().orElse(0) == nodeId;
    }

    private static PlacementDescription placement(ClusterSnapshot cluster) {
        return cluster.placement().orElse(new PlacementDescription(List.of(), List.of(), false));
    }

    private static NodeView view(RaftPicture.Node node, PlacementDescription placement) {
        return new NodeView(
                node,
                placement.nodes().stream()
                        .filter(member -> member.nodeId() == node.id())
                        .findAny());
    }

    private static Response drain(Request request) throws Exception {
        int id = request.pathInt("node");
        List<ReplicaMove> moves =
                request.await(request.admin().placement().changeNode(id, NodeChange.DRAIN, request.mode()));
        String replicas = Units.plural(moves.size(), "replica");
        if (request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect(
                    Links.to("nodes", id), "Node " + id + " is draining: " + replicas + " to move.");
        }
        String summary = "Draining moves " + replicas + " from node " + id + " to other nodes. All partitions stay"
                + " available. The node stays in the cluster, and gets no new replicas until it is undrained.";
        return Plan.of(request, summary, Links.to("nodes", id))
                .withTable(
                        List.of("Partition", "Now on", "Then on"),
                        moves.stream()
                                .map(move -> List.of(move.partition().toString(), ids(move.from()), ids(move.to())))
                                .toList())
                .page("Drain node " + id, "raftlog node drain " + id)
                .under("Nodes", "/nodes");
    }

    private static Response undrain(Request request) throws Exception {
        int id = request.pathInt("node");
        request.await(request.admin().placement().changeNode(id, NodeChange.UNDRAIN, request.mode()));
        if (request.mode() == ChangeMode.APPLY) {
            return new Response.Redirect(Links.to("nodes", id), "Node " + id + " takes replicas again.");
        }
        return Plan.of(
                        request,
                        "Node " + id + " will take replicas again. The next rebalance moves some to it.",
                        Links.to("nodes", id))
                .page("Undrain node " + id, "raftlog node undrain " + id)
                .under("Nodes", "/nodes");
    }

    /** Formats node ids like {@code 1, 2, 3}. */
    public static String ids(List<Integer> nodeIds) {
        return nodeIds.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
