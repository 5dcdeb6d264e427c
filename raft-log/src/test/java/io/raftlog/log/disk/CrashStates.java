package io.raftlog.log.disk;

import io.raftlog.log.disk.SimulatedDisk.Change;
import io.raftlog.log.disk.SimulatedDisk.Content;
import io.raftlog.log.disk.SimulatedDisk.Resize;
import io.raftlog.log.disk.SimulatedDisk.Write;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Enumerates the states in which a power failure could leave a disk. Each state has all durable changes and any subset
 * of the others, applied in order. A write may also be torn.
 *
 * <p>Three kinds of torn writes are modelled: only the first half; only the second half, after zeros; only the length,
 * with zeros as bytes.
 *
 * <p>Immutable. An instance is valid only until the disk changes.
 */
public final class CrashStates {
    private static final int ABSENT = 0;
    private static final int WHOLE = 1;
    private static final int FIRST_HALF = 2;
    private static final int SECOND_HALF = 3;
    private static final int LENGTH_ONLY = 4;
    private static final int WRITE_OUTCOMES = 5;

    private final Set<Path> directories;
    private final Map<Path, Content> durableNames;
    private final Map<Content, byte[]> durableBytes = new HashMap<>();
    private final List<Change> pending;

    private CrashStates(SimulatedDisk disk) {
        directories = disk.directories();
        durableNames = new TreeMap<>(disk.durableNames());
        pending = new ArrayList<>(disk.pending());
        durableNames.values().forEach(file -> durableBytes.put(file, file.durable));
        for (Change change : pending) {
            if (change instanceof SimulatedDisk.Link link) {
                durableBytes.put(link.file(), link.file().durable);
            } else if (change instanceof SimulatedDisk.Rename rename) {
                durableBytes.put(rename.file(), rename.file().durable);
            }
        }
    }

    public static CrashStates of(SimulatedDisk disk) {
        return new CrashStates(disk);
    }

    /**
     * Like {@link #of}, but files whose names contain a text are never torn, and never left under a temporary name. Each unforced
     * file would otherwise multiply the number of states.
     */
    public static CrashStates withWholeFiles(SimulatedDisk disk, String text) {
        var states = new CrashStates(disk);
        Map<Content, Path> names = new HashMap<>();
        states.durableNames.forEach((name, file) -> names.put(file, name));
        for (Change change : states.pending) {
            if (change instanceof SimulatedDisk.Link link) {
                names.put(link.file(), link.name());
            }
        }
        names.forEach((file, name) -> {
            if (name.toString().contains(text)) {
                states.durableBytes.put(file, file.current);
                states.pending.removeIf(change ->
                        SimulatedDisk.isOf(file, change) || change.equals(new SimulatedDisk.Link(name, file)));
            }
        });
        // Writes to a file that has no name any more change no state.
        states.pending.removeIf(
                change -> change instanceof Write write && !states.durableBytes.containsKey(write.file()));
        return states;
    }

    /** Returns the number of crash states, including duplicates. */
    long count() {
        long count = 1;
        for (Change change : pending) {
            count = Math.min(Long.MAX_VALUE / WRITE_OUTCOMES, count) * outcomes(change);
        }
        return count;
    }

    /** The state in which everything that is not durable is lost. */
    public SimulatedDisk worst() {
        return state(new int[pending.size()]);
    }

    /** The state in which nothing is lost, as when only the process is killed. */
    SimulatedDisk best() {
        int[] choice = new int[pending.size()];
        Arrays.fill(choice, WHOLE);
        return state(choice);
    }

    public SimulatedDisk any(RandomGenerator random) {
        return state(pending.stream()
                .mapToInt(change -> random.nextInt(outcomes(change)))
                .toArray());
    }

    /**
     * Returns all states or, if there are more than {@code limit}, the best, the worst and a random sample of the
     * others.
     */
    public List<SimulatedDisk> atMost(int limit, RandomGenerator random) {
        List<SimulatedDisk> states = new ArrayList<>();
        if (count() > limit) {
            states.add(worst());
            states.add(best());
            while (states.size() < limit) {
                states.add(any(random));
            }
            return states;
        }
        int[] choice = new int[pending.size()];
        do {
            states.add(state(choice));
        } while (next(choice));
        return states;
    }

    /**
     * Advances {@code choice} to the next combination of outcomes, like an odometer; false after the last combination.
     */
    private boolean next(int[] choice) {
        for (int digit = 0; digit < choice.length; digit++) {
            choice[digit]++;
            if (choice[digit] < outcomes(pending.get(digit))) {
                return true;
            }
            choice[digit] = 0;
        }
        return false;
    }

    private static int outcomes(Change change) {
        return change instanceof Write ? WRITE_OUTCOMES : 2;
    }

    private static byte[] afterWrite(byte[] before, Write write, int outcome) {
        int length = write.bytes().length;
        int half = length / 2;
        return switch (outcome) {
            case WHOLE -> SimulatedDisk.written(before, write.position(), write.bytes(), 0, length, length);
            case FIRST_HALF -> SimulatedDisk.written(before, write.position(), write.bytes(), 0, half, half);
            case SECOND_HALF -> SimulatedDisk.written(before, write.position(), write.bytes(), half, length, length);
            case LENGTH_ONLY -> SimulatedDisk.written(before, write.position(), write.bytes(), 0, 0, length);
            default -> throw new AssertionError(outcome);
        };
    }

    private SimulatedDisk state(int[] choice) {
        Map<Path, Content> names = new TreeMap<>(durableNames);
        Map<Content, byte[]> bytes = new HashMap<>(durableBytes);
        for (int i = 0; i < choice.length; i++) {
            Change change = pending.get(i);
            if (choice[i] == ABSENT) {
                continue;
            }
            if (change instanceof Write write) {
                int outcome = choice[i];
                bytes.computeIfPresent(write.file(), (file, before) -> afterWrite(before, write, outcome));
            } else if (change instanceof Resize resize) {
                bytes.computeIfPresent(
                        resize.file(),
                        (file, before) ->
                                before.length > resize.size() ? Arrays.copyOf(before, resize.size()) : before);
            } else {
                SimulatedDisk.applyName(change, names);
            }
        }
        Map<Path, byte[]> files = new TreeMap<>();
        names.forEach((name, file) -> files.put(name, bytes.getOrDefault(file, file.durable)));
        return new SimulatedDisk(directories, files);
    }
}
