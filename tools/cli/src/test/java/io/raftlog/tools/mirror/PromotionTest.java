package io.raftlog.tools.mirror;

import static io.raftlog.tools.admin.cluster.ScriptedNode.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.MirrorReport;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tools.admin.output.CommandFailure;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test begins with two mirrored topics, whose copies lack the latest records and a group's latest offset. */
class PromotionTest {
    private static final TopicPartition AUDIT = new TopicPartition("audit", 0);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition NO_ORDERS = new TopicPartition("orders", 1);
    private static final List<String> TOPICS = List.of("audit", "orders");
    private static final String GROUP = "billing";
    private static final long COMMITTED = 5;

    /** What may happen on the source during a promotion. */
    enum Change {
        WRITE(source -> source.log(ORDERS).write(1)),
        OPEN_TRANSACTION(source -> source.log(NO_ORDERS).beginTransaction()),
        NEW_PARTITION(source -> {
            source.addPartition("audit");
            source.log(new TopicPartition("audit", 1)).write(1);
        }),
        LOST_RECORDS(source -> source.log(ORDERS).truncate(0)),
        LOST_LEADER(source -> source.unavailable.add(NO_ORDERS)),
        DELETED_TOPIC(source -> source.delete("audit")),
        RECREATED_TOPIC(source -> {
            long end = source.log(AUDIT).end();
            source.create("audit", 1);
            source.log(AUDIT).write((int) end);
        });

        @SuppressWarnings("ImmutableEnumChecker") // The lambdas capture nothing.
        final Consumer<MirrorSimulation.FakeSource> action;

        Change(Consumer<MirrorSimulation.FakeSource> action) {
            this.action = action;
        }
    }

    enum Fault {
        /** No further step happens. */
        KILL,
        /** One call fails, and has no effect. */
        UNREACHABLE,
        /** One request to the target takes effect, and fails. */
        LOST_RESPONSE
    }

    private MirrorSimulation run;

    @BeforeEach
    void mirrorAndFallBehind() throws Exception {
        run = new MirrorSimulation();
        run.source.create("audit", 1);
        run.source.create("orders", 2);
        run.source.log(AUDIT).write(2);
        run.source.log(ORDERS).write(3);
        run.source.commit(GROUP, ORDERS, 1);
        run.newMirror(Mirror.Options.DEFAULT).catchUp(new Refusals());
        run.source.log(AUDIT).write(2);
        run.source.log(ORDERS).write(3);
        run.source.log(ORDERS).writeGap(1);
        run.source.commit(GROUP, ORDERS, COMMITTED);
        run.steps.clear();
    }

    @Test
    void aQuietSourceIsPromotedWithAllItsRecordsAndOffsets() throws Exception {
        assertThat(promote(false))
                .containsExactly(Map.entry(AUDIT, 4L), Map.entry(ORDERS, 7L), Map.entry(NO_ORDERS, 0L));

        assertThat(run.target.promoted()).isEqualTo(TOPICS);
        assertPromotedTopicsAreComplete();
        run.follow(run.newMirror(Mirror.Options.DEFAULT), Duration.ofSeconds(5));
        assertThat(run.warnings).isEmpty();
        assertThat(run.target.promoted()).as("after a mirror has run").isEqualTo(TOPICS);
    }

    @Test
    void otherTopicsStayMirrorsAndMayBeBusy() throws Exception {
        run.source.log(AUDIT).beginTransaction();
        beforeEach("sleep", () -> run.source.log(AUDIT).write(1));

        assertThat(promote(Set.of("orders"), false, 0)).containsOnlyKeys(ORDERS, NO_ORDERS);

        assertThat(run.target.promoted()).containsExactly("orders");
        assertPromotedTopicsAreComplete();
    }

    @Test
    void aProducerThatWritesEveryTenSecondsIsNoticed() {
        Duration writeAt = run.elapsed().plusSeconds(10);
        run.beforeStep = step -> {
            if (run.elapsed().compareTo(writeAt) >= 0 && run.source.log(ORDERS).end() == 7) {
                run.source.log(ORDERS).write(1);
            }
        };

        assertRefused(false, "the source's end offsets still move: orders/0", "stop the producers");
        assertThat(run.target.committed(GROUP, ORDERS)).contains(1L);
    }

    @Test
    void aWriteDuringTheCopyIsNoticed() {
        beforeEach("append", () -> run.source.log(NO_ORDERS).write(1));
        run.source.stalled.add(NO_ORDERS);

        assertRefused(false, "the source's end offsets still move: orders/1");
    }

    @ParameterizedTest
    @EnumSource
    void aChangeOfTheSourceAtAnyStepUntilTheCopyIsCompleteRefusesThePromotion(Change change) throws Exception {
        List<String> steps = stepsOfAPromotion();
        int copied = steps.indexOf("commit");
        assertThat(copied).as("the commit of the group's offset").isGreaterThan(steps.lastIndexOf("append"));

        for (int step = steps.indexOf("source.ranges") + 1; step <= copied; step++) {
            mirrorAndFallBehind();
            before(step, () -> change.action.accept(run.source));

            assertThat(catchThrowable(() -> promote(false)))
                    .as("the refusal of a change before step %s of %s", step, steps)
                    .isInstanceOf(CommandFailure.class);
            assertThat(run.target.promoted()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWriteAtAnyStepIsCopiedOrRefusesThePromotionOrIsReportedByAMirror(boolean fenced) throws Exception {
        List<String> steps = stepsOfAPromotion();
        for (int step = 0; step < steps.size(); step++) {
            mirrorAndFallBehind();
            before(step, () -> run.source.log(ORDERS).write(1));

            Throwable refusal = catchThrowable(() -> assertThat(promote(fenced))
                    .containsEntry(ORDERS, run.target.log(ORDERS).end()));

            if (step > steps.lastIndexOf("source.ranges")) {
                assertThat(refusal).isNull();
                run.follow(run.newMirror(Mirror.Options.DEFAULT), Duration.ofSeconds(5));
                assertThat(run.warnings)
                        .singleElement()
                        .asString()
                        .startsWith("orders/0 is promoted, but the source has records from offset 7 on");
            } else if (fenced || step <= steps.indexOf("source.ranges")) {
                assertThat(refusal).isNull();
                assertThat(run.target.promoted()).isEqualTo(TOPICS);
                assertPromotedTopicsAreComplete();
            } else {
                assertThat(refusal).hasMessageContaining("still move");
                assertThat(run.target.promoted()).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void afterAFaultAtAnyStepEachPromotedTopicIsCompleteAndTheNextRunPromotesTheRest(Fault fault) throws Exception {
        int steps = stepsOfAPromotion().size();
        for (int step = 0; step < steps; step++) {
            mirrorAndFallBehind();
            inject(fault, step);

            Throwable failure = catchThrowable(() -> promote(false));

            run.beforeStep = name -> {};
            run.afterRequest = name -> {};
            assertPromotedTopicsAreComplete();
            if (!run.target.promoted().equals(TOPICS)) {
                assertThat(failure).as("the failure at step %s", step).isNotNull();
                promote(false);
            }
            assertThat(run.target.promoted()).isEqualTo(TOPICS);
            assertPromotedTopicsAreComplete();
        }
    }

    private void inject(Fault fault, int step) {
        Refusal unreachable = Refusal.of(ErrorCode.UNREACHABLE, "no node responds");
        run.beforeStep = name -> {
            if (fault == Fault.KILL && run.steps.size() > step) {
                throw new IllegalStateException("the process is killed");
            } else if (fault == Fault.UNREACHABLE && run.steps.size() == step + 1 && !name.equals("sleep")) {
                throw name.startsWith("source.")
                        ? CommandFailure.of(ErrorCode.UNREACHABLE, "the source does not respond")
                        : new RefusedException(unreachable);
            }
        };
        run.afterRequest = name -> {
            if (fault == Fault.LOST_RESPONSE && run.steps.size() == step + 1) {
                throw new OutcomeUnknownException(Refusal.of(ErrorCode.TIMED_OUT, "the response is lost"));
            }
        };
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOpenTransactionRefusesThePromotion(boolean fenced) {
        run.source.log(ORDERS).beginTransaction();

        assertRefused(fenced, "a transaction is open on the source: orders/0", "abort it there");
    }

    @Test
    void aFencedSourceMayEndItsTransactionsDuringTwoQuietPeriods() throws Exception {
        run.source.log(ORDERS).beginTransaction();
        beforeEach("sleep", () -> {
            if (Collections.frequency(run.steps, "sleep") == 2) {
                run.source.log(ORDERS).commitTransaction();
            }
        });

        assertThat(promote(true)).containsEntry(ORDERS, 9L);
        assertPromotedTopicsAreComplete();
    }

    @Test
    void aFencedSourceThatStaysBusyIsRefusedAfterThreeQuietPeriods() {
        beforeEach("sleep", () -> run.source.log(ORDERS).write(1));

        assertRefused(true, "still move: orders/0");
        assertThat(Collections.frequency(run.steps, "sleep")).isEqualTo(3);
    }

    @Test
    void aPartitionWithoutALeaderRefusesThePromotion() {
        run.source.unavailable.add(NO_ORDERS);

        assertRefused(false, "the source has no leader for orders/1");
    }

    @Test
    void aPartitionWhoseEndWasUnknownAtFirstHasNotBeenQuiet() {
        run.source.unavailable.add(ORDERS);
        beforeEach("sleep", run.source.unavailable::clear);

        assertRefused(false, "still move: orders/0");
    }

    @ParameterizedTest
    @EnumSource(names = {"DELETED_TOPIC", "RECREATED_TOPIC"})
    void aTopicWhoseOriginalIsGoneRefusesThePromotionOfAll(Change change) {
        change.action.accept(run.source);

        assertRefused(false, "these parts are not copied", "topic audit: the source no longer gives it", "--force");
    }

    @Test
    void recordsThatWereDeletedBeforeTheirCopyRefuseThePromotion() {
        run.source.log(ORDERS).deleteBefore(4);

        assertRefused(false, "orders/0 stopped at offset 3: the source has deleted the offsets 3 to 3");
    }

    @Test
    void anInvalidBatchRefusesThePromotion() {
        run.source.log(AUDIT).writeInvalid();

        assertRefused(false, "audit/0 stopped at offset 4", "is invalid");
    }

    @Test
    void aCopyWithOtherRecordsAtTheSameOffsetsRefusesThePromotion() {
        run.source.log(AUDIT).truncate(0);
        run.source.log(AUDIT).write(2);

        assertRefused(false, "audit/0 stopped at offset 0: the source and the target have different records");
    }

    @Test
    void aCopyThatIsAheadOfItsSourceRefusesThePromotion() throws Exception {
        run.newMirror(Mirror.Options.DEFAULT).catchUp(new Refusals());
        run.source.log(AUDIT).truncate(2);

        assertRefused(false, "audit/0 stopped at offset 2: the source ends there, and the target at offset 4");
    }

    @Test
    void aStalledCopyRefusesThePromotionAndCommitsNoOffset() {
        run.source.stalled.add(AUDIT);

        assertRefused(false, "the copy has stalled", "audit/0 ends at offset 4 on the source, and at 2 on the target");
        assertThat(run.target.committed(GROUP, ORDERS)).contains(1L);
    }

    @Test
    void aCopyThatAdvancesMayTakeAnyTime() throws Exception {
        for (int i = 0; i < 10; i++) {
            run.source.log(ORDERS).write(1, 1_000);
        }

        promote(Set.copyOf(TOPICS), false, 100);

        assertThat(run.elapsed()).as("the virtual time at 100 bytes per second").isGreaterThan(Duration.ofSeconds(90));
        assertThat(run.target.promoted()).isEqualTo(TOPICS);
        assertPromotedTopicsAreComplete();
    }

    @Test
    void aGroupWhoseOffsetIsRefusedRefusesThePromotion() {
        run.target.denied.add(GROUP);

        assertRefused(false, "these parts are not copied", "group \"billing\"");
    }

    @Test
    void aGroupThatCommitsDuringTheQuietPeriodHasThatOffset() throws Exception {
        beforeEach("sleep", () -> run.source.commit(GROUP, AUDIT, 3));

        promote(false);

        assertThat(run.target.committed(GROUP, AUDIT)).contains(3L);
    }

    @Test
    void aTopicThatTheTargetRefusesToChangeIsNamedAndTheOthersArePromoted() {
        run.target.denied.add("audit");

        assertThat(linesOf(catchThrowable(() -> promote(false))))
                .contains("these topics are not promoted, but the others are", "topic audit");
        assertThat(run.target.promoted()).containsExactly("orders");
    }

    @Test
    void aPromotionEndsWhenEachReadyNodeKnowsOfIt() throws Exception {
        run.target.nodes = () -> List.of(
                node(1).metadataVersion(41),
                node(2).metadataVersion(Collections.frequency(run.steps, "describeCluster") < 5 ? 40 : 41),
                node(3).metadataVersion(7).starting(),
                node(4).silent(true));

        promote(false);

        assertThat(run.steps.subList(run.steps.lastIndexOf("alterTopic"), run.steps.size()))
                .filteredOn("describeCluster"::equals)
                .hasSize(5);
        assertThat(run.warnings).isEmpty();
    }

    @Test
    void aNodeThatDoesNotLearnOfThePromotionIsNamed() throws Exception {
        run.target.nodes = () -> List.of(node(1).metadataVersion(41), node(2).metadataVersion(40));

        promote(false);

        assertThat(run.target.promoted()).isEqualTo(TOPICS);
        assertThat(run.warnings).singleElement().asString().contains("may still refuse producers: 2");
    }

    @Test
    void aForcedPromotionLeavesTheCopyAsItIs() throws Exception {
        Promotion.unmark(run.target.admin(), List.of(), run, run.warnings::add);
        assertThat(run.steps).isEmpty();

        Promotion.unmark(run.target.admin(), List.of("orders"), run, run.warnings::add);

        assertThat(run.target.promoted()).containsExactly("orders");
        assertThat(run.target.log(ORDERS).end()).isEqualTo(3);
    }

    @Test
    void anInterruptEndsTheQuietPeriod() {
        run.interruptAfter(Duration.ofSeconds(1));

        assertThatThrownBy(() -> promote(true)).isInstanceOf(InterruptedException.class);
        assertThat(run.target.promoted()).isEmpty();
    }

    /** Promotes the topics that are still mirrors, as the command does. */
    private Map<TopicPartition, Long> promote(boolean fenced) throws Exception {
        Set<String> mirrored = new TreeSet<>(TOPICS);
        run.target.promoted().forEach(mirrored::remove);
        return promote(mirrored, fenced, 0);
    }

    private Map<TopicPartition, Long> promote(Set<String> topics, boolean fenced, long bytesPerSecond)
            throws Exception {
        var options = new Mirror.Options(
                TopicSelection.of(topics),
                Map.of(),
                0,
                Map.of(),
                Mirror.Existing.REFUSE,
                bytesPerSecond,
                false,
                false,
                /* keepSettings= */ true);
        return Promotion.promote(run.newMirror(options), run.target.admin(), topics, fenced);
    }

    private List<String> stepsOfAPromotion() throws Exception {
        promote(false);
        return List.copyOf(run.steps);
    }

    private void before(int step, Runnable action) {
        run.beforeStep = name -> {
            if (run.steps.size() == step + 1) {
                action.run();
            }
        };
    }

    private void beforeEach(String step, Runnable action) {
        run.beforeStep = name -> {
            if (name.equals(step)) {
                action.run();
            }
        };
    }

    private void assertRefused(boolean fenced, String... parts) {
        assertThat(linesOf(catchThrowable(() -> promote(fenced)))).contains(parts);
        assertThat(run.target.promoted()).isEmpty();
    }

    private static String linesOf(Throwable refusal) {
        assertThat(refusal).as("the refusal of the promotion").isInstanceOf(CommandFailure.class);
        return refusal.getMessage() + "\n" + String.join("\n", ((CommandFailure) refusal).advice());
    }

    private void assertPromotedTopicsAreComplete() {
        for (TopicPartition name : List.of(AUDIT, ORDERS, NO_ORDERS)) {
            if (run.target.promoted().contains(name.topic())) {
                SourceLog original = run.source.log(name);
                assertThat(run.target.log(name).records()).isEqualTo(original.records());
                assertThat(run.target.log(name).end()).isEqualTo(original.end());
                assertThat(run.target.committed(MirrorReport.GROUP, name))
                        .as("the last report")
                        .contains(original.end());
                assertThat(run.target.committed(GROUP, ORDERS)).contains(COMMITTED);
            }
        }
    }
}
