package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.CrashStates;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Opens a partition log from every disk state that a power cut can leave. The log must open without manual repair, with
 * everything that was flushed and nothing that was never appended, and open again with the same content.
 */
class CrashConsistencyProperties {
    private static final Path DIRECTORY = Path.of("/data/partitions/p");
    /** Two batches fit into a segment. */
    private static final LogSettings SETTINGS = new LogSettings(250, 60);

    private static final List<Character> ACTIONS = List.of('a', 'f', 't', 'd', 'r', 'k');

    private static final int STATES = 4_000;

    @Slow("opens a log from thousands of crash states")
    @Example
    void everyCrashStateOfEveryShortSequence() throws IOException {
        // Require a minimum number of states, so that a change to the log cannot silently make this test trivial.
        assertThat(exploreUpTo(4)).isGreaterThan(5_000);
    }

    @LongRunning("opens a log from more than 50,000 crash states")
    @Example
    void everyCrashStateOfEverySequenceOfFiveActions() throws IOException {
        assertThat(exploreUpTo(5)).isGreaterThan(50_000);
    }

    /** Returns the number of crash states that were checked. */
    private static int exploreUpTo(int maxLength) throws IOException {
        int states = 0;
        for (String sequence : sequences(maxLength)) {
            states += explore(sequence);
        }
        return states;
    }

    /** Returns all action sequences of up to {@code maxLength} actions. */
    private static List<String> sequences(int maxLength) {
        List<String> all = new ArrayList<>(List.of(""));
        for (int from = 0, length = 1; length <= maxLength; length++) {
            int to = all.size();
            for (; from < to; from++) {
                for (char action : ACTIONS) {
                    all.add(all.get(from) + action);
                }
            }
        }
        return all;
    }

    /**
     * Checks a crash at every step of the sequence's last action. Crashes in earlier actions are covered by shorter
     * sequences.
     */
    private static int explore(String sequence) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        LogLedger ledger = new LogLedger(DIRECTORY, SETTINGS, disk, new Random(sequence.hashCode()));
        Set<Integer> seen = new HashSet<>();
        int[] explored = {0};
        int before = Math.max(0, sequence.length() - 1);
        for (int i = 0; i < before; i++) {
            ledger.run(sequence.charAt(i));
        }
        disk.beforeEachStep(operation -> explored[0] += check(disk, ledger, seen, sequence + " before " + operation));
        if (!sequence.isEmpty()) {
            ledger.run(sequence.charAt(before));
        }
        disk.beforeEachStep(operation -> {});
        return explored[0] + check(disk, ledger, seen, sequence + " at its end");
    }

    private static int check(SimulatedDisk disk, LogLedger ledger, Set<Integer> seen, String where) throws IOException {
        int checked = 0;
        // The random crashes below also tear the checksums of indexes.
        CrashStates states = CrashStates.withWholeFiles(disk, ".checksum");
        for (SimulatedDisk state : states.atMost(STATES, new Random(where.hashCode()))) {
            if (seen.add(31 * ledger.version() + hashOf(state))) {
                ledger.check(state, where);
                checked++;
            }
        }
        return checked;
    }

    private static int hashOf(SimulatedDisk disk) {
        return disk.files().entrySet().stream()
                .map(file -> file.getKey() + " " + Arrays.hashCode(file.getValue()))
                .collect(Collectors.joining("\n"))
                .hashCode();
    }

    @Property(tries = 30)
    void aLogSurvivesRandomCrashesAndCrashesDuringRecovery(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        SimulatedDisk disk = new SimulatedDisk();
        LogLedger ledger = new LogLedger(DIRECTORY, SETTINGS, disk, random);
        int[] checked = {0};
        disk.beforeEachStep(operation -> {
            if (random.nextInt(8) == 0) {
                SimulatedDisk state = CrashStates.of(disk).any(random);
                ledger.check(crashDuringRecovery(state, random), "seed " + seed + " before " + operation);
                checked[0]++;
            }
        });
        int actions = 50 + random.nextInt(50);
        for (int i = 0; i < actions; i++) {
            // Half of the actions are appends, so that the log does not stay empty.
            ledger.run(random.nextBoolean() ? 'a' : ACTIONS.get(random.nextInt(ACTIONS.size())));
        }

        assertThat(checked[0]).isPositive();
    }

    /** Opens the log with a power cut at a random step, unless the recovery completes before it. */
    private static SimulatedDisk crashDuringRecovery(SimulatedDisk disk, Random random) throws IOException {
        int last = random.nextInt(12);
        int[] steps = {0};
        disk.beforeEachStep(operation -> {
            if (steps[0]++ == last) {
                throw new PowerCutException();
            }
        });
        try (PartitionLog log = PartitionLog.open(DIRECTORY, SETTINGS, disk)) {
            assertThat(log.endOffset()).isNotNegative();
        } catch (PowerCutException e) {
            // Expected: the disk simulated a power failure.
            disk.beforeEachStep(operation -> {});
            return CrashStates.of(disk).any(random);
        }
        disk.beforeEachStep(operation -> {});
        return disk;
    }

    private static final class PowerCutException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    @Property(tries = 100)
    void everyFlushFailsOnceAForceHasFailed(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        SimulatedDisk disk = new SimulatedDisk();
        LogLedger ledger = new LogLedger(DIRECTORY, SETTINGS, disk, random);
        int failing = random.nextInt(25);
        boolean failed = false;
        for (int i = 0; i < 60; i++) {
            if (i == failing) {
                disk.failNextForce();
            }
            char action = i % 2 == 0 ? 'a' : ACTIONS.get(random.nextInt(3));
            if (failed) {
                assertThatThrownBy(() -> ledger.run('f'))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("failed before");
            } else {
                failed = !ledger.ran(action);
            }
        }

        for (int i = 0; i < 20; i++) {
            ledger.check(CrashStates.of(disk).any(random), "seed " + seed);
        }
        ledger.check(CrashStates.of(disk).worst(), "seed " + seed + ", the worst");
        assertThat(failed).isTrue();
    }
}
