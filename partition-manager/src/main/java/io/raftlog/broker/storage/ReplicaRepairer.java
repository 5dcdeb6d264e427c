package io.raftlog.broker.storage;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.RangeSet;
import io.raftlog.broker.runtime.FullPass;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.LogClosedException;
import io.raftlog.log.SegmentRepair;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.partition.ReplicaRepair;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.SkipLostRecordsRequest.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the damage that readers and the scrub find in this node's replicas, with batches from any node that has them. What no node
 * has is reported, and tried again until it turns up or an operator {@linkplain #skip gives it up}.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
final class ReplicaRepairer {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepairer.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(8);

    /** Replicas are repaired one at a time. If a run takes longer than this, readers of the others do not wait for it. */
    private static final Duration SLOW_RUN = Duration.ofSeconds(3);

    /** A source whose compaction lags usually catches up. Only after this many attempts is the whole replica copied instead. */
    private static final int ATTEMPTS_BEFORE_REBUILD = 6;

    /** A topic without transactions would be read whole. Beyond this, the operator is asked without knowing of any. */
    private static final long MAX_MARKER_SEARCH_BYTES = 1L << 30;

    private record State(DamageReport report, int attempts, long dueNanos) {}

    private record Skip(PartitionId id, LogMaintenance.SkipRequest request, CompletableFuture<RangeSet<Long>> done) {}

    private final int nodeId;
    private final OpenReplicas replicas;
    private final DataDirectory directory;
    private final RepairPeers peers;
    private final Supplier<MetadataImage> images;
    private final Consumer<Command> reports;
    private final LongSupplier nanoTime;

    private final Map<PartitionReplica, State> damaged = new ConcurrentHashMap<>();
    private final Queue<Skip> skips = new ConcurrentLinkedQueue<>();
    private volatile long lastRunEndNanos;

    /** The replicas that the next run visits. An intact replica is visited only after an event, and by the full pass. */
    private final Set<PartitionReplica> watched = new LinkedHashSet<>();

    private final FullPass fullPass = new FullPass();

    /** @param reports receives the requests to rebuild a replica */
    ReplicaRepairer(
            int nodeId,
            OpenReplicas replicas,
            DataDirectory directory,
            RepairPeers peers,
            Supplier<MetadataImage> images,
            Consumer<Command> reports,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.replicas = replicas;
        this.directory = directory;
        this.peers = peers;
        this.images = images;
        this.reports = reports;
        this.nanoTime = nanoTime;
        this.lastRunEndNanos = nanoTime.getAsLong();
    }

    /** Makes one attempt for each replica that is due. Returns the delay before the next run. */
    Duration run() {
        watched.addAll(replicas.drainToInspect());
        watched.addAll(damaged.keySet());
        if (fullPass.isDue(nanoTime.getAsLong())) {
            watched.addAll(replicas.replicas());
        }
        watched.removeIf(replica -> !visit(replica));
        skips.removeIf(this::tryToSkip);
        lastRunEndNanos = nanoTime.getAsLong();
        return POLL_INTERVAL;
    }

    /** Returns whether the next run must visit the replica again. */
    private boolean visit(PartitionReplica replica) {
        if (!replicas.replica(replica.id()).equals(Optional.of(replica))) {
            damaged.remove(replica);
            return false;
        }
        ReplicaRepair repair = replica.repair();
        boolean releases = repair.releaseUnreadableEntries();
        State state = damaged.get(replica);
        boolean due = state == null
                ? !repair.inspection().isIntact() || repair.problem().isPresent()
                : nanoTime.getAsLong() - state.dueNanos() >= 0
                        || repair.inspection().hasSuspects();
        if (due) {
            attempt(replica, ImmutableRangeSet.of(), List.of());
        }
        return due || releases;
    }

    /** Returns whether the sources were asked. If not, the reason is transient. */
    private boolean attempt(PartitionReplica replica, RangeSet<Long> skipped, List<AbortedTransaction> aborts) {
        ReplicaRepair repair = replica.repair();
        try {
            repair.inspect();
            Optional<String> problem = repair.problem();
            if (problem.isPresent() && !damaged.containsKey(replica)) {
                LOG.error("the replica of {} on this node is damaged: {}", nameOf(replica), problem.get());
                damaged.put(replica, new State(DamageReport.found(problem.get()), 0, nanoTime.getAsLong()));
            }
            if (problem.isEmpty()) {
                damaged.remove(replica);
                return true;
            }
            return repair(replica, skipped, aborts);
        } catch (LogClosedException closedOrSeeded) {
            return false;
        } catch (IOException | RuntimeException e) {
            String reason = e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString();
            State before = damaged.get(replica);
            if (before == null || !before.report().failure().equals(Optional.of(reason))) {
                LOG.warn("cannot repair the replica of {}; will retry: {}", nameOf(replica), reason);
            }
            retryLater(replica, (before == null ? DamageReport.found(reason) : before.report()).failed(reason));
            return true;
        }
    }

    private boolean repair(PartitionReplica replica, RangeSet<Long> skipped, List<AbortedTransaction> aborts)
            throws IOException {
        ReplicaRepair repair = replica.repair();
        try (RepairPeers.Session session = peers.open(replica.id(), images.get())) {
            Optional<SegmentRepair.Result> result = repair.attempt(session.sources(), skipped, aborts);
            if (result.isEmpty()) {
                return false;
            }
            Optional<String> problem = repair.problem();
            if (problem.isEmpty()) {
                LOG.info("the replica of {} on this node is repaired", nameOf(replica));
                damaged.remove(replica);
                return true;
            }
            boolean incompatible = !result.get().incompatible().isEmpty();
            var missing = ImmutableRangeSet.copyOf(result.get().missing());
            int attempts = retryLater(
                    replica,
                    new DamageReport(
                            problem.get(),
                            missing,
                            List.copyOf(session.unanswered()),
                            incompatible,
                            !missing.isEmpty() && !incompatible && session.isAnswered(),
                            Optional.empty()));
            // A retired copy shows that a rebuild has not helped.
            if (repair.rebuildReason().isPresent()
                    || (incompatible
                            && attempts >= ATTEMPTS_BEFORE_REBUILD
                            && !directory.retired().containsKey(replica.id()))) {
                requestRebuild(replica.id());
            }
            return true;
        }
    }

    /** Returns the number of attempts so far. */
    private int retryLater(PartitionReplica replica, DamageReport report) {
        int attempts =
                Optional.ofNullable(damaged.get(replica)).map(State::attempts).orElse(0) + 1;
        long backoff = Math.min(MAX_BACKOFF.toNanos(), POLL_INTERVAL.toNanos() << Math.min(attempts - 1, Byte.SIZE));
        damaged.put(replica, new State(report, attempts, nanoTime.getAsLong() + backoff));
        return attempts;
    }

    private void requestRebuild(PartitionId id) {
        MetadataImage image = images.get();
        if (image.replicas(id).size() > 1
                && image.membership()
                        .reassignment(id)
                        .filter(step -> !step.shrinksTo(nodeId))
                        .isEmpty()) {
            reports.accept(Commands.rebuildReplica(id, nodeId));
        }
    }

    /** See {@link LogMaintenance#skip}. The next {@link #run} does the work. */
    CompletableFuture<RangeSet<Long>> skip(PartitionId id, LogMaintenance.SkipRequest request) {
        var skip = new Skip(id, request, new CompletableFuture<>());
        skips.add(skip);
        return skip.done();
    }

    /** Returns whether the request is finished. */
    private boolean tryToSkip(Skip skip) {
        PartitionReplica replica = replicas.replica(skip.id()).orElse(null);
        if (replica == null || skip.done().isDone()) {
            skip.done().complete(ImmutableRangeSet.of());
            return true;
        }
        replica.repair().suspect(skip.request().offsets().lowerEndpoint());
        if (!attempt(replica, ImmutableRangeSet.of(), List.of())) {
            return false;
        }
        Optional<DamageReport> report = reportOf(replica);
        Optional<String> failure = report.flatMap(DamageReport::failure);
        // An attempt that has failed does not tell which of the damaged batches are missing.
        RangeSet<Long> missing = failure.isPresent()
                ? replica.repair().inspection().damagedOffsets()
                : report.map(DamageReport::missing).orElse(ImmutableRangeSet.of());
        RangeSet<Long> lost = missing.subRangeSet(skip.request().offsets());
        List<Integer> unanswered = report.map(DamageReport::unanswered).orElse(List.of());
        if (!lost.isEmpty() && !unanswered.isEmpty() && !skip.request().force()) {
            return refuse(
                    skip,
                    ErrorCode.INVALID_REQUEST,
                    DamageReport.nodes(unanswered) + " did not respond, and may have " + DamageReport.describe(lost)
                            + " of " + nameOf(replica),
                    "start the missing nodes. If their disks are lost, add --force");
        }
        if (!lost.isEmpty() && failure.isPresent() && !skip.request().force()) {
            return refuse(
                    skip,
                    ErrorCode.STORAGE_FAILED,
                    "node " + nodeId + " could not look for " + DamageReport.describe(lost) + " of " + nameOf(replica)
                            + " in all copies: " + failure.get(),
                    "mend that, and run the command again. If that copy is lost, add --force");
        }
        boolean mayLackAborts = replica.repair().inspection().mayLackAborts();
        boolean waits = skip.request().onlyWithAborts() && mayLackAborts;
        List<AbortedTransaction> aborts;
        try {
            aborts = mayLackAborts && !waits && !lost.isEmpty()
                    ? abortsFor(replica, lost, skip.request().transactions())
                    : List.of();
        } catch (RequestException refused) {
            skip.done().completeExceptionally(refused);
            return true;
        }
        if (skip.request().apply() && !lost.isEmpty() && !waits) {
            if (!attempt(replica, lost, aborts)) {
                return false;
            }
            if (lost.asRanges().stream().anyMatch(replica.repair().inspection().damagedOffsets()::intersects)) {
                return refuse(skip, ErrorCode.STORAGE_FAILED, whyNotSkipped(replica), "see: raftlog cluster health");
            }
            LOG.warn(
                    "{} of {}: no intact copy exists, and an operator has given up the records",
                    DamageReport.describe(lost),
                    nameOf(replica));
        }
        skip.done().complete(lost);
        return true;
    }

    /** Returns the abort markers that take the place of lost batches. Throws if an operator must choose first. */
    private List<AbortedTransaction> abortsFor(PartitionReplica replica, RangeSet<Long> lost, Outcome outcome) {
        if (outcome == Outcome.OUTCOME_COMMIT) {
            return List.of();
        }
        boolean aborts = outcome == Outcome.OUTCOME_ABORT;
        String offsets = DamageReport.describe(lost) + " of " + nameOf(replica);
        Optional<List<AbortedTransaction>> found;
        try {
            found = replica.repair().lostMarkers(lost, aborts ? Long.MAX_VALUE : MAX_MARKER_SEARCH_BYTES);
        } catch (IOException e) {
            throw new RequestException(
                    ErrorCode.STORAGE_FAILED,
                    "node " + nodeId + " cannot tell which transactions end at " + offsets + ": " + e.getMessage(),
                    "try again, with all offsets that health names: raftlog cluster health");
        }
        return found.filter(all -> aborts || all.isEmpty())
                .orElseThrow(() -> new RequestException(
                        ErrorCode.OUTCOME_NEEDED,
                        found.map(ReplicaRepairer::describe).orElse("transactions") + " may have ended at " + offsets
                                + ", and nothing says whether with a commit or an abort",
                        "add --transactions abort to hide their records from read_committed, or --transactions commit"
                                + " if you know that they were committed, or that the topic has none"));
    }

    private static String describe(List<AbortedTransaction> transactions) {
        long first = transactions.stream()
                .mapToLong(AbortedTransaction::firstOffset)
                .min()
                .orElseThrow();
        return (transactions.size() == 1 ? "a transaction" : transactions.size() + " transactions")
                + " with records from offset " + first + " on";
    }

    private String whyNotSkipped(PartitionReplica replica) {
        return "node " + nodeId + " could not rewrite the segment of " + nameOf(replica) + ": "
                + reportOf(replica)
                        .flatMap(DamageReport::failure)
                        .orElse("its last batches are not committed yet, or the offsets are only a part of the damage");
    }

    private static boolean refuse(Skip skip, ErrorCode code, String message, String hint) {
        skip.done().completeExceptionally(new RequestException(code, message, hint));
        return true;
    }

    private Optional<DamageReport> reportOf(PartitionReplica replica) {
        return Optional.ofNullable(damaged.get(replica)).map(State::report);
    }

    private String nameOf(PartitionReplica replica) {
        return images.get().nameOf(replica.id());
    }

    int damagedCount() {
        return damaged.size();
    }

    /** The partitions that another replica should lead, because it may be able to serve what this one cannot. During a slow run they include those with a
     * failed read that is not inspected yet. */
    Set<PartitionId> betterLedElsewhere() {
        Stream<PartitionReplica> known = damaged.entrySet().stream()
                .filter(entry -> !entry.getValue().report().noOtherIsBetter())
                .map(Map.Entry::getKey);
        Stream<PartitionReplica> waiting = nanoTime.getAsLong() - lastRunEndNanos > SLOW_RUN.toNanos()
                ? replicas.replicas().stream()
                        .filter(replica -> replica.repair().inspection().hasSuspects())
                : Stream.empty();
        return Stream.concat(known, waiting).map(PartitionReplica::id).collect(Collectors.toSet());
    }

    /** Reports the damaged replicas that are not being rebuilt. */
    List<StatusNotice> notices() {
        MetadataImage image = images.get();
        List<StatusNotice> notices = new ArrayList<>();
        damaged.forEach((replica, state) -> {
            if (image.membership()
                    .reassignment(replica.id())
                    .filter(step -> step.isRebuild() && step.involves(nodeId))
                    .isEmpty()) {
                notices.add(state.report().toNotice(image.nameOf(replica.id()), nodeId));
            }
        });
        notices.sort(Comparator.comparing(StatusNotice::subject));
        return notices;
    }
}
