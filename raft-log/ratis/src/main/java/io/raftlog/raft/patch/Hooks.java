package io.raftlog.raft.patch;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.cache.Cache;

/** The methods that Ratis' changed classes call. {@link RatisChanges} says where, and why. */
public final class Hooks {
    private Hooks() {}

    /** Replaces {@link Thread#start}. */
    public static void runNow(Runnable thread) {
        thread.run();
    }

    /** Replaces {@link Cache#get(Object, Callable)}. */
    public static Object uncached(Cache<?, ?> cache, Object key, Callable<?> loader) throws Exception {
        return loader.call();
    }

    /** Replaces {@link RaftServer.Division#getCommitInfos}. */
    public static Collection<CommitInfoProto> noCommitInfos(RaftServer.Division replica) {
        return List.of();
    }
}
