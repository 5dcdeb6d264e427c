package io.raftlog.raft.machine;

import io.raftlog.log.disk.LocalDisk;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.checkpoint.Checkpointer;
import io.raftlog.raft.gate.Marks;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.journal.ReplicaLog;
import io.raftlog.raft.journal.SavedLog;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/**
 * Drives a log-backed state machine as Ratis would, against a stubbed group, so that a test controls the order of the
 * calls.
 */
final class DrivenMachine {
    static final long TERM = 3;

    private final RaftServer server = stub(RaftServer.class, (proxy, method, args) -> switch (method.getName()) {
        case "getId" -> RaftPeerId.valueOf("n1");
        case "getDivision" -> division();
        default -> throw new UnsupportedOperationException(method.getName());
    });

    private final RaftGroupId groupId = RaftGroupId.valueOf(UUID.randomUUID());
    final RatisLogBackedStateMachine ratis;

    /** The next entry to send to each follower; null if this replica does not lead. */
    volatile long @Nullable [] followersNext;

    /** @param checkpointer the checkpointer, whose periodic checks the test runs itself */
    DrivenMachine(Path directory, LogBackedStateMachine machine, Checkpointer checkpointer, AtomicLong unreplicated)
            throws IOException {
        RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(directory.resolve(groupId.getUuid().toString()).toFile())
                .setOption(StartupOption.FORMAT)
                .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                .build();
        storage.initialize();
        FailStop none = (reason, cause) -> {
            throw new AssertionError(reason, cause);
        };
        Path root = storage.getStorageDir().getRoot().toPath();
        SavedLog.empty().write(new LocalDisk(), root);
        var threads = new Journal.Threads(Runnable::run, Runnable::run, Runnable::run);
        var journal = new Journal(new LocalDisk(), root.resolve("journal"), 1 << 20, threads, none);
        ratis = new RatisLogBackedStateMachine(
                machine,
                new LocalDisk(),
                Marks.open(root),
                (data, _) -> ReplicaLog.open(new LocalDisk(), root, journal, data),
                none,
                () -> false,
                checkpointer,
                () -> 1,
                new RatisLogBackedStateMachine.Shared(Runnable::run, unreplicated));
        ratis.initialize(server, groupId, storage);
    }

    /** Makes this replica the leader, with the given next index for each follower. */
    void lead(long... next) {
        followersNext = next;
    }

    void write(long index, ByteString data) {
        LogEntryProto entry = entry(index, data);
        ratis.write(entry, transaction(entry));
    }

    /** Reads the data of the entry at this index. Like Ratis, passes the entry without its data. */
    CompletableFuture<ByteString> read(long index) {
        LogEntryProto entry = entry(index, null);
        return ratis.read(entry, transaction(entry));
    }

    void apply(long index) {
        ratis.applyTransaction(transaction(entry(index, null)));
    }

    private TransactionContext transaction(LogEntryProto entry) {
        return TransactionContext.newBuilder()
                .setServerRole(RaftPeerRole.FOLLOWER)
                .setStateMachine(ratis)
                .setLogEntry(entry)
                .build();
    }

    private static LogEntryProto entry(long index, @Nullable ByteString data) {
        var ours = StateMachineLogEntryProto.newBuilder();
        if (data != null) {
            ours.setStateMachineEntry(StateMachineEntryProto.newBuilder().setStateMachineData(data));
        }
        return LogEntryProto.newBuilder()
                .setTerm(TERM)
                .setIndex(index)
                .setStateMachineLogEntry(ours)
                .build();
    }

    private RaftServer.Division division() {
        return stub(RaftServer.Division.class, (proxy, method, args) -> switch (method.getName()) {
            case "getInfo" -> info();
            case "getRaftLog" -> log();
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private DivisionInfo info() {
        return stub(DivisionInfo.class, (proxy, method, args) -> switch (method.getName()) {
            case "isLeader" -> followersNext != null;
            case "getFollowerNextIndices" -> {
                long[] next = followersNext;
                yield next == null ? null : Arrays.copyOf(next, next.length);
            }
            case "getLifeCycleState" -> LifeCycle.State.RUNNING;
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private RaftLog log() {
        return stub(RaftLog.class, (proxy, method, args) -> switch (method.getName()) {
            case "getStartIndex" -> RaftLog.INVALID_LOG_INDEX;
            case "get" -> null;
            default -> throw new UnsupportedOperationException(method.getName());
        });
    }

    private static <T> T stub(Class<T> type, InvocationHandler methods) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, methods));
    }
}
