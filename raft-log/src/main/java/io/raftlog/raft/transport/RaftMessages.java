package io.raftlog.raft.transport;

import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.Descriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.FieldDescriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.DiscardUnknownFieldsParser;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;

/**
 * Parses and checks Raft's requests and replies before Ratis sees them. Ratis trusts its peers: it stores any term and
 * any entry, and fails only when it later increments, applies or reloads them.
 *
 * <p>Each method throws {@link InvalidMessageException} for a message that no correct node sends.
 */
final class RaftMessages {
    /** The highest term. Clients see the term as the leader epoch, which is an {@code int}. */
    private static final long MAX_TERM = Integer.MAX_VALUE;

    /**
     * The maximum increase of the term per message, so that one message cannot exhaust the range of terms. A replica
     * would have to miss an election per second for half a year to fall this far behind.
     */
    static final long MAX_TERM_JUMP = 1 << 24;

    /**
     * The highest term that a new replica accepts. A new replica has no term yet, so {@link #MAX_TERM_JUMP} cannot
     * apply.
     */
    private static final long MAX_FIRST_TERM = MAX_TERM / 2;

    /**
     * The highest log index that a message may contain. It is high enough that no log reaches it, and low enough that
     * sums of indexes cannot overflow.
     */
    private static final long MAX_INDEX = 1L << 56;

    /** The maximum number of peers that a message may list. */
    private static final int MAX_PEERS = 256;

    private static final int UUID_BYTES = 2 * Long.BYTES;

    /** The size limit for a message without log entries. */
    private static final int MAX_CONTROL_BYTES = 64 << 10;

    /**
     * A list element counts as this many fields toward a message's field limit, because an element of 2 bytes on the
     * wire can take 100 bytes of heap.
     */
    private static final int ELEMENT_WEIGHT = 16;

    /**
     * The maximum number of protobuf fields in an append. An entry with a command counts as 25 fields, and a
     * configuration entry with 10 peers as 238.
     */
    private static final int MAX_APPEND_FIELDS = 256 * AppendBatch.MAX_ENTRIES;

    private static final int MAX_CONTROL_FIELDS = 2 * ELEMENT_WEIGHT * MAX_PEERS;

    /** If entry data makes up less of an append, copying the data is cheaper than serializing the rest. */
    private static final double MIN_SHARED_FRACTION = 0.98;

    private RaftMessages() {}

    /** Parses a message that carries no Raft log entries. Nothing is copied: its byte fields alias the payload. */
    static <T extends Message> T parse(Parser<T> parser, ByteString payload) throws IOException {
        requireIn("the size of the message", payload.size(), 0, MAX_CONTROL_BYTES);
        return parse(parser, payload, MAX_CONTROL_FIELDS, true);
    }

    /**
     * Parses an append. Large entry data shares the payload's array, and all other fields are copied. Ratis keeps an
     * entry in memory long after its data is on disk: if the entry shared the array, it would keep all of the data too.
     */
    static AppendEntriesRequestProto parseAppend(ByteString payload) throws IOException {
        var shared = parse(AppendEntriesRequestProto.parser(), payload, MAX_APPEND_FIELDS, true);
        List<ByteString> data = shared.getEntriesList().stream()
                .map(entry ->
                        entry.getStateMachineLogEntry().getStateMachineEntry().getStateMachineData())
                .toList();
        if (data.stream().mapToInt(ByteString::size).sum() < MIN_SHARED_FRACTION * payload.size()) {
            return parse(AppendEntriesRequestProto.parser(), payload, MAX_APPEND_FIELDS, false);
        }
        byte[] rest = withData(shared, Collections.nCopies(data.size(), ByteString.EMPTY))
                .toByteArray();
        return withData(AppendEntriesRequestProto.parseFrom(rest), data);
    }

    private static AppendEntriesRequestProto withData(AppendEntriesRequestProto append, List<ByteString> data) {
        var builder = append.toBuilder();
        for (int i = 0; i < data.size(); i++) {
            if (append.getEntries(i).getStateMachineLogEntry().hasStateMachineEntry()) {
                builder.setEntries(i, AppendBatch.withData(append.getEntries(i), data.get(i)));
            }
        }
        return builder.build();
    }

    /** Parses a message and drops its unknown fields, because each would take hundreds of bytes of heap. */
    private static <T extends Message> T parse(Parser<T> parser, ByteString payload, int maxFields, boolean shared)
            throws IOException {
        // A field takes at least 2 bytes and counts as at most ELEMENT_WEIGHT fields, so a small message cannot exceed
        // the field limit and needs no counting.
        if (payload.size() > 2 * maxFields / ELEMENT_WEIGHT) {
            Descriptor type = parser.parseFrom(ByteString.EMPTY).getDescriptorForType();
            countFields(payload.newCodedInput(), type, maxFields);
        }
        CodedInputStream in = payload.newCodedInput();
        in.enableAliasing(shared);
        T message = DiscardUnknownFieldsParser.wrap(parser).parseFrom(in);
        in.checkLastTagWas(0);
        return message;
    }

    /**
     * Counts the fields of a message and its nested messages, and returns how many of the {@code allowed} fields are
     * left. Throws if there are too many.
     */
    private static int countFields(CodedInputStream in, Descriptor type, int allowed) throws IOException {
        int left = allowed;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int wireType = WireFormat.getTagWireType(tag);
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            left -= field != null && field.isRepeated() ? ELEMENT_WEIGHT : 1;
            require(left >= 0 && wireType != WireFormat.WIRETYPE_START_GROUP, "too many fields");
            // Reject lists of numbers: no node sends them, and this loop would not count the elements of a packed list.
            require(field == null || !field.isPackable(), "it has a list of numbers");
            if (field != null
                    && field.getType() == FieldDescriptor.Type.MESSAGE
                    && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int outer = in.pushLimit(in.readRawVarint32());
                left = countFields(in, field.getMessageType(), left);
                in.popLimit(outer);
            } else {
                in.skipField(tag);
            }
        }
        return left;
    }

    /** Checks that a request's sender and receiver match its connection, and that its group id is well-formed. */
    static void checkEnvelope(RaftRpcRequestProto envelope, int from, int to) throws IOException {
        require(PeerIds.parse(envelope.getRequestorId()) == from, "it names another sender than the handshake");
        require(PeerIds.parse(envelope.getReplyId()) == to, "it names another receiver");
        require(envelope.getRaftGroupId().getId().size() == UUID_BYTES, "it has an invalid group id");
    }

    static void check(ReadIndexRequestProto readIndex) throws IOException {
        require(readIndex.getClientRequest().hasRead(), "its client request is not a read");
        // Allow no peer ids other than the envelope's, because Ratis caches every id forever; see PeerIds.parse.
        RaftRpcRequestProto envelope = readIndex.getServerRequest();
        RaftRpcRequestProto client = readIndex.getClientRequest().getRpcRequest();
        require(
                !client.hasRoutingTable()
                        && List.of(envelope.getRequestorId(), envelope.getReplyId())
                                .contains(client.getReplyId()),
                "its client request names another node");
        try {
            ClientProtoUtils.toRaftClientRequest(readIndex.getClientRequest());
        } catch (RuntimeException e) {
            throw new InvalidMessageException("its client request has an invalid id");
        }
    }

    static void check(AppendEntriesRequestProto append, long currentTerm) throws IOException {
        long leaderTerm = append.getLeaderTerm();
        requireIn("the term", leaderTerm, 1, maxTermAfter(currentTerm));
        checkIndex("the commit index", append.getLeaderCommit());
        requireIn("the number of commit indexes", append.getCommitInfosCount(), 0, MAX_PEERS);
        for (CommitInfoProto commit : append.getCommitInfosList()) {
            require(PeerIds.parse(commit.getServer().getId()) != 0, "a commit index has an invalid peer id");
        }
        TermIndexProto previous = append.getPreviousLog();
        checkPosition(previous, leaderTerm);
        if (append.getEntriesCount() == 0) {
            return;
        }
        long term = Math.max(1, previous.getTerm());
        long index = append.hasPreviousLog()
                ? previous.getIndex() + 1
                : append.getEntries(0).getIndex();
        requireIn("the first index", index, RaftLog.LEAST_VALID_LOG_INDEX, MAX_INDEX);
        for (LogEntryProto entry : append.getEntriesList()) {
            requireIn("the index of an entry", entry.getIndex(), index, index);
            requireIn("the term of an entry", entry.getTerm(), term, leaderTerm);
            if (entry.hasStateMachineLogEntry()) {
                checkCommand(entry.getStateMachineLogEntry());
            } else {
                checkConfiguration(entry);
            }
            term = entry.getTerm();
            index++;
        }
    }

    private static void checkCommand(StateMachineLogEntryProto entry) throws IOException {
        require(entry.getType() == StateMachineLogEntryProto.Type.WRITE, "an entry is not a write");
        require(entry.getClientId().size() == UUID_BYTES, "an entry has an invalid client id");
        // Reject an entry whose data is missing. If this replica accepted the entry and later became the leader, Ratis
        // would ask the state machine for data that was never stored.
        require(
                !entry.hasStateMachineEntry()
                        || !entry.getStateMachineEntry().getStateMachineData().isEmpty(),
                "an entry lacks its data");
    }

    private static void checkConfiguration(LogEntryProto entry) throws IOException {
        require(entry.hasConfigurationEntry(), "an entry has neither a command nor a configuration");
        RaftConfigurationProto members = entry.getConfigurationEntry();
        List<RaftPeerProto> peers = Stream.of(
                        members.getPeersList(),
                        members.getListenersList(),
                        members.getOldPeersList(),
                        members.getOldListenersList())
                .flatMap(List::stream)
                .toList();
        require(members.getPeersCount() > 0, "a configuration has no voters");
        requireIn("the number of members", peers.size(), 1, MAX_PEERS);
        try {
            for (RaftPeerProto peer : peers) {
                require(PeerIds.parse(peer.getId()) != 0, "a member has an invalid id");
                require(peer.getPriority() == 0, "a member has a priority");
                NodeAddress.parse(peer.getAddress()).requireDialable();
            }
            LogProtoUtils.toRaftConfiguration(entry);
        } catch (RuntimeException e) {
            throw new InvalidMessageException("a configuration has an invalid address or role, or a duplicate member");
        }
    }

    static void check(RequestVoteRequestProto vote, long currentTerm) throws IOException {
        requireIn("the term", vote.getCandidateTerm(), 0, maxTermAfter(currentTerm));
        checkPosition(vote.getCandidateLastEntry(), MAX_TERM);
    }

    static void check(InstallSnapshotRequestProto install, long currentTerm) throws IOException {
        requireIn("the term", install.getLeaderTerm(), 1, maxTermAfter(currentTerm));
        require(install.hasNotification(), "snapshots are sent as seeds, not in chunks");
        TermIndexProto first = install.getNotification().getFirstAvailableTermIndex();
        checkPosition(first, install.getLeaderTerm());
        requireIn("the first index", first.getIndex(), RaftLog.LEAST_VALID_LOG_INDEX, MAX_INDEX);
        if (install.hasLastRaftConfigurationLogEntryProto()) {
            LogEntryProto configuration = install.getLastRaftConfigurationLogEntryProto();
            requireIn("the term of the configuration", configuration.getTerm(), 0, install.getLeaderTerm());
            checkIndex("the index of the configuration", configuration.getIndex());
            checkConfiguration(configuration);
        }
    }

    static void checkReply(AppendEntriesRequestProto request, AppendEntriesReplyProto reply) throws IOException {
        checkReply(request.getServerRequest(), request.getLeaderTerm(), reply.getServerReply(), reply.getTerm());
        require(reply.getServerReply().getCallId() == request.getServerRequest().getCallId(), "it names another call");
        require(reply.getResult() != AppendEntriesReplyProto.AppendResult.UNRECOGNIZED, "its result is unknown");
        // Reject a match index beyond the request's last entry. It could make the leader commit entries that the
        // follower does not have.
        int count = request.getEntriesCount();
        long last = count == 0
                ? RaftLog.INVALID_LOG_INDEX
                : request.getEntries(count - 1).getIndex();
        requireIn("the match index", reply.getMatchIndex(), RaftLog.INVALID_LOG_INDEX, last);
        requireIn("the next index", reply.getNextIndex(), RaftLog.LEAST_VALID_LOG_INDEX, MAX_INDEX);
        checkIndex("the commit index", reply.getFollowerCommit());
    }

    static void checkReply(RequestVoteRequestProto request, RequestVoteReplyProto reply) throws IOException {
        checkReply(request.getServerRequest(), request.getCandidateTerm(), reply.getServerReply(), reply.getTerm());
    }

    static void checkReply(InstallSnapshotRequestProto request, InstallSnapshotReplyProto reply) throws IOException {
        checkReply(request.getServerRequest(), request.getLeaderTerm(), reply.getServerReply(), reply.getTerm());
        checkIndex("the snapshot index", reply.getSnapshotIndex());
    }

    private static void checkReply(RaftRpcRequestProto request, long term, RaftRpcReplyProto reply, long replyTerm)
            throws IOException {
        // The reply must carry the id of the node that the request was sent to, because Ratis counts votes by that id.
        require(reply.getReplyId().equals(request.getReplyId()), "it names another sender than the handshake");
        requireIn("the term", replyTerm, 0, maxTermAfter(term));
    }

    private static long maxTermAfter(long currentTerm) {
        return currentTerm == 0 ? MAX_FIRST_TERM : Math.min(MAX_TERM, currentTerm + MAX_TERM_JUMP);
    }

    private static void checkPosition(TermIndexProto entry, long maxTerm) throws IOException {
        requireIn("the term of an entry", entry.getTerm(), 0, maxTerm);
        checkIndex("the index of an entry", entry.getIndex());
    }

    private static void checkIndex(String name, long index) throws IOException {
        requireIn(name, index, RaftLog.INVALID_LOG_INDEX, MAX_INDEX);
    }

    /** Both bounds are inclusive. */
    static void requireIn(String name, long value, long min, long max) throws IOException {
        if (value < min || value > max) {
            throw new InvalidMessageException(name + " is " + value + ", not in " + min + ".." + max);
        }
    }

    private static void require(boolean valid, String problem) throws IOException {
        if (!valid) {
            throw new InvalidMessageException(problem);
        }
    }
}
