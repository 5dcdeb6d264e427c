package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.GateVerdict.Open;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.raft.workaround.Vote;
import io.raftlog.raft.workaround.VoteBackup;
import io.raftlog.raft.workaround.VoteBackupContent;
import io.raftlog.raft.workaround.VoteFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/**
 * Tests that a replica sends at most one vote per term, and that its term never decreases, even if its vote file is
 * damaged and Ratis votes twice.
 */
class VoteBackupProperties {
    private static final Disk DISK = new ForwardingDisk();

    private Path group = Path.of("");

    /** An event in a replica's voting history. The event raises the term by {@code terms}. */
    record Event(Kind kind, int terms, String member) {}

    enum Kind {
        /** The replica learns of a term and writes it to disk. */
        NEW_TERM,
        /** The replica votes and writes the vote to disk; a crash prevents the vote from being sent. */
        VOTE_UNSENT,
        VOTE,
        /** The replica votes, but learns of the next term before the vote is sent. */
        VOTE_LATE,
        /** The replica votes even if it has already voted in the term, as Ratis may. */
        VOTE_AGAIN,
        /** The replica forgets its vote in the term, as Ratis may. */
        UNVOTE,
        /** The replica appends an entry of the term's leader. */
        ADD_ENTRY,
        /** The replica's vote file is damaged, and the replica restarts. */
        LOSE_VOTE,
        /** Half of the backup is damaged; the replica keeps running. */
        DAMAGE_BACKUP,
        RESTART
    }

    @BeforeTry
    void makeDirectory() throws IOException {
        group = Files.createTempDirectory("votes");
        SavedLog.empty().write(DISK, group);
    }

    @AfterTry
    void deleteDirectory() throws IOException {
        try (Stream<Path> all = Files.walk(group)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    @Provide
    Arbitrary<List<Event>> histories() {
        return Combinators.combine(
                        Arbitraries.of(Kind.class),
                        Arbitraries.integers().between(0, 2),
                        Arbitraries.of("n1", "n2", "n3"))
                .as(Event::new)
                .list()
                .ofMinSize(1)
                .ofMaxSize(25);
    }

    @Property(tries = 300)
    void atMostOneVoteIsSentInEachTerm(@ForAll("histories") List<Event> history) throws IOException {
        Path file = VoteFiles.vote(group.resolve("current"));
        VoteBackup copy = VoteBackup.open(DISK, group);
        Vote current = Vote.NONE;
        Vote sent = Vote.NONE;
        long termOfTwoVotes = -1;
        EntryPosition last = EntryPosition.NONE;
        write(file, current);

        for (Event event : history) {
            if (event.kind() == Kind.VOTE_AGAIN || event.kind() == Kind.UNVOTE) {
                termOfTwoVotes = current.term() + (event.kind() == Kind.UNVOTE ? 0 : event.terms());
            }
            switch (event.kind()) {
                case NEW_TERM -> current = advanceTerm(current, event.terms());
                case VOTE_UNSENT -> current = vote(current, event);
                case VOTE, VOTE_LATE, VOTE_AGAIN -> {
                    Vote given = event.kind() == Kind.VOTE_AGAIN
                            ? new Vote(current.term() + event.terms(), event.member())
                            : vote(current, event);
                    current = event.kind() == Kind.VOTE_LATE ? advanceTerm(given, 1) : given;
                    write(file, current);
                    if (copy.confirms(given.term(), given.votedFor())) {
                        assertThat(sent.isForgottenBy(given))
                                .as("%s after %s", given, sent)
                                .isFalse();
                        sent = given;
                    } else {
                        assertThat(event.kind() == Kind.VOTE && given.term() != termOfTwoVotes)
                                .as("%s is refused", given)
                                .isFalse();
                    }
                }
                case UNVOTE -> current = new Vote(current.term(), "");
                case ADD_ENTRY -> {
                    current = advanceTerm(current, event.terms());
                    last = new EntryPosition(current.term(), last.index() + 1);
                }
                case LOSE_VOTE -> {
                    byte[] bytes = Files.readAllBytes(file);
                    Files.write(file, Arrays.copyOf(bytes, bytes.length * event.terms() / 3));
                }
                case DAMAGE_BACKUP -> zero(group.resolve(VoteBackup.FILE), event.terms() % 2);
                case RESTART -> {}
            }
            if (event.kind() == Kind.LOSE_VOTE || event.kind() == Kind.RESTART) {
                Optional<Vote> opened = start(last);
                if (opened.isEmpty()) {
                    return;
                }
                current = opened.get();
                copy = VoteBackup.open(DISK, group);
                assertThat(sent.isForgottenBy(current))
                        .as("%s by %s", sent, current)
                        .isFalse();
            }
            write(file, current);

            assertThat(current.term()).isGreaterThanOrEqualTo(sent.term());
            assertThat(current.term()).isGreaterThanOrEqualTo(last.term());
        }
    }

    private static void zero(Path copy, int slot) throws IOException {
        byte[] bytes = Files.readAllBytes(copy);
        Arrays.fill(bytes, slot * VoteBackup.SLOT_BYTES, (slot + 1) * VoteBackup.SLOT_BYTES, (byte) 0);
        Files.write(copy, bytes);
    }

    private static Vote advanceTerm(Vote current, int terms) {
        return terms == 0 ? current : new Vote(current.term() + terms, "");
    }

    private static Vote vote(Vote current, Event event) {
        Vote reached = advanceTerm(current, event.terms());
        return reached.votedFor().isEmpty() ? new Vote(reached.term(), event.member()) : reached;
    }

    private static void write(Path file, Vote vote) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, vote.raftMeta().toByteArray());
    }

    /**
     * Simulates a restart through the start gate, with all entries in a checkpoint. Returns the vote afterwards, or
     * empty if the replica is quarantined.
     */
    private Optional<Vote> start(EntryPosition last) throws IOException {
        GateVerdict verdict = GateDecision.decide(
                SyntheticRaftLog.scan(group, last),
                new LogLowerBounds(
                        new DurableMarkContent.At(last),
                        new MachineContent(last, false),
                        Optional.empty(),
                        VoteBackup.read(DISK, group),
                        ReplicaHistory.UNKNOWN));
        if (verdict instanceof GateVerdict.Quarantine) {
            boolean whole = VoteBackup.read(DISK, group) instanceof VoteBackupContent.Of of
                    && of.doubt().isEmpty();
            assertThat(whole).as("quarantined although the backup is intact").isFalse();
            return Optional.empty();
        }
        if (verdict instanceof Open cut) {
            for (RepairStep step : cut.steps()) {
                step.apply(DISK);
            }
        }
        return Optional.of(VoteFiles.read(group.resolve("current")).vote());
    }
}
