package io.raftlog.raft.workaround;

import io.raftlog.model.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Checks a configuration entry that was read from disk. The check is needed because, if Ratis cannot load the members
 * of one group, the whole Raft server fails to start, with an error that names no file.
 */
public final class StoredMembers {
    private StoredMembers() {}

    /**
     * Describes a conflict between the stored members and the log's configuration entry at the same index; empty if
     * there is none. Ratis cannot load a group with such a conflict.
     *
     * @param stored a valid configuration entry, serialized
     */
    public static Optional<String> conflict(ByteString stored, List<LogEntryProto> inLog) {
        try {
            RaftConfiguration members = LogProtoUtils.toRaftConfiguration(LogEntryProto.parseFrom(stored));
            return inLog.stream()
                    .filter(entry -> entry.getIndex() == members.getLogEntryIndex()
                            && entry.hasConfigurationEntry()
                            && !LogProtoUtils.toRaftConfiguration(entry).equals(members))
                    .findAny()
                    .map(entry -> "has other members than entry " + entry.getIndex() + " of the Raft log");
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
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
