package io.raftlog.raft.patch;

import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.cache.Cache;
import org.apache.ratis.util.Daemon;
import org.jspecify.annotations.Nullable;

/** The methods that Ratis' changed classes call. {@link RatisChanges} says where, and why. */
public final class Hooks {
    private static final UUID ZERO_UUID = new UUID(0, 0);

    private Hooks() {}

    /** Replaces {@link Thread#start}. */
    public static void runNow(Runnable thread) {
        thread.run();
    }

    /** Replaces {@link Daemon.Builder#build} for an election. */
    public static Daemon scheduledElection(Daemon.Builder thread) {
        return new Daemon(thread) {
            @Override
            public void start() {
                Scheduler.CURRENT.get().startElection(this);
            }
        };
    }

    /** Replaces {@link java.util.concurrent.Executors#newFixedThreadPool(int, ThreadFactory)} for an election. */
    public static ExecutorService scheduledVoteRequests(int threads, ThreadFactory factory) {
        return new DelegatingService(Scheduler.CURRENT.get()::requestVote);
    }

    /** Replaces {@link ExecutorCompletionService#poll(long, TimeUnit)}. The election polls again until its time is over. */
    public static @Nullable Future<?> pollVote(ExecutorCompletionService<?> votes, long timeout, TimeUnit unit) {
        Future<?> vote = votes.poll();
        if (vote == null) {
            Scheduler.CURRENT.get().awaitVote(unit.toNanos(timeout));
        }
        return vote;
    }

    /** Replaces {@link Thread#start} for a leader's events. */
    public static void startLeader(Thread events) {
        Scheduler.CURRENT.get().startLeader();
    }

    /** Replaces {@link BlockingQueue#put} for a leader's events. */
    public static void submitLeaderEvent(BlockingQueue<?> queue, Object event) {
        Scheduler.CURRENT.get().submit(event);
    }

    /** Replaces {@link Cache#get(Object, Callable)}. */
    public static Object uncached(Cache<?, ?> cache, Object key, Callable<?> loader) throws Exception {
        return loader.call();
    }

    /** Replaces {@link ConcurrentMap#computeIfAbsent} for ids. Ratis creates the empty id only from its own constant, so that one stays cached. */
    public static Object uninterned(
            ConcurrentMap<Object, Object> ids, Object uuid, Function<Object, Object> constructor) {
        return uuid.equals(ZERO_UUID) ? ids.computeIfAbsent(uuid, constructor) : constructor.apply(uuid);
    }

    /** Replaces {@link RaftServer.Division#getCommitInfos}. */
    public static Collection<CommitInfoProto> noCommitInfos(RaftServer.Division replica) {
        return List.of();
    }
}
