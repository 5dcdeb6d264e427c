package io.raftlog.tools.console.faults;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalCluster.NodeReport;
import io.raftlog.tools.cluster.LocalCluster.NodeState;
import io.raftlog.tools.console.raft.RaftPicture;
import io.raftlog.tools.console.web.Request;
import io.raftlog.tools.console.web.Response;
import io.raftlog.tools.console.web.Route;
import io.raftlog.tools.console.web.Section;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes of the Faults page. All visitors share one writer. Each button posts one parameter: {@code kill=2} and the
 * other {@linkplain NodeFaults.Action actions}, {@code start=all}, {@code writer=start} or {@code writer=stop}.
 *
 * <p>Thread-safe.
 */
public final class FaultsPage {
    private static final String PATH = "/faults";
    private static final Duration REFRESH_INTERVAL = Duration.ofMillis(500);

    private final LocalCluster cluster;
    private final Optional<String> dataOption;
    private final NodeFaults faults;
    private final Lock startingWriter = new ReentrantLock();
    private volatile @Nullable WriterRun run;

    private FaultsPage(LocalCluster cluster, Optional<String> dataOption) {
        this.cluster = cluster;
        this.dataOption = dataOption;
        this.faults = new NodeFaults(cluster);
    }

    /** @param dataOption the value of {@code --data}, if a command of {@code raftlog local} needs it to find this cluster */
    public static Section section(LocalCluster cluster, Optional<String> dataOption) {
        var page = new FaultsPage(cluster, dataOption);
        return Section.of("Faults", Route.get(PATH, page::show), Route.post(PATH, LocalAdmin.only(cluster, page::act)));
    }

    private Response show(Request request) throws InterruptedException {
        List<NodeReport> nodes = cluster.nodes();
        // The buttons that start nodes are needed most when no node responds.
        Optional<RaftPicture> picture = nodes.stream().anyMatch(node -> node.state() == NodeState.RUNNING)
                ? picture(request)
                : Optional.empty();
        var view = new FaultsView(
                nodes,
                picture,
                Optional.ofNullable(run).map(WriterRun::status),
                faults.starting(),
                faults.startFailure(),
                dataOption,
                cluster.keys().isPresent(),
                request.mayChange());
        return Response.page("Faults", "faults/faults.jte", view, "raftlog demo")
                .every(REFRESH_INTERVAL);
    }

    /** Empty while the nodes that run do not respond yet. The page then says so in place of the Raft groups. */
    private static Optional<RaftPicture> picture(Request request) throws InterruptedException {
        try {
            return Optional.of(RaftPicture.of(request.watch().snapshot().requireStatus()));
        } catch (RaftlogException | CompletionException noResponse) {
            return Optional.empty();
        }
    }

    private Response act(Request request) throws ExecutionException, InterruptedException {
        Optional<NodeFaults.Action> action = Stream.of(NodeFaults.Action.values())
                .filter(each -> request.number(each.verb()).isPresent())
                .findFirst();
        if (action.isPresent()) {
            faults.apply(action.get(), node(request.number(action.get().verb()).orElseThrow()));
        } else if (request.param("start").equals("all")) {
            faults.startAll();
        } else if (request.param("writer").equals("start")) {
            startWriter();
        } else if (request.param("writer").equals("stop")) {
            Optional.ofNullable(run).ifPresent(WriterRun::stop);
        } else {
            throw CommandFailure.usage(
                    "the request names no action",
                    "post kill=N, pause=N, resume=N, restart=N, start=all, writer=start or writer=stop");
        }
        return new Response.Redirect(PATH, "");
    }

    private int node(long id) {
        return cluster.nodes().stream()
                .mapToInt(NodeReport::id)
                .filter(known -> known == id)
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(ErrorCode.UNKNOWN_NODE, "the local cluster has no node " + id));
    }

    private void startWriter() throws ExecutionException, InterruptedException {
        if (!startingWriter.tryLock()) {
            throw writerIsRunning();
        }
        try {
            WriterRun last = run;
            if (last != null && last.status().phase() != WriterRun.Phase.FINISHED) {
                throw writerIsRunning();
            }
            run = WriterRun.start(
                    cluster, cluster.clientConfig(), provider(), InstantSource.system(), System::nanoTime);
        } finally {
            startingWriter.unlock();
        }
    }

    private static CommandFailure writerIsRunning() {
        return CommandFailure.of(
                ErrorCode.CHANGE_IN_PROGRESS, "the writer is running already", "stop it, and wait for its last check");
    }

    private static Workload.Provider provider() {
        return ServiceLoader.load(Workload.Provider.class)
                .findFirst()
                .orElseThrow(() -> CommandFailure.of(
                        ErrorCode.NOT_FOUND,
                        "the writer needs the jars in lib/verify, which this installation lacks",
                        "install the whole distribution"));
    }
}
