package io.raftlog.verify;

import io.raftlog.fault.BadSectors;
import io.raftlog.fault.BrokenConnections;
import io.raftlog.fault.BrokenLink;
import io.raftlog.fault.ClockJump;
import io.raftlog.fault.DamagedFile;
import io.raftlog.fault.DamagedFile.Damage;
import io.raftlog.fault.FailedFsync;
import io.raftlog.fault.Fault;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.FlappingLink;
import io.raftlog.fault.FullDisk;
import io.raftlog.fault.GoneNode;
import io.raftlog.fault.HalfClosedConnections;
import io.raftlog.fault.HostileCallers;
import io.raftlog.fault.IsolatedRack;
import io.raftlog.fault.Kill;
import io.raftlog.fault.MovingReplica;
import io.raftlog.fault.NetworkPartition;
import io.raftlog.fault.NetworkPartition.Blocked;
import io.raftlog.fault.OldDirectory;
import io.raftlog.fault.Pause;
import io.raftlog.fault.PowerCut;
import io.raftlog.fault.PulledCable;
import io.raftlog.fault.Restart;
import io.raftlog.fault.RollingRestart;
import io.raftlog.fault.SilentDns;
import io.raftlog.fault.SlowDisk;
import io.raftlog.fault.SlowLink;
import io.raftlog.fault.Starvation;
import io.raftlog.fault.WipedNode;
import io.raftlog.tools.proxy.LinkState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Creates a {@link Fault} of a given kind for a node. All other parameters are derived from a seed. */
final class FaultFactory {
    private static final int MAX_DELAY_MS = 300;
    private static final int MAX_FLAP_MS = 1_200;
    private static final int MIN_CPU_PERCENT = 10;
    private static final int MAX_CPU_PERCENT = 25;
    private static final int MAX_CPU_PERIOD_MS = 1_000;
    private static final int MAX_FSYNC_DELAY_MS = 300;
    private static final Duration STALLED_FSYNC_DELAY = Duration.ofSeconds(5);
    /** The largest clock jump: one year, which exceeds the default retention time. */
    private static final int MAX_JUMP_SECONDS = 365 * 24 * 60 * 60;
    /** The free space of a nearly full disk. With this much left, a node refuses records but keeps running. */
    private static final long LOW_SPACE_BYTES = 24 << 20;

    private FaultFactory() {}

    /** @param nodes all nodes of the cluster, for the faults that affect more than one */
    static Fault of(FaultKind kind, long seed, int node, Collection<Integer> nodes, IntFunction<String> rackOf) {
        var random = new Random(seed);
        return switch (kind) {
            case KILL -> new Kill(node);
            case PAUSE -> new Pause(node);
            case STARVE ->
                new Starvation(
                        node, random.nextInt(MIN_CPU_PERCENT, MAX_CPU_PERCENT + 1), millis(random, MAX_CPU_PERIOD_MS));
            case RESTART -> new Restart(node);
            case ROLLING -> new RollingRestart(beginningWith(node, nodes));
            case CUT -> new NetworkPartition(node, Blocked.BOTH, cutState(random));
            case ONE_WAY ->
                new NetworkPartition(node, random.nextBoolean() ? Blocked.OUTBOUND : Blocked.INBOUND, cutState(random));
            case LINK ->
                new BrokenLink(node, beginningWith(node, nodes).get(random.nextInt(1, nodes.size())), cutState(random));
            case DNS -> new SilentDns(node);
            case SLOW -> new SlowLink(node, millis(random, MAX_DELAY_MS), millis(random, MAX_DELAY_MS));
            case FLAP ->
                new FlappingLink(node, cutState(random), millis(random, MAX_FLAP_MS), millis(random, MAX_FLAP_MS));
            case ISOLATE_RACK -> {
                String rack = rackOf.apply(node);
                yield new IsolatedRack(
                        rack,
                        nodes.stream()
                                .filter(other -> rackOf.apply(other).equals(rack))
                                .collect(Collectors.toSet()),
                        cutState(random));
            }
            case UNPLUG -> new PulledCable(node);
            case RESET -> new BrokenConnections(node);
            case HALF_CLOSE -> new HalfClosedConnections(node);
            case HOSTILE -> new HostileCallers(node, seed);
            case BIT_ROT ->
                new DamagedFile(
                        node, random.nextBoolean() ? Damage.FLIPPED_TAILS : Damage.FLIPPED_BIT, random.nextLong());
            case TRUNCATE -> new DamagedFile(node, Damage.TRUNCATION, random.nextLong());
            case WIPE -> new WipedNode(node);
            case ROLLBACK -> new OldDirectory(node, random.nextBoolean());
            case BAD_SECTOR -> new BadSectors(node);
            case FSYNC -> new FailedFsync(node);
            case SLOW_DISK ->
                new SlowDisk(node, random.nextBoolean() ? STALLED_FSYNC_DELAY : millis(random, MAX_FSYNC_DELAY_MS));
            case DISK_FULL -> new FullDisk(node, random.nextBoolean() ? 0 : LOW_SPACE_BYTES);
            case POWER -> new PowerCut(node);
            case CLOCK -> new ClockJump(node, jump(random));
            case NODE_GONE, VOTER_GONE -> new GoneNode(kind, node, random.nextBoolean());
            case MOVE -> new MovingReplica(node, random.nextBoolean(), random.nextLong());
        };
    }

    private static List<Integer> beginningWith(int node, Collection<Integer> nodes) {
        List<Integer> order = new ArrayList<>(nodes);
        Collections.sort(order);
        Collections.rotate(order, -order.indexOf(node));
        return order;
    }

    private static LinkState cutState(Random random) {
        return random.nextBoolean() ? LinkState.HELD : LinkState.DROPPED;
    }

    /** Returns a random clock jump, forward or backward. Its size is log-uniform, from one second to a year. */
    private static Duration jump(Random random) {
        double seconds = Math.pow(MAX_JUMP_SECONDS, random.nextDouble());
        return Duration.ofMillis((long) (seconds * 1_000)).multipliedBy(random.nextBoolean() ? 1 : -1);
    }

    private static Duration millis(Random random, int max) {
        return Duration.ofMillis(max / 10 + random.nextInt(max));
    }
}
