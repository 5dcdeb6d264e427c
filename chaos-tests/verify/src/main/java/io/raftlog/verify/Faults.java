package io.raftlog.verify;

import io.raftlog.fault.BrokenConnections;
import io.raftlog.fault.ClockJump;
import io.raftlog.fault.DamagedFile;
import io.raftlog.fault.DamagedFile.Damage;
import io.raftlog.fault.FailedForce;
import io.raftlog.fault.Fault;
import io.raftlog.fault.FaultKind;
import io.raftlog.fault.FlappingLink;
import io.raftlog.fault.FullDisk;
import io.raftlog.fault.HalfClosedConnections;
import io.raftlog.fault.Kill;
import io.raftlog.fault.MovingReplica;
import io.raftlog.fault.NetworkPartition;
import io.raftlog.fault.OneWayNetworkPartition;
import io.raftlog.fault.OneWayNetworkPartition.Way;
import io.raftlog.fault.Pause;
import io.raftlog.fault.PowerCut;
import io.raftlog.fault.PulledCable;
import io.raftlog.fault.Restart;
import io.raftlog.fault.RollingRestart;
import io.raftlog.fault.SlowDisk;
import io.raftlog.fault.SlowLink;
import io.raftlog.fault.WipedNode;
import io.raftlog.tools.proxy.Passage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Creates the fault for a planned kind and a node. The seed decides everything else. */
final class Faults {
    private static final int MOST_DELAY_MS = 300;
    private static final int MOST_FLAP_MS = 1_200;
    private static final int MOST_FORCE_MS = 300;
    /** A year, which is longer than topics keep their records. */
    private static final int MOST_JUMP_S = 365 * 24 * 60 * 60;
    /** Below the limit at which a node refuses records, but enough to continue. */
    private static final long LITTLE_BYTES = 24 << 20;

    private Faults() {}

    /** @param nodes all nodes, for a fault that affects one after the other */
    static Fault of(FaultKind kind, long seed, int node, Collection<Integer> nodes) {
        var chance = new Random(seed);
        return switch (kind) {
            case KILL -> new Kill(node);
            case PAUSE -> new Pause(node);
            case RESTART -> new Restart(node);
            case ROLLING -> new RollingRestart(beginningWith(node, nodes));
            case CUT -> new NetworkPartition(node, passage(chance));
            case ONE_WAY ->
                new OneWayNetworkPartition(node, chance.nextBoolean() ? Way.MUTE : Way.DEAF, passage(chance));
            case SLOW -> new SlowLink(node, millis(chance, MOST_DELAY_MS), millis(chance, MOST_DELAY_MS));
            case FLAP ->
                new FlappingLink(node, passage(chance), millis(chance, MOST_FLAP_MS), millis(chance, MOST_FLAP_MS));
            case UNPLUG -> new PulledCable(node);
            case RESET -> new BrokenConnections(node);
            case HALF_CLOSE -> new HalfClosedConnections(node);
            case BIT_ROT -> new DamagedFile(node, Damage.FLIPPED_BIT, chance.nextLong());
            case TRUNCATE -> new DamagedFile(node, Damage.LOST_END, chance.nextLong());
            case WIPE -> new WipedNode(node);
            case FSYNC -> new FailedForce(node);
            case SLOW_DISK -> new SlowDisk(node, millis(chance, MOST_FORCE_MS));
            case DISK_FULL -> new FullDisk(node, chance.nextBoolean() ? 0 : LITTLE_BYTES);
            case POWER -> new PowerCut(node);
            case CLOCK -> new ClockJump(node, jump(chance));
            case MOVE -> new MovingReplica(node, chance.nextBoolean(), chance.nextLong());
        };
    }

    private static List<Integer> beginningWith(int node, Collection<Integer> nodes) {
        List<Integer> order = new ArrayList<>(nodes);
        Collections.sort(order);
        Collections.rotate(order, -order.indexOf(node));
        return order;
    }

    private static Passage passage(Random chance) {
        return chance.nextBoolean() ? Passage.HELD : Passage.SWALLOWED;
    }

    /** Forward or backward, by seconds, hours or months, with about equal probability. */
    private static Duration jump(Random chance) {
        double seconds = Math.pow(MOST_JUMP_S, chance.nextDouble());
        return Duration.ofMillis((long) (seconds * 1_000)).multipliedBy(chance.nextBoolean() ? 1 : -1);
    }

    private static Duration millis(Random chance, int most) {
        return Duration.ofMillis(most / 10 + chance.nextInt(most));
    }
}
