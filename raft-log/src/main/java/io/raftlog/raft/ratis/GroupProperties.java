package io.raftlog.raft.ratis;

import io.raftlog.raft.workaround.ListenerTimers;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;

/**
 * Ratis properties with a per-group override, which Ratis itself does not support. The election timeout of a listener (a
 * non-voting replica) is set to weeks; see {@link ListenerTimers}.
 *
 * <p>Thread-safe.
 */
public final class GroupProperties extends RaftProperties {
    /**
     * The election timeout of a Ratis listener (a non-voting member). It is close to the longest sleep that Ratis
     * supports.
     */
    private static final TimeDuration LISTENER_TIMEOUT = TimeDuration.valueOf(20, TimeUnit.DAYS);

    private static final Set<String> FIRST_TIMEOUTS = Set.of(
            RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MIN_KEY,
            RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY);

    /**
     * Overrides the election timeout of listeners (non-voting members). This works because an election timer rereads
     * its timeout before each sleep. Only the first-election timeout is overridden, because a listener's timer reads no
     * other.
     */
    @Override
    public TimeDuration getTimeDuration(String name, TimeDuration defaultValue, TimeUnit defaultUnit) {
        return FIRST_TIMEOUTS.contains(name) && ListenerTimers.isListenerTimer()
                ? LISTENER_TIMEOUT
                : super.getTimeDuration(name, defaultValue, defaultUnit);
    }
}
