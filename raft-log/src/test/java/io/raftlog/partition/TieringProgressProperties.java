package io.raftlog.partition;

import static io.raftlog.partition.TieringProgress.Action.COPY_SEGMENTS;
import static io.raftlog.partition.TieringProgress.Action.DELETE_LOCAL_SEGMENTS;
import static io.raftlog.partition.TieringProgress.Action.DELETE_REMOTE_SEGMENTS;
import static io.raftlog.partition.TieringProgress.Action.FETCH_UPLOADS;
import static io.raftlog.partition.TieringProgress.Action.LIST;
import static io.raftlog.partition.TieringProgress.Action.REPAIR;
import static io.raftlog.partition.TieringProgress.Action.RESTORE_LOG_START;
import static io.raftlog.partition.TieringProgress.Action.RETRY_DOWNLOADS;
import static io.raftlog.partition.TieringProgress.Action.VERIFY;
import static io.raftlog.partition.TieringProgress.Action.WRITE_MANIFEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.TieringProgress.Action;
import io.raftlog.partition.TieringProgress.State;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;

/** Runs a replica's decisions against a model of a bucket that fails and is replaced, also while an action runs. */
class TieringProgressProperties {
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(10);
    private static final Set<Action> WRITES = EnumSet.of(REPAIR, WRITE_MANIFEST, COPY_SEGMENTS);
    private static final Set<Action> READS = EnumSet.of(LIST, RETRY_DOWNLOADS, VERIFY);

    @Property(tries = 300)
    void onlyABucketThatWasFoundRightIsChangedAndEveryFailureIsReported(@ForAll long seed) {
        new Model(seed).wander();
    }

    @Property(tries = 300)
    void allTroubleEndsByItselfWhenTheBucketReturns(@ForAll long seed) {
        Model model = new Model(seed).wander();

        model.settleWith(Set.of());

        assertThat(model.progress.trouble(model.now)).isEmpty();
        assertThat(model.progress.damage()).isEmpty();
        assertThat(model.progress.doubtsBucket()).isFalse();
        assertThat(model.succeeded).contains(DELETE_LOCAL_SEGMENTS);
        assertThat(model.succeeded.contains(COPY_SEGMENTS)).isEqualTo(model.term != 0);
        assertThat(model.succeeded.contains(DELETE_REMOTE_SEGMENTS)).isEqualTo(model.term != 0);
        assertThat(model.succeeded.contains(FETCH_UPLOADS)).isEqualTo(model.term == 0 && model.diskIsShort);
    }

    @Property(tries = 100)
    void anObjectThatCannotBeReadHoldsUpNoUpload(@ForAll long seed) {
        Model model = new Model(seed).wander();
        model.term = ++model.terms;
        model.failedDownload = true;

        model.settleWith(Set.of(REPAIR, RETRY_DOWNLOADS, VERIFY, DELETE_LOCAL_SEGMENTS));

        assertThat(model.succeeded).contains(COPY_SEGMENTS);
        assertThat(model.progress.trouble(model.now))
                .hasValueSatisfying(trouble ->
                        assertThat(trouble.hasLasted(MAX_BACKOFF, model.now)).isTrue());
    }

    @Example
    void aHungUploadIsTroubleButTheRateLimitIsNot() {
        var model = new Model(0);
        model.term = 1;
        model.settleWith(Set.of());
        TieringProgress progress = model.progress;
        assertThat(progress.begin(COPY_SEGMENTS, model.now)).isTrue();

        progress.onThrottled(model.now);
        long admitted = model.now + Duration.ofDays(1).toNanos();
        assertThat(progress.trouble(admitted)).isEmpty();

        progress.onUpload(1, admitted);
        long deadline = admitted + TieringProgress.UPLOAD_TIMEOUT.toNanos();
        assertThat(progress.trouble(deadline - 1)).isEmpty();
        assertThat(progress.trouble(deadline)).isPresent();

        long failed = deadline + MAX_BACKOFF.toNanos();
        progress.onFailure("timeout", failed);
        assertThat(progress.trouble(failed)).contains(new TieringProgress.Trouble(deadline, "timeout"));
    }

    private static final class Model {
        final TieringProgress progress = new TieringProgress(MAX_BACKOFF);
        final Set<Action> succeeded = EnumSet.noneOf(Action.class);
        final Set<Action> failing = EnumSet.noneOf(Action.class);
        final Random random;

        long now;
        long terms;
        long term;
        long sweep;
        boolean startLost;
        boolean hasDamage;
        boolean hasUnverified;
        boolean failedDownload;
        boolean diskIsShort;
        boolean trusted = true;
        State bucket = State.IN_USE;

        /** The result of the last listing that has both begun and ended after the last change. */
        @Nullable
        State known;

        long changes;

        Model(long seed) {
            this.random = new Random(seed);
            this.now = random.nextLong();
        }

        Model wander() {
            for (int turns = random.nextInt(40); turns > 0; turns--) {
                turn(true);
            }
            return this;
        }

        /** Gives the replica the right bucket, in which only these actions fail, and enough time. */
        void settleWith(Set<Action> broken) {
            failing.clear();
            failing.addAll(broken);
            bucket = State.IN_USE;
            trusted = true;
            startLost &= term != 0;
            succeeded.clear();
            sweep++;
            invalidate();
            for (int turns = 0; turns < 6; turns++) {
                turn(false);
                now += 5 * MAX_BACKOFF.toNanos();
            }
        }

        private void turn(boolean disturbed) {
            for (Action action : Action.values()) {
                disturb(disturbed);
                if (progress.begin(action, now)) {
                    requireAllowed(action);
                    long changesBefore = changes;
                    State found = bucket == State.IN_USE && startLost && term != 0 ? State.RESTORING : bucket;
                    disturb(disturbed);
                    finish(action, found, changes == changesBefore);
                }
            }
        }

        private void requireAllowed(Action action) {
            if (action == RESTORE_LOG_START) {
                assertThat(known).as("the bucket that moves the log start").isEqualTo(State.RESTORING);
            } else if (!READS.contains(action)) {
                assertThat(known).as("the bucket of %s", action).isIn(State.IN_USE, State.EMPTY);
                assertThat(startLost).as("%s with a lost start", action).isFalse();
            }
            if (WRITES.contains(action) && known == State.EMPTY) {
                assertThat(trusted)
                        .as("%s into a bucket that another partition finds wrong", action)
                        .isTrue();
            }
        }

        private void finish(Action action, State found, boolean isFresh) {
            if (action == LIST && !failing.contains(LIST)) {
                progress.onListed(found);
                known = isFresh ? found : known;
            }
            if (failing.contains(action) || (action == LIST && found == State.WRONG)) {
                progress.onFailure("refused", now);
                assertThat(progress.trouble(now))
                        .as("the trouble of %s", action)
                        .isPresent();
                assertThat(progress.begin(action, now))
                        .as("%s without a backoff", action)
                        .isFalse();
                return;
            }
            progress.onSuccess(false, now);
            succeeded.add(action);
            hasDamage &= action != REPAIR;
            hasUnverified &= action != VERIFY;
            failedDownload &= action != RETRY_DOWNLOADS;
            if (action == RESTORE_LOG_START && startLost) {
                startLost = false;
                changed();
            }
        }

        private void disturb(boolean disturbed) {
            switch (disturbed ? random.nextInt(120) : -1) {
                case 0, 1 -> {
                    term = term == 0 || random.nextBoolean() ? ++terms : 0;
                    changed();
                }
                case 2 -> {
                    startLost = !startLost;
                    changed();
                }
                case 3, 4 -> {
                    bucket = new State[] {State.EMPTY, State.IN_USE, State.WRONG}[random.nextInt(3)];
                    invalidate();
                }
                case 5 -> hasDamage = true;
                case 6 -> hasUnverified = true;
                case 7 -> failedDownload = true;
                case 8 -> diskIsShort = !diskIsShort;
                case 9, 10 -> trusted = !trusted;
                case 11 -> sweep++;
                case 12, 13 -> failing.add(List.of(Action.values()).get(random.nextInt(Action.values().length)));
                case 14 -> failing.clear();
                default -> now += random.nextInt(1_000_000_000);
            }
            progress.observe(
                    new TieringProgress.Replica(
                            term,
                            startLost,
                            bucket != State.EMPTY,
                            hasDamage,
                            hasUnverified,
                            failedDownload ? Optional.of("archived") : Optional.empty()),
                    new TieringProgress.Node(trusted, diskIsShort, sweep),
                    now);
            if (failedDownload) {
                assertThat(progress.trouble(now))
                        .as("the trouble of a consumer")
                        .isPresent();
            }
            if (known == State.WRONG || (known == null && bucket == State.WRONG)) {
                assertThat(progress.doubtsBucket())
                        .as("the doubt about a wrong bucket")
                        .isTrue();
            }
        }

        private void invalidate() {
            progress.forgetListing();
            changed();
        }

        private void changed() {
            changes++;
            known = null;
            disturb(false);
        }
    }
}
