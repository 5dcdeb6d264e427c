package io.raftlog.raft.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class PurgePlanProperties {
    @Property
    void anEntryIsKeptIfItIsTheLastOrAfterTheCheckpointOrNeededWithinTheAllowance(
            @ForAll @IntRange(max = 20) int start,
            @ForAll @Size(min = 1, max = 30) List<@IntRange(min = 1, max = 100) Integer> sizes,
            @ForAll @IntRange(min = -1, max = 60) int checkpoint,
            @ForAll @IntRange(min = -1, max = 60) int neededFrom,
            @ForAll @IntRange(max = 1_000) int lagBytes) {
        long end = (long) start + sizes.size();
        LongPredicate kept = index -> index == end - 1
                || index > checkpoint
                || (index >= neededFrom
                        && sizes.stream()
                                        .skip(index - start)
                                        .mapToInt(Integer::intValue)
                                        .sum()
                                <= lagBytes);

        assertThat(PurgePlan.keepFrom(
                        start, end, index -> sizes.get((int) index - start), checkpoint, neededFrom, lagBytes))
                .isEqualTo(LongStream.range(start, end).filter(kept).min().orElseThrow());
    }

    @Property
    void noCommandLiesBetweenTheLastCommandAndTheIndex(
            @ForAll @IntRange(max = 10) int start,
            @ForAll @IntRange(min = -1, max = 20) int index,
            @ForAll @Size(max = 5) Set<@IntRange(max = 20) Integer> commands) {
        assertThat(PurgePlan.lastCommand(start, index, candidate -> commands.contains((int) candidate)))
                .isEqualTo((long) commands.stream()
                        .filter(command -> command >= start && command <= index)
                        .max(Integer::compare)
                        .orElse(index));
    }

    @Example
    void aDeadMemberKeepsNoMoreOfTheRaftLogThanTheAllowance() {
        assertThat(PurgePlan.keepFrom(0, 30, index -> 10, 100, -1, 300)).isZero();
        assertThat(PurgePlan.keepFrom(0, 30, index -> 10, 100, -1, 299)).isEqualTo(1);
        assertThat(PurgePlan.keepFrom(0, 30, index -> 10, 15, -1, 0)).isEqualTo(16);
    }
}
