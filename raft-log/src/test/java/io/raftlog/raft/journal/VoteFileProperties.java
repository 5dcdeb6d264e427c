package io.raftlog.raft.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

class VoteFileProperties {
    private static final Path DIRECTORY = Path.of("/group");
    private static final Path FILE = DIRECTORY.resolve(VoteFile.FILE);

    /**
     * Votes arrive in any order, and one that is not saved must throw. The power is cut or the process is killed at any disk
     * operation, and one copy is damaged whenever the node is down after a completed write.
     */
    @Property(tries = 300, shrinking = ShrinkingMode.OFF)
    void atMostOneVoteIsSentInEachTerm(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var disk = new SimulatedDisk();
        disk.createDirectories(DIRECTORY);
        Map<Long, Vote> sent = new HashMap<>();
        long highestTerm = 0;
        for (int start = 0; start < 10; start++) {
            disk.crashAfter(random.nextInt(30));
            try {
                VoteFile file = VoteFile.open(disk, DIRECTORY);
                assertThat(file.vote().term()).as("term after a restart").isGreaterThanOrEqualTo(highestTerm);
                for (int i = random.nextInt(6); i > 0; i--) {
                    long term = Math.max(1, file.vote().term() + random.nextInt(3) - 1);
                    var vote = new Vote(term, random.nextInt(4) == 0 ? "" : "n" + random.nextInt(3));
                    boolean saved = trySave(file, vote);
                    assertThat(file.vote().equals(vote)).isEqualTo(saved);
                    if (saved && !vote.votedFor().isEmpty()) {
                        assertThat(sent.computeIfAbsent(term, first -> vote))
                                .as("the vote of a term")
                                .isEqualTo(vote);
                    }
                    highestTerm = file.vote().term();
                    assertThat(highestTerm).isGreaterThanOrEqualTo(term);
                }
                disk.crash(random);
                damage(disk, random.nextInt(2 * VoteFile.COPY_BYTES));
            } catch (SimulatedDisk.CrashedException e) {
                disk.crashOrKill(random);
            }
        }
    }

    private static boolean trySave(VoteFile file, Vote vote) throws IOException {
        try {
            file.save(vote);
            return true;
        } catch (IllegalStateException refused) {
            return false;
        }
    }

    @Example
    void aVoteWhoseForceHasFailedIsDurableBeforeTheNextProcessSendsIt() throws IOException {
        for (int failing = 1; failing <= 2; failing++) {
            var disk = new SimulatedDisk();
            disk.createDirectories(DIRECTORY);
            VoteFile halted = VoteFile.open(disk, DIRECTORY);
            var forcesLeft = new AtomicInteger(failing);
            disk.beforeEachStep(step -> {
                if (step.startsWith("force") && forcesLeft.decrementAndGet() == 0) {
                    disk.failNextForce();
                }
            });
            assertThatThrownBy(() -> halted.save(new Vote(3, "n1"))).isInstanceOf(IOException.class);

            Vote sent = VoteFile.open(disk, DIRECTORY).vote();
            disk.crash();
            damage(disk, failing == 1 ? VoteFile.COPY_BYTES : 0);

            assertThat(VoteFile.read(disk, DIRECTORY)).contains(sent);
        }
    }

    @Example
    void aFileWhoseCopiesAreBothDamagedIsNotOpened() throws IOException {
        var disk = new SimulatedDisk();
        disk.createDirectories(DIRECTORY);
        VoteFile.open(disk, DIRECTORY).save(new Vote(3, "n1"));
        damage(disk, 10);
        damage(disk, VoteFile.COPY_BYTES + 10);

        assertThatThrownBy(() -> VoteFile.open(disk, DIRECTORY))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(FILE.toString());
    }

    private static void damage(SimulatedDisk disk, int position) {
        byte[] bytes = disk.contentOf(FILE);
        bytes[position] ^= 1;
        disk.place(FILE, bytes);
    }
}
