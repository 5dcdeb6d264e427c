package io.raftlog.raft.simulation;

import java.io.UncheckedIOException;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;

/**
 * Reads the frames that hosts send, and tells {@link Safety} what they promise.
 *
 * @param listener learns of each call that is sent
 */
record Frames(Scheduler scheduler, Safety safety, Consumer<Call> listener) {
    /** @param request one of Raft's messages, or the kind of another frame */
    record Call(Node from, Node to, Object request) {
        @Override
        public String toString() {
            return from + ">" + to + " "
                    + switch (request) {
                        case AppendEntriesRequestProto append ->
                            "APPEND term " + append.getLeaderTerm() + " commit " + append.getLeaderCommit() + " "
                                    + append.getEntriesList().stream()
                                            .map(Safety::nameOf)
                                            .toList();
                        case RequestVoteRequestProto vote ->
                            (vote.getPreVote() ? "PRE-VOTE" : "VOTE") + " term " + vote.getCandidateTerm() + " last "
                                    + vote.getCandidateLastEntry().getIndex();
                        case InstallSnapshotRequestProto install ->
                            "INSTALL_SNAPSHOT term " + install.getLeaderTerm() + " members "
                                    + Safety.nameOf(install.getLastRaftConfigurationLogEntryProto());
                        default -> request;
                    };
        }
    }

    Call sent(Node from, Node to, String kind, ByteString bytes) {
        Object request = switch (kind) {
            case "APPEND" -> parse(AppendEntriesRequestProto.parser(), bytes);
            case "VOTE" -> parse(RequestVoteRequestProto.parser(), bytes);
            case "INSTALL_SNAPSHOT" -> parse(InstallSnapshotRequestProto.parser(), bytes);
            default -> kind;
        };
        var call = new Call(from, to, request);
        scheduler.note(() -> "sends " + call);
        switch (request) {
            case AppendEntriesRequestProto append -> safety.leads(from, append.getLeaderTerm());
            case RequestVoteRequestProto vote
            when !vote.getPreVote() -> safety.votes(from, vote.getCandidateTerm(), from);
            case InstallSnapshotRequestProto install -> {
                safety.leads(from, install.getLeaderTerm());
                to.offers.add(install);
            }
            default -> {}
        }
        listener.accept(call);
        return call;
    }

    void answered(Call call, ByteString bytes) {
        switch (call.request()) {
            case AppendEntriesRequestProto append -> {
                var result = parse(AppendEntriesReplyProto.parser(), bytes).getResult();
                scheduler.note(() -> "answers " + result + " to " + call);
                if (result == AppendEntriesReplyProto.AppendResult.SUCCESS && append.getEntriesCount() > 0) {
                    safety.acknowledges(
                            call.to(),
                            append.getLeaderTerm(),
                            append.getEntriesList().getLast());
                }
            }
            case RequestVoteRequestProto vote -> {
                boolean granted = parse(RequestVoteReplyProto.parser(), bytes)
                        .getServerReply()
                        .getSuccess();
                scheduler.note(() -> (granted ? "grants " : "refuses ") + call);
                if (granted && !vote.getPreVote()) {
                    safety.votes(call.to(), vote.getCandidateTerm(), call.from());
                }
            }
            default -> {}
        }
    }

    private static <T> T parse(Parser<T> parser, ByteString bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }
}
