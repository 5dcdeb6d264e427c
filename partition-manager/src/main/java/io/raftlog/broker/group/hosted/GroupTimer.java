package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.UserShare;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;

/**
 * Wraps the coordinator's timer. It adds rebalance notes to the results of timeouts (session timeout, rebalance
 * timeout, deletion of an empty group), and substitutes the SDK's session timeout for SDK members.
 *
 * <p>This class also estimates the heap usage of timeouts with long keys. The Kafka library schedules a member's
 * timeouts before it writes the member's records. If the request is refused, the timeouts remain, and an estimate based
 * on records would miss them.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupTimer implements CoordinatorTimer<CoordinatorRecord> {
    private static final int MEMBER_ID_CHARS = 36;
    private static final String SESSION_TIMEOUT = "session-timeout-";

    /**
     * A timeout whose key has at most this many characters adds nothing to the heap estimate of the groups, because the
     * estimate for each member already allows for such a timeout.
     */
    private static final int ORDINARY_KEY_CHARS = 256;

    /**
     * The heap bytes per character of a timeout's key: three copies, at up to two bytes each. The copies are the key in
     * the timer, the ids that the key was built from, and the key in this class.
     */
    private static final long BYTES_PER_KEY_CHAR = 6;

    private final CoordinatorTimer<CoordinatorRecord> timer;
    private final RebalanceHistory history;
    private final UnaryOperator<CoordinatorResult<Void, CoordinatorRecord>> admission;
    private final SdkSessions sessions;
    /** The user whose request scheduled each timeout with a long key. */
    private final Map<String, String> longKeys = new HashMap<>();

    private long bytes;
    private String user = UserShare.NO_OWNER;

    /**
     * @param admission checks the result of a timeout against the groups' capacity limits: returns the result to write,
     *     or throws if there is no room for its records
     */
    GroupTimer(
            CoordinatorTimer<CoordinatorRecord> timer,
            RebalanceHistory history,
            UnaryOperator<CoordinatorResult<Void, CoordinatorRecord>> admission,
            SdkSessions sessions) {
        this.timer = timer;
        this.history = history;
        this.admission = admission;
        this.sessions = sessions;
    }

    /** The estimated heap bytes of the pending timeouts whose keys are longer than {@link #ORDINARY_KEY_CHARS}. */
    long bytes() {
        return bytes;
    }

    /** Sets the user for whose {@link UserShare} the next timeouts count. */
    void chargeTo(String user) {
        this.user = user;
    }

    /** Reports each timeout's user and part of {@link #bytes}. */
    void forEach(ObjLongConsumer<String> action) {
        longKeys.forEach((key, charged) -> action.accept(charged, BYTES_PER_KEY_CHAR * key.length()));
    }

    @Override
    public void schedule(
            String key, long delay, TimeUnit unit, boolean retry, TimeoutOperation<CoordinatorRecord> operation) {
        long delayMs = sdkSessionTimeoutMs(key).orElse(unit.toMillis(delay));
        timer.schedule(key, delayMs, TimeUnit.MILLISECONDS, retry, track(key, retry, operation));
    }

    @Override
    public void schedule(
            String key,
            long delay,
            TimeUnit unit,
            boolean retry,
            long retryBackoff,
            TimeoutOperation<CoordinatorRecord> operation) {
        timer.schedule(key, delay, unit, retry, retryBackoff, track(key, retry, operation));
    }

    @Override
    public void scheduleIfAbsent(
            String key, long delay, TimeUnit unit, boolean retry, TimeoutOperation<CoordinatorRecord> operation) {
        timer.scheduleIfAbsent(key, delay, unit, retry, track(key, retry, operation));
    }

    @Override
    public void cancel(String key) {
        release(key);
        timer.cancel(key);
    }

    @Override
    public boolean isScheduled(String key) {
        return timer.isScheduled(key);
    }

    /**
     * Counts a timeout's heap usage until the timeout fires. The returned operation also records any rebalance that the
     * timeout causes, and checks the records against the capacity limits.
     */
    private TimeoutOperation<CoordinatorRecord> track(
            String key, boolean retry, TimeoutOperation<CoordinatorRecord> operation) {
        if (key.length() > ORDINARY_KEY_CHARS && longKeys.putIfAbsent(key, user) == null) {
            bytes += BYTES_PER_KEY_CHAR * key.length();
        }
        return () -> {
            release(key);
            var result = history.note(operation.generateRecords(), triggerOf(key));
            try {
                return admission.apply(result);
            } catch (RequestException | RecordTooLargeException refused) {
                if (retry) {
                    throw refused;
                }
                // Do not rethrow. This timer is not retried, so Kafka's runtime would only log an error. The client
                // gets the refusal with its next heartbeat.
                return new CoordinatorResult<>(List.of());
            }
        };
    }

    private void release(String key) {
        if (longKeys.remove(key) != null) {
            bytes -= BYTES_PER_KEY_CHAR * key.length();
        }
    }

    /**
     * Returns the SDK's session timeout if the key belongs to the session timer of an SDK member. Such a key has the
     * form {@code session-timeout-<group id>-<member id>}.
     */
    private OptionalLong sdkSessionTimeoutMs(String key) {
        int dash = key.length() - MEMBER_ID_CHARS - 1;
        return key.startsWith(SESSION_TIMEOUT) && dash >= SESSION_TIMEOUT.length()
                ? sessions.timeoutMs(
                        new MemberKey(key.substring(SESSION_TIMEOUT.length(), dash), key.substring(dash + 1)))
                : OptionalLong.empty();
    }

    /** Derives the cause of a rebalance from a timer key. The keys of member timers end with the member id. */
    private static Trigger triggerOf(String key) {
        String memberId = key.substring(Math.max(0, key.length() - MEMBER_ID_CHARS));
        if (key.startsWith(SESSION_TIMEOUT)) {
            return new Trigger(RebalanceCause.REBALANCE_CAUSE_MEMBER_EXPIRED, memberId);
        }
        if (key.startsWith("rebalance-timeout-")) {
            return new Trigger(RebalanceCause.REBALANCE_CAUSE_MEMBER_TOO_SLOW_TO_REVOKE, memberId);
        }
        return Trigger.TOPICS;
    }
}
