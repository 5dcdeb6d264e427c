package io.raftlog.broker.cluster.placement;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.NodeState;
import io.raftlog.raft.RaftGroupStatus;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Chooses the voters of the metadata group: three or five active nodes, in as many racks as possible. A voter keeps its
 * place while it is silent, so a restart changes nothing.
 */
final class VoterChoice {
    static final int MAX_VOTERS = 5;

    private static final int MIN_VOTERS = MetadataStateMachine.MAX_NODES_WITHOUT_OBSERVERS;

    /** A founding node that has not registered counts as gone if the leader has not heard it for this long. */
    private static final long FOUNDER_TIMEOUT_MS = 60_000;

    private VoterChoice() {}

    /** Extends the failure detector's predicate to unregistered founding nodes, which only Raft's leader hears. */
    static IntPredicate available(MetadataImage image, RaftGroupStatus leader, IntPredicate registered) {
        return id -> image.node(id).isPresent()
                ? registered.test(id)
                : leader.followers().stream()
                        .noneMatch(
                                follower -> follower.nodeId() == id && follower.lastContactMs() > FOUNDER_TIMEOUT_MS);
    }

    /**
     * Returns the nodes that should vote.
     *
     * @param voters the current voters, which may include founding nodes that have not registered yet
     * @param available whether a node runs and may become a voter
     */
    static SortedSet<Integer> of(MetadataImage image, Set<Integer> voters, int leaderId, IntPredicate available) {
        SortedSet<Integer> candidates = new TreeSet<>(image.nodes().keySet());
        candidates.addAll(voters);
        candidates.removeAll(image.membership().removed().keySet());
        // The rack of a founding node is unknown until it registers.
        boolean racksKnown = image.nodes().keySet().containsAll(candidates);
        int size = candidates.size() < MAX_VOTERS || (racksKnown && racksFavorThree(image)) ? MIN_VOTERS : MAX_VOTERS;
        candidates.removeAll(image.membership().lostMetadata().keySet());
        if (candidates.size() <= MIN_VOTERS) {
            return candidates;
        }
        candidates.removeIf(id -> !voters.contains(id)
                && (!available.test(id) || image.membership().inMaintenance(id)));
        if (candidates.size() < size && !voters.containsAll(candidates)) {
            // Four voters tolerate no more failures than three. They stay only while they wait for the fifth.
            size = MIN_VOTERS;
        }

        Map<String, Integer> chosenInRack = new HashMap<>();
        Comparator<Integer> preference = Comparator.comparing(
                        (Integer id) -> image.node(id).isEmpty() && !available.test(id))
                .thenComparing(id -> image.node(id).isPresent())
                .thenComparing(id -> image.membership().state(id) != NodeState.ACTIVE)
                .thenComparingInt(id -> racksKnown ? chosenInRack.getOrDefault(image.rackOf(id), 0) : 0)
                .thenComparing(id -> !voters.contains(id))
                .thenComparing(id -> id != leaderId)
                .thenComparing(id -> !available.test(id))
                .thenComparing(id -> id);
        SortedSet<Integer> chosen = new TreeSet<>();
        while (chosen.size() < size && !candidates.isEmpty()) {
            Integer best = Collections.min(candidates, preference);
            candidates.remove(best);
            chosen.add(best);
            chosenInRack.merge(image.rackOf(best), 1, Integer::sum);
        }
        return chosen;
    }

    /** Whether five voters would have their majority in one rack, and three would not. */
    private static boolean racksFavorThree(MetadataImage image) {
        Map<String, Integer> inRack = new HashMap<>();
        image.nodes().keySet().forEach(id -> inRack.merge(image.rackOf(id), 1, Integer::sum));
        int maxVotersWithoutRackMajority = inRack.values().stream()
                .mapToInt(count -> Math.min(count, MAX_VOTERS / 2))
                .sum();
        return inRack.size() >= MIN_VOTERS && maxVotersWithoutRackMajority < MAX_VOTERS;
    }
}
