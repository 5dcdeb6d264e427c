package io.raftlog.broker.cluster.feed;

import io.raftlog.broker.storage.Generation;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import io.raftlog.metadata.v1.VoterView;
import io.raftlog.raft.RaftMember;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The voters of the metadata group, as reported by other nodes. An observer keeps their addresses in a file,
 * because it starts without metadata, and the nodes in {@code cluster.nodes} may be gone by then.
 *
 * <p>Thread-safe.
 */
public final class KnownVoters {
    private static final Logger LOG = LoggerFactory.getLogger(KnownVoters.class);

    /** {@code RLVT}: raftlog voters. */
    private static final int MAGIC = 0x524C5654;

    private static final int VERSION = 1;

    private record Learnt(VoterView view, List<RaftMember> voters) {}

    /** What this node's quarantined replica knows. */
    private record Recalled(List<RaftMember> nodes, Set<Integer> voters) {}

    private final ChecksummedFile file;
    private volatile Recalled recalled = new Recalled(List.of(), Set.of());
    private volatile List<RaftMember> saved = List.of();
    private volatile Learnt learnt = new Learnt(VoterView.getDefaultInstance(), List.of());

    /** Reads the file {@code voters} in a data directory. A damaged file is ignored, because it is only a hint. */
    public KnownVoters(Disk disk, Path directory) {
        this.file = new ChecksummedFile(disk, directory.resolve("voters"), MAGIC, VERSION);
        try {
            saved = membersOf(VoterView.parseFrom(file.read().orElse(ByteBuffer.allocate(0))));
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn("cannot read {}; asking the nodes in cluster.nodes for the voters", file.path(), e);
        }
    }

    /** @throws IllegalArgumentException if an address is invalid */
    public static List<RaftMember> membersOf(VoterView view) {
        return view.getVotersList().stream().map(Generation::member).toList();
    }

    /**
     * Records what this node's quarantined replica knows, until a leader's view replaces it.
     *
     * @param voters empty if they are not known; all nodes then count as voters
     */
    public void recall(List<RaftMember> nodes, Set<Integer> voters) {
        recalled = new Recalled(
                nodes, voters.isEmpty() ? nodes.stream().map(RaftMember::nodeId).collect(Collectors.toSet()) : voters);
    }

    /** The voters from {@link #recall}; empty unless this node has quarantined metadata that a recovery can use. */
    public Set<Integer> recalledVoters() {
        return recalled.voters();
    }

    /** Adopts a view, unless it is older than the current one. */
    public synchronized void learn(VoterView view) {
        if (view.getVotersCount() > 0 && view.getIndex() >= learnt.view().getIndex()) {
            learnt = new Learnt(view, membersOf(view));
            if (view.getSettled()) {
                recall(List.of(), Set.of());
            }
        }
    }

    /** The latest view; the default instance if this process has learnt none. */
    public VoterView view() {
        return learnt.view();
    }

    /** The voters of the latest view. */
    public Set<Integer> ids() {
        return learnt.voters().stream().map(RaftMember::nodeId).collect(Collectors.toUnmodifiableSet());
    }

    /** The voters of the latest view, or those in the file until there is a view; and the nodes from {@link #recall}. */
    public List<RaftMember> contacts() {
        List<RaftMember> voters = learnt.voters();
        return Stream.concat((voters.isEmpty() ? saved : voters).stream(), recalled.nodes().stream())
                .distinct()
                .toList();
    }

    /** Writes the voters to the file, durably, if they have changed. */
    public synchronized void save() throws IOException {
        Learnt now = learnt;
        if (!now.voters().isEmpty() && !now.voters().equals(saved)) {
            file.write(VoterView.newBuilder()
                    .addAllVoters(now.view().getVotersList())
                    .build()
                    .toByteString()
                    .asReadOnlyByteBuffer());
            saved = now.voters();
        }
    }
}
