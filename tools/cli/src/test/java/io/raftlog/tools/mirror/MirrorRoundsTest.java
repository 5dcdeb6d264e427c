package io.raftlog.tools.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Admin;
import io.raftlog.model.MirrorLag;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source has a group that has read {@code input} and written {@code output}. */
class MirrorRoundsTest {
    private static final TopicPartition INPUT = new TopicPartition("input", 0);
    private static final TopicPartition OUTPUT = new TopicPartition("output", 0);
    private static final Duration SOME_ROUNDS = Duration.ofSeconds(10);

    private final MirrorSimulation run = new MirrorSimulation();
    private final Mirror mirror = run.newMirror(Mirror.Options.DEFAULT);

    @BeforeEach
    void write() {
        run.source.create("input", 1);
        run.source.create("output", 1);
        run.source.log(INPUT).write(10);
        run.source.log(OUTPUT).write(10);
        run.source.commit("billing", INPUT, 7);
    }

    @Test
    void aGroupIsNeverAheadOfItsOutputAndFollowsAReset() throws Exception {
        run.source.stalled.add(OUTPUT);
        run.follow(mirror, Duration.ofMinutes(1));
        // Only the output may hold the offsets back.
        assertThat(run.target.log(INPUT).end()).isEqualTo(run.source.log(INPUT).end());
        assertThat(run.target.committed("billing", INPUT))
                .as("offsets before the records")
                .isEmpty();

        run.source.stalled.clear();
        run.follow(mirror, SOME_ROUNDS);
        assertThat(run.target.committed("billing", INPUT)).contains(7L);

        run.source.commit("billing", INPUT, 3);
        run.follow(mirror, SOME_ROUNDS);
        assertThat(run.target.committed("billing", INPUT)).contains(3L);
    }

    @Test
    void aPartitionWithoutALeaderHoldsBackNoOtherOffsets() throws Exception {
        run.source.create("scratch", 1);
        run.follow(mirror, SOME_ROUNDS);
        run.source.unavailable.add(new TopicPartition("scratch", 0));

        run.source.commit("billing", INPUT, 10);
        run.follow(mirror, SOME_ROUNDS);

        assertThat(run.target.committed("billing", INPUT)).contains(10L);
    }

    @Test
    void offsetsThatAreHeldBackAreReportedAsLag() throws Exception {
        run.follow(mirror, SOME_ROUNDS);
        run.target.denied.add("billing");

        run.source.commit("billing", INPUT, 10);
        run.follow(mirror, Duration.ofMinutes(1));

        assertThat(status()).allSatisfy(lag -> {
            assertThat(lag.lagMs()).isGreaterThan(50_000);
            assertThat(lag.problems()).singleElement().asString().contains("the offsets of groups are");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"source.groups", "access"})
    void aMirrorThatKeepsFailingFailsItsStatus(String failing) throws Exception {
        run.access = Optional.of(refusals -> run.beforeStep.accept("access"));
        run.follow(mirror, SOME_ROUNDS);
        assertThat(status()).isNotEmpty().noneMatch(MirrorLag::fails);

        run.beforeStep = step -> {
            if (step.equals(failing)) {
                throw CommandFailure.of(ErrorCode.NOT_AUTHORIZED, "the source denies a request");
            }
        };
        run.follow(mirror, MirrorLag.REPORT_TIMEOUT.plus(SOME_ROUNDS));
        assertThat(status()).allMatch(MirrorLag::fails);

        run.beforeStep = step -> {};
        run.follow(mirror, SOME_ROUNDS);
        assertThat(status()).noneMatch(MirrorLag::fails);
    }

    @Test
    void aRoundThatFailsAfterItsTopicsStillCopiesRevocations() throws Exception {
        run.access = Optional.of(refusals -> run.steps.add("access"));
        run.beforeStep = step -> {
            if (step.equals("listGroups")) {
                throw CommandFailure.of(ErrorCode.TIMED_OUT, "the groups are unavailable");
            }
        };

        run.follow(mirror, SOME_ROUNDS);

        assertThat(run.warnings).contains("the groups are unavailable; retrying");
        assertThat(run.steps).contains("access");
    }

    private List<MirrorLag> status() throws Exception {
        Admin target = run.target.admin();
        return MirrorStatus.of(target, target.copies().topics().get(), run).get();
    }

    @Test
    void patternsSelectAndExcludeTopics() {
        var selection = new TopicSelection(Set.of("orders.*", "log-?", "plain", "*canary", "absent*"), Set.of("__*"));

        assertThat(Stream.of("orders.eu", "orders", "ordersXeu", "log-1", "log-10", "plain", "__amazon_msk_canary")
                        .filter(selection::includes))
                .containsExactly("orders.eu", "log-1", "plain");
        assertThat(selection.unmatched(Set.of("orders.eu", "log-1", "a-canary")))
                .containsExactly("absent*", "plain");
        assertThat(TopicSelection.ALL.includes(MirrorStore.TOPIC)).isFalse();
    }

    @Test
    void aSourceThatDoesNotRespondIsReportedOnceAndAskedEveryTwoSeconds() throws Exception {
        run.beforeStep = step -> {
            if (step.equals("source.groups")) {
                throw CommandFailure.of(ErrorCode.UNREACHABLE, "the source does not respond");
            }
        };

        run.follow(mirror, SOME_ROUNDS);

        assertThat(run.warnings).containsExactly("the source does not respond; retrying");
        assertThat(Collections.frequency(run.steps, "source.groups")).isEqualTo(5);
        run.beforeStep = step -> {};
        run.follow(mirror, SOME_ROUNDS);
        assertThat(run.target.log(OUTPUT).records())
                .isEqualTo(run.source.log(OUTPUT).records());
    }

    @Test
    void aComparisonGivesUpOnACopyThatDoesNotAdvance() throws Exception {
        run.source.stalled.add(OUTPUT);
        run.follow(mirror, SOME_ROUNDS);
        Comparison.Readers none = (partition, offset) -> {
            throw new AssertionError("no offset is on both sides");
        };

        Comparison.Result result = new Comparison(run.target.client(), run.source, none, Duration.ofSeconds(30), run)
                .run(TopicSelection.of(Set.of("output")), Map.of(), new Refusals());

        assertThat(result.differences())
                .containsExactly("output/0 ends at offset 10 on the source, and at 0 on the target");
    }
}
