package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.common.FileTree;
import io.raftlog.common.Futures;
import io.raftlog.common.Throwables;
import io.raftlog.fault.hostile.Bytes;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.ListGroupsRequest;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.raft.InapplicableEntryException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Starts a node on a damaged copy of a data directory. Invariant: the node serves its replicas or quarantines them, or
 * it refuses to start and says where the damaged files are. A node that serves also coordinates groups, or has a notice
 * that says why not. It halts only at a committed entry that cannot be applied.
 *
 * <p>A fuzzer message describes an edit, because the ids and times in the files differ in each run. It consists of the
 * kind of file, a byte that selects one such file, an {@link Edit}, an offset of two bytes, and the new bytes.
 * Checksums are repaired unless the byte that selects the {@code Edit} is negative.
 */
final class FilesTarget implements FuzzTarget {
    private static final int EDIT_HEADER_BYTES = 4;
    private static final byte USUAL_OFFSET = 30;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private enum Edit {
        OVERWRITE,
        INSERT,
        TRUNCATE,
        DELETE
    }

    private final NodeConfig config;
    private final Laws laws;
    private final Grammar grammar;
    private final Map<Path, byte[]> original;
    /**
     * The files, grouped by kind. A kind is a path with its ids and numbers masked, such as
     * {@code raft/N/raft.entries}.
     */
    private final NavigableMap<String, List<Path>> kinds = new TreeMap<>();

    FilesTarget(Path directory, Laws laws) throws Exception {
        this.laws = laws;
        this.config = NodeConfig.of(FuzzedNode.settings(directory, 1));
        this.original = SampleDirectory.create(config, laws);
        for (Path file : original.keySet()) {
            String kind =
                    config.dataDirectory().relativize(file).toString().replaceAll("[0-9a-f-]{36}|[0-9-]*[0-9]", "N");
            kinds.computeIfAbsent(kind, any -> new ArrayList<>()).add(file);
        }
        this.grammar =
                new Grammar(kinds.keySet().stream().map(FilesTarget::template).toList());
    }

    @Override
    public Grammar grammar() {
        return grammar;
    }

    /** Each seed damages several files, because each input needs a slow node start. */
    @Override
    public List<byte[]> seeds() {
        List<byte[]> edits = grammar.seeds();
        List<byte[]> seeds = new ArrayList<>();
        for (int from = 0; from < edits.size(); from += 3) {
            seeds.add(Bytes.concat(
                    edits.subList(from, Math.min(edits.size(), from + 3)).toArray(byte[][]::new)));
        }
        return seeds;
    }

    private static Grammar.Template template(String kind) {
        return new Grammar.Template(kind, List.of(), choices -> {
            byte[] header = choices.take(EDIT_HEADER_BYTES);
            // Move the edit past the first bytes, which in most files are only the magic number.
            header[EDIT_HEADER_BYTES - 1] += USUAL_OFFSET;
            ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
            int bytes = choices.pick(List.of(Byte.BYTES, Short.BYTES, Integer.BYTES, Long.BYTES));
            number.putLong(choices.number(1, bytes * Byte.SIZE));
            return Inputs.named(
                    kind, Bytes.concat(header, Arrays.copyOfRange(number.array(), Long.BYTES - bytes, Long.BYTES)));
        });
    }

    @Override
    public boolean expectsErrors() {
        return true;
    }

    @Override
    public void run(byte[] input) throws IOException {
        FileTree.delete(config.dataDirectory());
        for (Map.Entry<Path, byte[]> file : original.entrySet()) {
            Files.createDirectories(file.getKey().getParent());
            Files.write(file.getKey(), file.getValue());
        }
        for (byte[] message : Inputs.messages(input)) {
            edit(Inputs.Named.of(message));
        }
        var inapplicable = new CompletableFuture<Throwable>();
        try (var node = new FuzzedNode(config, (reason, cause) -> {
            // Only the first halt counts, because it ends a real node's process. Here Ratis goes on to close the group,
            // which causes a second halt.
            if (!(cause instanceof InapplicableEntryException) && !inapplicable.isDone()) {
                laws.halt(reason, cause);
            }
            inapplicable.complete(cause);
            throw new Laws.Halted();
        })) {
            awaitOutcome(node, inapplicable);
        } catch (NodeStartException e) {
            assertThat(e.refusal().message() + e.refusal().hint())
                    .as(() -> "caused by " + Throwables.rootCause(e))
                    .containsAnyOf(config.dataDirectory().toString(), "raft/quarantined");
        }
    }

    private void edit(Inputs.Named message) throws IOException {
        byte[] body = message.bytes();
        ByteBuffer header = ByteBuffer.wrap(Arrays.copyOf(body, EDIT_HEADER_BYTES));
        byte[] patch = Arrays.copyOfRange(body, Math.min(body.length, EDIT_HEADER_BYTES), body.length);
        List<Path> files = message.in(kinds);
        Path file = files.get(Math.floorMod(header.get(), files.size()));
        byte option = header.get();
        if (!Files.exists(file)) {
            return;
        }
        byte[] before = Files.readAllBytes(file);
        int at = header.getChar() % (withoutPadding(before) + 1);
        byte[] head = Arrays.copyOf(before, at);
        Edit edit = Edit.values()[Math.floorMod(option, Edit.values().length)];
        if (edit == Edit.DELETE) {
            Files.delete(file);
            return;
        }
        int resume = edit == Edit.TRUNCATE ? before.length : edit == Edit.INSERT ? at : at + patch.length;
        byte[] after =
                Bytes.concat(head, patch, Arrays.copyOfRange(before, Math.min(resume, before.length), before.length));
        if (option >= 0) {
            Checksums.ofFile(String.valueOf(file.getFileName()), before, after);
        }
        Files.write(file, after);
    }

    /** Returns the length of a preallocated file's content. */
    private static int withoutPadding(byte[] file) {
        int end = file.length;
        while (end > 0 && file[end - 1] == file[file.length - 1]) {
            end--;
        }
        return end;
    }

    private static void awaitOutcome(FuzzedNode node, CompletableFuture<Throwable> halted) throws NodeStartException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(FuzzedNode.TIMEOUT_MS);
        while (!halted.isDone()) {
            Throwable refused =
                    node.node().ready().handle((ready, failure) -> failure).getNow(null);
            if (refused != null && Futures.cause(refused) instanceof NodeStartException e) {
                throw e;
            }
            GetNodeStatusResponse status = statusOf(node);
            if (status.getReady()
                    && status.getReplicasList().stream().allMatch(ReplicaStatus::getWritable)
                    && (hasNotice(status, ErrorCode.COORDINATOR_FAILED) || listsGroups(node))) {
                status.getReplicasList().forEach(replica -> fetch(node, replica));
                return;
            }
            // Quarantined metadata that a recovery can use is reported as a lost majority.
            if (hasNotice(status, ErrorCode.REPLICA_QUARANTINED) || hasNotice(status, ErrorCode.MAJORITY_LOST)) {
                return;
            }
            assertThat(deadline - System.nanoTime())
                    .as(() -> "the node neither serves nor says why: " + status)
                    .isPositive();
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static boolean hasNotice(GetNodeStatusResponse status, ErrorCode code) {
        return status.getNoticesList().stream().anyMatch(notice -> notice.getCode() == code.id());
    }

    private static boolean listsGroups(FuzzedNode node) {
        return !GroupsGrpc.newBlockingStub(node.channel())
                .withDeadlineAfter(FuzzedNode.TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .listGroups(ListGroupsRequest.getDefaultInstance())
                .hasError();
    }

    /**
     * Returns an empty status if the port is closed. A node that refuses to start closes its port before it reports the
     * refusal.
     */
    private static GetNodeStatusResponse statusOf(FuzzedNode node) {
        try {
            return node.cluster().getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                throw e;
            }
            return GetNodeStatusResponse.getDefaultInstance();
        }
    }

    /**
     * Fetches from a replica, to exercise the indexes and sealed segments. The node does not check these at startup.
     */
    private static void fetch(FuzzedNode node, ReplicaStatus replica) {
        for (long offset : List.of(replica.getLogStartOffset(), replica.getHighWatermark() / 2)) {
            var partition = FetchPartition.newBuilder()
                    .setPartition(replica.getPartition())
                    .setOffset(offset)
                    .setMaxBytes(1_000);
            BrokerGrpc.newBlockingStub(node.channel())
                    .withDeadlineAfter(FuzzedNode.TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .fetch(FetchRequest.newBuilder()
                            .setMaxBytes(1_000)
                            .addPartitions(partition)
                            .build());
        }
    }
}
