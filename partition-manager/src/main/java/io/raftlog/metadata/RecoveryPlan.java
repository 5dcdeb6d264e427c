package io.raftlog.metadata;

import com.google.common.collect.Maps;
import io.raftlog.metadata.Reassignment.Phase;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.NodeSurvey;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.metadata.v1.ReplicaSurvey;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Decides how a cluster continues with the replicas that are left; see {@code docs/design/recovery.md}. A group
 * that has a quorum keeps all its entries. In any other group, the most up-to-date replica (Raft §5.4.1) becomes the
 * only voter. That may be a quarantined or retired one: it must not vote, but what it has is as good as any other copy.
 *
 * <p>Immutable. A pure function of the surveys, in which the surviving nodes report the state of their replicas.
 */
public final class RecoveryPlan {

    /**
     * A recovery raises Raft terms by more than this gap. The lost nodes may still hold elections among themselves, but
     * are assumed never to hold enough to reach the new terms.
     */
    public static final long TERM_GAP = 1_000_000;

    private static final int ID_LENGTH = 8;

    private static final Comparator<ReplicaSurvey> UP_TO_DATE =
            Comparator.comparingLong(ReplicaSurvey::getLastTerm).thenComparingLong(ReplicaSurvey::getLastIndex);

    /**
     * Orders the copies of a partition. Within a term, offsets order them as indexes do, and they also hold for a copy whose Raft
     * log is lost.
     */
    private static final Comparator<ReplicaSurvey> BEST_COPY = Comparator.comparingLong(ReplicaSurvey::getLastTerm)
            .thenComparingLong(ReplicaSurvey::getEndOffset)
            .thenComparing(copy -> !copy.getQuarantined())
            .thenComparingLong(ReplicaSurvey::getLastIndex);

    /**
     * A partition that has lost its majority, and continues from the replica of a single node.
     *
     * @param winner the node whose replica is kept. If no usable replica is left, this node gets an empty replica
     * @param highWatermark acknowledged records at or above this offset may be lost. That includes offsets below
     *     {@code endOffset}, because a later leader may have overwritten the winner's uncommitted entries (Raft §5.3)
     * @param endOffset the offset after the last record that is kept
     * @param empty whether no usable replica is left
     */
    public record Takeover(PartitionId partition, int winner, long highWatermark, long endOffset, boolean empty) {}

    private final MetadataImage image;

    /** The nodes that have responded to the survey and still have their registered data directory. */
    private final NavigableMap<Integer, NodeSurvey> survivors = new TreeMap<>();

    private final SortedSet<Integer> lost;
    private final SortedSet<Integer> reached = new TreeSet<>();
    private final Map<PartitionId, SortedMap<Integer, ReplicaSurvey>> replicas =
            new TreeMap<>(Comparator.comparing(PartitionId::asUuid));
    private final int metadataSource;
    private final boolean metadataLost;
    private final long term;
    private final List<Reassignment> steps = new ArrayList<>();
    private final List<Takeover> takeovers = new ArrayList<>();
    private final List<ReplicaOfNode> abandoned = new ArrayList<>();

    /** By node, the name of one closed replica that could affect the plan if it were open. */
    private final NavigableMap<Integer, String> closed = new TreeMap<>();

    private RecoveryPlan(Map<Integer, NodeSurvey> surveys, int metadataSource, MetadataImage image) {
        this.image = image;
        this.metadataSource = metadataSource;
        new TreeMap<>(surveys).forEach((nodeId, survey) -> {
            if (isRegistered(nodeId, survey, image)) {
                add(nodeId, survey);
            }
        });
        reached.removeAll(surveys.keySet());
        lost = new TreeSet<>(image.nodes().keySet());
        lost.removeAll(survivors.keySet());
        metadataLost = !hasMetadataQuorum(surveys, metadataSource);
        term = nextTerm();
        image.topics().values().forEach(topic -> topic.replicas().forEach(this::plan));
        abandoned.addAll(strays());
        surveys.forEach((nodeId, survey) -> {
            if (metadataLost && survey.getMetadata().getClosed()) {
                closed.put(nodeId, "the metadata");
            }
        });
    }

    /**
     * Plans a recovery. Returns empty if no node has usable metadata.
     *
     * @param surveys the responses of all nodes that could be reached, by node id
     */
    public static Optional<RecoveryPlan> of(Map<Integer, NodeSurvey> surveys) {
        // A quarantined copy counts only without a quorum, because a quorum has all committed entries.
        return newestMetadata(surveys, UnaryOperator.identity())
                .filter(source -> hasMetadataQuorum(surveys, source))
                .or(() -> newestMetadata(surveys, RecoveryPlan::contentOf))
                .map(source -> new RecoveryPlan(
                        surveys, source, MetadataReplay.imageOf(Objects.requireNonNull(surveys.get(source)))));
    }

    /** Returns the node with the most up-to-date metadata, as {@code content} sees each replica. An open replica wins a tie. */
    private static Optional<Integer> newestMetadata(
            Map<Integer, NodeSurvey> surveys, UnaryOperator<ReplicaSurvey> content) {
        return new TreeMap<>(surveys)
                .entrySet().stream()
                        .sorted(Comparator.comparing(
                                node -> content.apply(node.getValue().getMetadata()),
                                UP_TO_DATE.reversed().thenComparing(ReplicaSurvey::getQuarantined)))
                        .filter(node ->
                                isRegistered(node.getKey(), node.getValue(), MetadataReplay.imageOf(node.getValue())))
                        .map(Map.Entry::getKey)
                        .findFirst();
    }

    private static boolean hasMetadataQuorum(Map<Integer, NodeSurvey> surveys, int source) {
        Map<Integer, ReplicaSurvey> usable =
                Maps.filterValues(Maps.transformValues(surveys, NodeSurvey::getMetadata), RecoveryPlan::hasEntries);
        return hasQuorum(Objects.requireNonNull(surveys.get(source)).getMetadata(), usable::containsKey)
                && canElect(usable);
    }

    /** Returns what a replica has, even if it is quarantined. */
    private static ReplicaSurvey contentOf(ReplicaSurvey replica) {
        return replica.hasCopy() ? replica.getCopy() : replica;
    }

    private static boolean isRegistered(int nodeId, NodeSurvey survey, MetadataImage image) {
        return image.node(nodeId)
                .filter(node -> ByteStrings.of(node.directoryId()).equals(survey.getDirectoryId()))
                .isPresent();
    }

    private void add(int nodeId, NodeSurvey survey) {
        survivors.put(nodeId, survey);
        reached.addAll(survey.getReachedList());
        for (ReplicaSurvey replica : survey.getReplicasList()) {
            replicas.computeIfAbsent(PartitionIds.fromProto(replica.getPartition()), id -> new TreeMap<>())
                    .put(nodeId, replica);
        }
    }

    /**
     * Returns the term in which the recovered groups continue. It is rounded to a multiple of {@link #TERM_GAP}, so
     * that an election does not change the plan when the operator repeats the command.
     */
    private long nextTerm() {
        long highest = 0;
        for (NodeSurvey survey : survivors.values()) {
            highest = Math.max(highest, termOf(survey.getGeneration()));
            highest = Math.max(highest, highestTermOf(survey.getMetadata()));
            for (ReplicaSurvey replica : survey.getReplicasList()) {
                highest = Math.max(highest, highestTermOf(replica));
            }
        }
        // An earlier, interrupted recovery may have prepared a generation, and its winner (the node whose metadata it
        // kept) may come back with that generation. The new generation must be at least as high, or that node would
        // fence the survivors.
        long prepared = survivors.values().stream()
                .mapToLong(NodeSurvey::getPreparedGeneration)
                .max()
                .orElse(0);
        long next = termAbove(highest);
        return prepared == generationOf(next) ? next : termAbove(Math.max(highest, termOf(prepared)));
    }

    private static long highestTermOf(ReplicaSurvey replica) {
        return Math.max(replica.getTerm(), replica.getCopy().getLastTerm());
    }

    private static long termAbove(long highest) {
        return (highest / TERM_GAP + 2) * TERM_GAP;
    }

    /**
     * Whether a recovery may have happened between two terms of a group. After a recovery, a group always continues in
     * a term that is a multiple of {@link #TERM_GAP}.
     */
    public static boolean isBetween(long earlierTerm, long laterTerm) {
        return recoveriesBefore(earlierTerm) < recoveriesBefore(laterTerm);
    }

    /** A number that each recovery of a group raises, and no election does. */
    public static int recoveriesBefore(long term) {
        return (int) (term / TERM_GAP);
    }

    private static boolean hasEntries(ReplicaSurvey replica) {
        return replica.getLastTerm() > 0;
    }

    private static boolean hasQuorum(ReplicaSurvey newest, Predicate<Integer> votes) {
        return isMajority(newest.getVotersList(), votes)
                && (newest.getPreviousVotersCount() == 0 || isMajority(newest.getPreviousVotersList(), votes));
    }

    /**
     * Whether the replicas have a leader or can elect one. In Ratis, a replica that is no voter of its own latest configuration never stands,
     * and votes at most until its election timer expires. So a majority is not enough if a membership change has reached only some of it.
     */
    private static boolean canElect(Map<Integer, ReplicaSurvey> replicas) {
        Map<Integer, ReplicaSurvey> voters = Maps.filterEntries(
                replicas, replica -> replica.getValue().getVotersList().contains(replica.getKey()));
        return replicas.values().stream().anyMatch(ReplicaSurvey::getLeader)
                || voters.values().stream()
                        .anyMatch(candidate -> hasQuorum(
                                candidate,
                                Maps.filterValues(voters, voter -> UP_TO_DATE.compare(voter, candidate) <= 0)
                                        ::containsKey));
    }

    private static boolean isMajority(List<Integer> voters, Predicate<Integer> votes) {
        return 2 * voters.stream().filter(votes).count() > voters.size();
    }

    private void plan(PartitionId id, List<Integer> assigned) {
        SortedMap<Integer, ReplicaSurvey> usable = remaining(id, RecoveryPlan::hasEntries);
        Optional<Map.Entry<Integer, ReplicaSurvey>> newest = best(usable.entrySet().stream(), assigned);
        // A replica that is being removed has no vote, but is a copy: it is only retired.
        SortedMap<Integer, ReplicaSurvey> copies = new TreeMap<>(held(id));
        copies.replaceAll((nodeId, replica) -> contentOf(replica));
        copies.values().removeIf(copy -> !hasEntries(copy));
        Optional<Map.Entry<Integer, ReplicaSurvey>> latest = best(copies.entrySet().stream(), assigned);
        // A later term normally has all committed records. It lacks some if replicas that had lost them elected a
        // leader.
        Optional<Map.Entry<Integer, ReplicaSurvey>> forgotten = latest.flatMap(leading -> best(
                copies.entrySet().stream().filter(copy -> hasCommittedBeyond(copy.getValue(), leading.getValue())),
                assigned));
        Optional<Reassignment> inProgress = image.membership().reassignment(id);

        // Ratis ignores the votes of empty replicas once a group has entries. Empty replicas therefore count towards a
        // quorum only if no replica has entries, or if the newest replica is the leader and will replicate to them.
        boolean blankVotes =
                newest.map(replica -> replica.getValue().getLeader()).orElse(true);
        Predicate<Integer> votes = nodeId -> usable.containsKey(nodeId) || (blankVotes && isBlank(id, nodeId));
        ReplicaSurvey configuration = newest.map(Map.Entry::getValue)
                .orElse(ReplicaSurvey.newBuilder().addAllVoters(assigned).build());
        boolean awaitsTakeover =
                newest.isEmpty() && inProgress.filter(Reassignment::isTakeover).isPresent();
        // The open replicas may be a quorum and lack committed records nevertheless. Empty ones would begin at offset
        // 0.
        boolean onlyQuarantined = copies.values().stream().anyMatch(copy -> hasCommittedBeyond(copy, configuration));
        boolean hasQuorum = hasQuorum(configuration, votes) && (blankVotes || canElect(usable));
        if (awaitsTakeover || forgotten.isPresent() || onlyQuarantined || !hasQuorum) {
            takeOver(id, assigned, forgotten.or(() -> latest));
            return;
        }

        List<Integer> voters = configuration.getVotersList();
        boolean involvesLost = Stream.of(
                        assigned, voters, inProgress.map(Reassignment::incoming).orElse(List.of()))
                .anyMatch(nodeIds -> !Collections.disjoint(nodeIds, lost));
        // If metadata entries are lost, the assignment may not reflect the latest replica moves. The group's Raft
        // configuration then overrides the assignment.
        boolean mayHaveMoved = metadataLost
                && (inProgress.isPresent()
                        || !Set.copyOf(voters).equals(Set.copyOf(assigned))
                        || !assigned.containsAll(held(id).keySet()));
        if (involvesLost || mayHaveMoved) {
            List<Integer> kept = voters.stream()
                    .filter(votes)
                    .sorted(Comparator.comparingInt(nodeId -> rank(assigned, nodeId)))
                    .limit(image.replicationFactor(id))
                    .toList();
            addStep(id, kept, Phase.SHRINKING);
        }
    }

    /** Ties go to the first node in the assignment, so that a repeated recovery has the same winner. */
    private static Optional<Map.Entry<Integer, ReplicaSurvey>> best(
            Stream<Map.Entry<Integer, ReplicaSurvey>> copies, List<Integer> assigned) {
        return copies.max(Map.Entry.<Integer, ReplicaSurvey>comparingByValue(BEST_COPY)
                .thenComparingInt(copy -> -rank(assigned, copy.getKey())));
    }

    /** Whether a recovery rather continues with a copy that does not vote than with another replica on the same node. */
    public static boolean isBetter(ReplicaSurvey copy, ReplicaSurvey replica) {
        ReplicaSurvey other = contentOf(replica);
        return hasCommittedBeyond(copy, other)
                || (BEST_COPY.compare(copy, other) > 0 && !hasCommittedBeyond(other, copy));
    }

    /** Whether a quarantined copy has committed records after another's end, which no earlier recovery has given up. */
    private static boolean hasCommittedBeyond(ReplicaSurvey copy, ReplicaSurvey other) {
        return copy.getQuarantined()
                && copy.getHighWatermark() > other.getEndOffset()
                && !isBetween(copy.getLastTerm(), other.getLastTerm());
    }

    /** Whether a replica that is given up may hold committed records that the kept copy lacks. */
    private static boolean mayHaveMore(ReplicaSurvey replica, ReplicaSurvey kept) {
        ReplicaSurvey content = contentOf(replica);
        return replica.getQuarantined()
                ? !replica.hasCopy()
                        || content.getEndOffset() > kept.getEndOffset()
                        || content.getLastTerm() > kept.getLastTerm()
                : content.getLastTerm() > kept.getLastTerm();
    }

    private void takeOver(PartitionId id, List<Integer> assigned, Optional<Map.Entry<Integer, ReplicaSurvey>> newest) {
        int winner = newest.map(Map.Entry::getKey)
                .or(() -> assigned.stream().filter(survivors::containsKey).findFirst())
                .orElseGet(() -> List.copyOf(survivors.keySet()).get(takeovers.size() % survivors.size()));
        addStep(id, List.of(winner), newest.isPresent() ? Phase.RECOVERING : Phase.RECREATING);
        takeovers.add(new Takeover(
                id,
                winner,
                newest.map(replica -> replica.getValue().getHighWatermark()).orElse(0L),
                newest.map(replica -> replica.getValue().getEndOffset()).orElse(0L),
                newest.isEmpty()));
        ReplicaSurvey kept = newest.map(Map.Entry::getValue).orElse(ReplicaSurvey.getDefaultInstance());
        remaining(id, replica -> mayHaveMore(replica, kept))
                .keySet()
                .forEach(node -> abandoned.add(Commands.replica(id, node)));
    }

    private void addStep(PartitionId id, List<Integer> target, Phase phase) {
        remaining(id, ReplicaSurvey::getClosed).keySet().forEach(nodeId -> closed.put(nodeId, image.nameOf(id)));
        // Find the nodes whose replica becomes obsolete. Assigned nodes and the target of a move count even if they
        // have reported no replica, because they may open one after the survey.
        SortedSet<Integer> obsolete = new TreeSet<>(held(id).keySet());
        image.topic(id.topicId())
                .ifPresent(topic ->
                        obsolete.addAll(topic.partitions().get(id.partition()).replicas()));
        image.membership().reassignment(id).ifPresent(step -> obsolete.addAll(step.incoming()));
        obsolete.removeIf(nodeId -> target.contains(nodeId) || !survivors.containsKey(nodeId));
        steps.add(new Reassignment(
                id, target, List.of(), List.of(), phase, term, List.copyOf(obsolete), Reassignment.Reason.REQUESTED));
    }

    /** The partition's replicas on the surviving nodes, usable or not. */
    private SortedMap<Integer, ReplicaSurvey> held(PartitionId id) {
        return replicas.getOrDefault(id, Collections.emptySortedMap());
    }

    /** The replicas of a partition that match a filter, without those that are being deleted. */
    private SortedMap<Integer, ReplicaSurvey> remaining(PartitionId id, Predicate<ReplicaSurvey> filter) {
        SortedMap<Integer, ReplicaSurvey> found = new TreeMap<>(held(id));
        found.entrySet().removeIf(replica -> !filter.test(replica.getValue()) || isBeingDeleted(id, replica.getKey()));
        return found;
    }

    private boolean isBeingDeleted(PartitionId id, int nodeId) {
        return image.membership().hasLeft(id, nodeId)
                || image.membership()
                        .reassignment(id)
                        .filter(step -> step.phase() == Phase.WIPING && step.adds(nodeId))
                        .isPresent();
    }

    /** Whether a surviving node's replica is empty because it is new, and not because it has lost data. */
    private boolean isBlank(PartitionId id, int nodeId) {
        return survivors.containsKey(nodeId)
                && image.membership()
                        .blank()
                        .getOrDefault(id, Collections.emptySortedSet())
                        .contains(nodeId)
                && !held(id).getOrDefault(nodeId, ReplicaSurvey.getDefaultInstance())
                        .getQuarantined();
    }

    /**
     * Returns a node's sort key: assigned nodes come first, in assignment order, and the remaining nodes follow by id.
     */
    private static int rank(List<Integer> assigned, int nodeId) {
        return assigned.contains(nodeId) ? assigned.indexOf(nodeId) - assigned.size() : nodeId;
    }

    /**
     * Returns a refusal if the plan must not be applied or shown.
     *
     * @param shownId the {@link #id} of the plan that the operator has seen; the plan is refused if its id differs. An
     *     empty string skips this check, unless {@code apply} is set
     */
    public Optional<Refusal> refusal(String shownId, boolean apply) {
        SortedSet<Integer> reachable = new TreeSet<>(reached);
        reachable.retainAll(lost);
        if (!reachable.isEmpty()) {
            return refused(
                    "nodes " + reachable + " are not lost: they respond to some calls, but not to the survey",
                    "run the command again; then check the network between the nodes, or stop these nodes for good");
        }
        if (!closed.isEmpty()) {
            return refused(
                    "the replica of " + closed.firstEntry().getValue() + " on node " + closed.firstKey()
                            + " is not open, and may be the most up-to-date one",
                    "run the command again; if the replica stays closed, restart nodes " + closed.keySet());
        }
        if (!metadataLost && takeovers.isEmpty()) {
            return refused(
                    "nothing has lost its majority, so there is nothing to recover",
                    lost.isEmpty()
                            ? "see the state of the cluster: raftlog cluster health"
                            : "to give up a node without losing records: raftlog node remove " + lost.first()
                                    + " --dead");
        }

        if (metadataLost
                && survivors.values().stream().anyMatch(it -> it.getMetadata().getLeader())) {
            return Optional.of(new Refusal(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    "the metadata group still has a leader, which steps down within seconds if its majority is lost",
                    "run the command again"));
        }
        if ((apply || !shownId.isEmpty()) && !shownId.equals(id())) {
            return refused(
                    "the plan is not the one that was shown: nodes or replicas have changed since",
                    "see the current plan: raftlog cluster recover");
        }
        return Optional.empty();
    }

    /** Whether the plan is refused for a reason that a restarting node would explain: it is silent, half up, or opens its replicas. */
    public boolean mayMissRestartingNode(String shownId) {
        boolean changed = !shownId.isEmpty() && !shownId.equals(id());
        return !closed.isEmpty() || lost.stream().anyMatch(node -> changed || reached.contains(node));
    }

    /** A short hash of the nodes and data that the plan gives up. Restarts and elections alone do not change it. */
    public String id() {
        StringBuilder loss = new StringBuilder().append(lost);
        if (metadataLost) {
            ReplicaSurvey kept = contentOf(
                    Objects.requireNonNull(survivors.get(metadataSource)).getMetadata());
            loss.append(List.of(kept.getLastTerm(), kept.getLastIndex()));
        }
        takeovers.forEach(it -> loss.append(List.of(it.partition().asUuid(), it.endOffset(), it.empty())));
        abandoned.forEach(it ->
                loss.append(List.of(PartitionIds.fromProto(it.getPartition()).asUuid(), it.getNodeId())));
        return UUID.nameUUIDFromBytes(loss.toString().getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, ID_LENGTH);
    }

    private static Optional<Refusal> refused(String message, String hint) {
        return Optional.of(new Refusal(ErrorCode.RECOVERY_REFUSED, message, hint));
    }

    /** The command that applies the plan to {@link #image}. */
    public Command command(long nowMs) {
        Recover.Builder recover = Recover.newBuilder()
                .setVersion(image.version())
                .addAllLostNodes(lost)
                .setMetadataLost(metadataLost)
                .setNowMs(nowMs);
        steps.forEach(step -> recover.addSteps(MetadataCodec.toProto(step)));
        return Commands.recover(recover.addAllStrays(strays()).build());
    }

    /** The replicas of partitions that are missing from the metadata, because the entry that created them is lost. */
    private List<ReplicaOfNode> strays() {
        return replicas.entrySet().stream()
                .filter(partition -> metadataLost
                        && !image.contains(partition.getKey())
                        && !image.deletedTopics().contains(partition.getKey().topicId()))
                .flatMap(partition -> partition.getValue().keySet().stream()
                        .map(nodeId -> Commands.replica(partition.getKey(), nodeId)))
                .toList();
    }

    /**
     * The replicas that the cluster cannot use: those of a recovered partition that may have more than its winner, and replicas of
     * unknown partitions. Their nodes keep the files, which may hold records that the cluster lacks.
     */
    public List<ReplicaOfNode> abandoned() {
        return List.copyOf(abandoned);
    }

    /** The most up-to-date metadata among the survivors. */
    public MetadataImage image() {
        return image;
    }

    /** The node that takes over the metadata group; 0 if the group has a quorum. */
    public int metadataWinner() {
        return metadataLost ? metadataSource : 0;
    }

    public SortedSet<Integer> survivors() {
        return new TreeSet<>(survivors.keySet());
    }

    /** The registered nodes that do not respond, or respond with another data directory. */
    public SortedSet<Integer> lost() {
        return Collections.unmodifiableSortedSet(lost);
    }

    public List<Takeover> takeovers() {
        return List.copyOf(takeovers);
    }

    /**
     * Returns the generation, which identifies the cluster after this recovery. Its high half is the new term, so later
     * generations are higher. The low half is a hash of the survivors, so two separate recoveries of one cluster never
     * share a generation.
     */
    public long generation() {
        return generationOf(term);
    }

    private long generationOf(long newTerm) {
        int hash = metadataWinner();
        for (int nodeId : survivors.keySet()) {
            hash = 31 * hash + image.node(nodeId).orElseThrow().directoryId().hashCode();
        }
        return newTerm << Integer.SIZE | Integer.toUnsignedLong(hash);
    }

    /** Returns the Raft term in which the groups continued after the recovery that began this generation. */
    public static long termOf(long generation) {
        return generation >>> Integer.SIZE;
    }
}
