package io.raftlog.tools.console.raft;

import io.raftlog.client.admin.Election;
import io.raftlog.protocol.StatusLimits;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.cluster.RaftGroup;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Elections with the same cause, in quick succession. Those of a failover also have the same former leader. The failure of a node is
 * shown as one event,
 * although each of its groups holds an election of its own.
 *
 * <p>Immutable.
 *
 * @param elections at least one, the oldest first
 * @param partial whether a node may have dropped some elections of this wave from its history
 */
public record ElectionWave(List<Election> elections, boolean partial) {
    static final Duration MAX_GAP = Duration.ofSeconds(5);

    private record Key(Election.Cause cause, OptionalInt failed) {}

    /** A change of leadership between two nodes. */
    public record Flow(int from, int to) {}

    public ElectionWave {
        elections = List.copyOf(elections);
    }

    /**
     * Returns the waves, the newest first.
     *
     * @param elections the oldest first
     */
    static List<ElectionWave> of(List<Election> elections) {
        List<List<Election>> waves = new ArrayList<>();
        Map<Key, List<Election>> latest = new HashMap<>();
        for (Election election : elections) {
            var key = new Key(
                    election.cause(),
                    election.cause() == Election.Cause.FAILOVER ? election.formerLeader() : OptionalInt.empty());
            List<Election> wave = latest.get(key);
            if (wave == null || election.time().isAfter(wave.getLast().time().plus(MAX_GAP))) {
                wave = new ArrayList<>();
                waves.add(wave);
                latest.put(key, wave);
            }
            wave.add(election);
        }
        List<Instant> cutOffs = elections.stream().collect(Collectors.groupingBy(Election::leader)).values().stream()
                .filter(history -> history.size() >= StatusLimits.MAX_ELECTIONS)
                .map(history -> history.get(0).time().plus(MAX_GAP))
                .toList();
        return waves.stream()
                .map(wave -> new ElectionWave(
                        wave, cutOffs.stream().anyMatch(wave.get(0).time()::isBefore)))
                .sorted(Comparator.comparing(ElectionWave::time).reversed())
                .toList();
    }

    /** When the last election was won. */
    public Instant time() {
        return elections.getLast().time();
    }

    public Election.Cause cause() {
        return elections.get(0).cause();
    }

    public List<Flow> flows() {
        return elections.stream()
                .flatMap(it -> it.formerLeader().stream().mapToObj(former -> new Flow(former, it.leader())))
                .filter(flow -> flow.from() != flow.to())
                .distinct()
                .toList();
    }

    public List<Integer> formerLeaders() {
        return flows().stream().map(Flow::from).distinct().toList();
    }

    /** The number of elections that each node has won. */
    public SortedMap<Integer, Long> winners() {
        return elections.stream().collect(Collectors.groupingBy(Election::leader, TreeMap::new, Collectors.counting()));
    }

    /** The time from the former leader's last heartbeat until the slowest election was won; only for a failover. */
    public Optional<Duration> silence() {
        return elections.stream().flatMap(it -> it.silence().stream()).max(Comparator.naturalOrder());
    }

    /** The name of the only group, or the number of groups. */
    public String groups() {
        int groups =
                (int) elections.stream().map(Election::partition).distinct().count();
        return groups == 1 && !partial
                ? RaftGroup.nameOf(elections.get(0))
                : (partial ? "at least " : "") + Units.plural(groups, "group");
    }

    /** The class of the badge for a cause. */
    public static String tone(Election.Cause cause) {
        return switch (cause) {
            case FAILOVER -> "bad";
            case TIMEOUT -> "warn";
            case TRANSFER -> "info";
            case STARTUP -> "plain";
        };
    }

    /** Says where the leadership went, like {@code from node 3 to nodes 1 and 2}. */
    public String route() {
        return (formerLeaders().isEmpty() ? "on " : "from " + RaftPicture.names(formerLeaders()) + " to ")
                + RaftPicture.names(winners().keySet());
    }
}
