package io.raftlog.raft.workaround;

import io.raftlog.model.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;

/**
 * Checks a configuration entry that was read from disk. The check is needed because, if Ratis cannot load the members
 * of one group, the whole Raft server fails to start, with an error that names no file.
 */
public final class StoredMembers {
    private StoredMembers() {}

    /** Returns why Ratis could not load the stored members together with the log's entries; empty if it can. */
    public static Optional<String> problemWith(LogEntryProto stored, List<LogEntryProto> inLog) {
        return problemWith(stored)
                .or(() -> inLog.stream()
                        .filter(entry -> entry.getIndex() == stored.getIndex()
                                && entry.hasConfigurationEntry()
                                && !LogProtoUtils.toRaftConfiguration(entry)
                                        .equals(LogProtoUtils.toRaftConfiguration(stored)))
                        .findAny()
                        .map(entry -> "its members differ from those of entry " + entry.getIndex()));
    }

    /**
     * Returns why Ratis would fail to load the members in a configuration entry; empty if they are valid, or if the
     * entry is of another kind.
     */
    public static Optional<String> problemWith(LogEntryProto entry) {
        if (!entry.hasConfigurationEntry()) {
            return Optional.empty();
        }
        try {
            LogProtoUtils.toRaftConfiguration(entry);
            RaftConfigurationProto members = entry.getConfigurationEntry();
            Stream.of(
                            members.getPeersList(),
                            members.getListenersList(),
                            members.getOldPeersList(),
                            members.getOldListenersList())
                    .flatMap(List::stream)
                    .map(RaftPeerProto::getAddress)
                    .filter(address -> !address.isEmpty())
                    .forEach(address -> NodeAddress.parse(address).requireDialableHost());
            return Optional.empty();
        } catch (RuntimeException e) {
            return Optional.of("its members are invalid: " + e.getMessage());
        }
    }
}
