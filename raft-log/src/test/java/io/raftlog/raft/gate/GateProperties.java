package io.raftlog.raft.gate;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.ForwardingDisk;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.MachineContent;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.gate.DurableMarkContent.At;
import io.raftlog.raft.gate.GateVerdict.Open;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Tests that a Raft log admitted by the start gate has every entry up to the durable mark, however its files were
 * damaged.
 */
class GateProperties {
    private static final Disk DISK = new ForwardingDisk();

    private Path group;

    /** A corruption of a file. Position and length are in thousandths of the file's size. */
    record Mutation(Kind kind, int file, int place, int length, int bit) {}

    enum Kind {
        TRUNCATE,
        ZERO,
        FLIP,
        DELETE,
        APPEND
    }

    @BeforeTry
    void makeDirectory() throws IOException {
        group = Files.createTempDirectory("gate");
    }

    @AfterTry
    void deleteDirectory() throws IOException {
        try (Stream<Path> all = Files.walk(group)) {
            all.sorted(Comparator.reverseOrder()).forEach(path -> {
                try {
                    Files.delete(path);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    @Provide
    Arbitrary<List<Integer>> termSizes() {
        return Arbitraries.integers().between(1, 9).list().ofMinSize(1).ofMaxSize(4);
    }

    @Provide
    Arbitrary<List<Mutation>> mutations() {
        return Combinators.combine(
                        Arbitraries.of(Kind.class),
                        Arbitraries.integers().between(0, 3),
                        Arbitraries.integers().between(0, 999),
                        Arbitraries.integers().between(1, 400),
                        Arbitraries.integers().between(0, 7))
                .as(Mutation::new)
                .list()
                .ofMinSize(1)
                .ofMaxSize(3);
    }

    @Property(tries = 600)
    void anAdmittedLogHasEveryEntryUpToItsMark(
            @ForAll("termSizes") List<Integer> sizes,
            @ForAll("mutations") List<Mutation> mutations,
            @ForAll int savedSeed,
            @ForAll int markSeed,
            @ForAll int forcedSeed)
            throws IOException {
        var log = new SyntheticRaftLog(group, 0, sizes);
        log.journaledAfter(Math.floorMod(savedSeed, log.entries.size()));
        At mark = mark(log, markSeed, forcedSeed);

        for (Mutation mutation : mutations) {
            apply(mutation, mutation.file() == 0 ? log.saved() : log.journal(), 0);
        }

        if (examine(mark) instanceof Open open) {
            open.log().write(DISK, group);
            List<LogEntryProto> after = open.log().entries();
            assertThat(after).hasSizeGreaterThanOrEqualTo(required(mark));
            assertThat(log.entries.subList(0, after.size())).isEqualTo(after);
            // A crash may come before the journal is deleted.
            assertThat(examine(mark)).isEqualTo(new Open(open.log(), Optional.empty()));
        }
    }

    @Property(tries = 600)
    void damageBeyondTheMarkNeverKeepsAReplicaFromOpening(
            @ForAll("termSizes") List<Integer> sizes,
            @ForAll("mutations") List<Mutation> mutations,
            @ForAll int markSeed,
            @ForAll int forcedSeed)
            throws IOException {
        var log = new SyntheticRaftLog(group, 0, sizes).journaledAfter(0);
        At mark = mark(log, markSeed, forcedSeed);

        for (Mutation mutation : mutations) {
            if (mutation.kind() != Kind.DELETE) {
                apply(mutation, log.journal(), log.recordEnds.get(required(mark) - 1));
            }
        }

        assertThat(examine(mark)).isInstanceOf(Open.class);
    }

    @Example
    void damageAtAnyByteQuarantinesOrChangesNothing() throws IOException {
        var log = new SyntheticRaftLog(group, 0, List.of(4, 4)).journaledAfter(0);
        log.saveFirst(4);
        int unchanged = 0;
        for (Path file : List.of(log.saved(), log.journal())) {
            byte[] intact = Files.readAllBytes(file);
            for (int at = 0; at < intact.length; at++) {
                byte[] damaged = intact.clone();
                damaged[at] ^= (byte) (1 << at % Byte.SIZE);
                Files.write(file, damaged);

                if (examine(mark(log, 7, 0)) instanceof Open) {
                    assertThat(SyntheticRaftLog.scan(group, EntryPosition.NONE)
                                    .log()
                                    .entries())
                            .isEqualTo(log.entries);
                    unchanged++;
                }
            }
            Files.write(file, intact);
        }

        assertThat(unchanged)
                .as("bytes of records that the saved log supersedes")
                .isEqualTo(log.recordEnds.get(3));
    }

    private static At mark(SyntheticRaftLog log, int committedSeed, int forcedSeed) {
        LogEntryProto entry = log.entries.get(Math.floorMod(committedSeed, log.entries.size()));
        return new At(
                new EntryPosition(entry.getTerm(), entry.getIndex()),
                SyntheticRaftLog.ID,
                Math.floorMod(forcedSeed, log.entries.size() + 1),
                0);
    }

    /** The number of entries that are committed or forced according to the mark. */
    private static int required(At mark) {
        return (int) Math.max(mark.entry().index() + 1, mark.sequence());
    }

    private GateVerdict examine(At mark) throws IOException {
        return GateDecision.decide(
                SyntheticRaftLog.scan(group, EntryPosition.NONE),
                new LogLowerBounds(mark, MachineContent.NOTHING, Optional.empty(), ReplicaHistory.UNKNOWN));
    }

    /** @param from the position before which no byte is changed */
    private static void apply(Mutation mutation, Path file, int from) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        byte[] bytes = Files.readAllBytes(file);
        int free = Math.max(0, bytes.length - from);
        int at = from + free * mutation.place() / 1_000;
        switch (mutation.kind()) {
            case DELETE -> Files.delete(file);
            case TRUNCATE -> Files.write(file, Arrays.copyOf(bytes, Math.min(bytes.length, at)));
            case ZERO -> {
                Arrays.fill(
                        bytes, Math.min(at, bytes.length), Math.min(bytes.length, at + mutation.length()), (byte) 0);
                Files.write(file, bytes);
            }
            case FLIP -> {
                if (at < bytes.length) {
                    bytes[at] ^= (byte) (1 << mutation.bit());
                    Files.write(file, bytes);
                }
            }
            case APPEND -> {
                byte[] longer = Arrays.copyOf(bytes, bytes.length + mutation.length());
                Arrays.fill(longer, bytes.length, longer.length, (byte) mutation.place());
                Files.write(file, longer);
            }
        }
    }
}
