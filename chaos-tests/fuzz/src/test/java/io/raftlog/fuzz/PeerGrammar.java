package io.raftlog.fuzz;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.Int64Value;
import io.raftlog.fault.hostile.Bytes;
import io.raftlog.format.Format;
import io.raftlog.fuzz.Grammar.Template;
import io.raftlog.fuzz.Variables.Symbol;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.FeedRequest;
import io.raftlog.metadata.v1.RecoveryOrder;
import io.raftlog.metadata.v1.SurveyRequest;
import io.raftlog.metadata.v1.VoterQuery;
import io.raftlog.metadata.v1.VoterView;
import io.raftlog.model.NodeAddress;
import io.raftlog.partition.v1.UploadsRequest;
import io.raftlog.peer.v1.AnnounceEpoch;
import io.raftlog.peer.v1.BacklogRequest;
import io.raftlog.peer.v1.LeaderQuery;
import io.raftlog.peer.v1.PauseMember;
import io.raftlog.peer.v1.Ping;
import io.raftlog.peer.v1.ReadBatchesRequest;
import io.raftlog.peer.v1.ReadLeaseRequest;
import io.raftlog.peer.v1.RequestPreVotes;
import io.raftlog.peer.v1.SeedRequest;
import io.raftlog.peer.v1.VerifyReplicaRequest;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.HoldTransactionsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Generates the non-Raft frames that another node sends to the Raft port: calls, streams, and proposals of every
 * command.
 */
final class PeerGrammar {
    /** The id of the node that the fuzzer poses as. */
    static final int PEER = 2;

    static final NodeAddress UNREACHABLE = new NodeAddress("127.0.0.1", 1);

    /**
     * Each input has a topic of its own. The topic is placed on {@link #PEER}, which does not run, so no replica has to
     * be opened.
     */
    private static final String TOPIC_ID = "NEW-" + Variables.UNIQUE + "\0\0\0\0";

    private static final int PROPOSAL_TIMEOUT_MS = 10_000;
    private static final int MAX_REPLICAS = 10_000;

    static final Grammar GRAMMAR = new Grammar(templates());

    private PeerGrammar() {}

    private static List<Template> templates() {
        List<Template> templates = new ArrayList<>(List.of(
                call("ping", Ping.getDescriptor()),
                call("pre-votes", RequestPreVotes.getDescriptor()),
                call("leader-queries", LeaderQuery.getDescriptor()),
                call("pause-member", PauseMember.getDescriptor()),
                call("describe-quorum", Empty.getDescriptor()),
                call("metadata-presence", Empty.getDescriptor()),
                call("recovery-survey", SurveyRequest.getDescriptor()),
                call("recovery-order", RecoveryOrder.getDescriptor()),
                call("recovery-confirm", RecoveryOrder.getDescriptor()),
                call("verify-replica", VerifyReplicaRequest.getDescriptor())));
        for (String method :
                List.of("heartbeats", "partition-seeds", "metadata-seeds", "metadata-feed", "intact-batches")) {
            templates.add(new Template(
                    "STREAM " + method,
                    List.of(),
                    choices -> Inputs.named("STREAM", choices.bytes(Inputs.bytes(method)))));
        }
        templates.add(seedMessage("partition-seeds", Variables.PARTITION_GROUP, List.of()));
        templates.add(seedMessage("metadata-seeds", Variables.METADATA_GROUP, List.of()));
        templates.add(seedMessage("partition-seeds", Variables.PARTITION_GROUP, List.of("MESSAGE partition-seeds")));
        templates.add(seedMessage("metadata-seeds", Variables.METADATA_GROUP, List.of("MESSAGE metadata-seeds")));
        templates.add(
                message("intact-batches", ReadBatchesRequest.getDescriptor(), Variables.PARTITION_GROUP, List.of()));
        templates.add(new Template(
                "MESSAGE metadata-feed",
                List.of("STREAM metadata-feed"),
                choices -> Inputs.named(
                        "MESSAGE", new ProtoGenerator(choices, field -> null).generate(FeedRequest.getDescriptor()))));
        templates.add(proposal("PROPOSE", List.of("create_topic", "change_transactions"), PeerGrammar::command));
        for (String command : List.of("create_topic", "change_transactions")) {
            FieldDescriptor field = Command.getDescriptor().findFieldByName(command);
            byte[] usual = command(new Choices(
                    new byte[] {(byte) field.getContainingOneof().getFields().indexOf(field)}));
            templates.add(proposal(command, List.of(), choices -> usual));
        }
        for (String kind : List.of("IDENTIFY", "REPLY", "FAILED", "UNKNOWN")) {
            templates.add(new Template(kind, List.of(), choices -> Inputs.named(kind, choices.bytes(new byte[1]))));
        }
        templates.add(call("await-metadata", Int64Value.getDescriptor()));
        templates.add(call("security-status", Empty.getDescriptor()));
        templates.add(call("read-leases", ReadLeaseRequest.getDescriptor()));
        templates.add(call("metadata-voters", VoterQuery.getDescriptor()));
        templates.add(call("node-report", Empty.getDescriptor()));
        templates.add(call("directory-epochs", AnnounceEpoch.getDescriptor()));
        templates.add(call("backlog", BacklogRequest.getDescriptor()));
        templates.add(call("hold-transactions", HoldTransactionsRequest.getDescriptor()));
        templates.add(call("founder-directory", Empty.getDescriptor()));
        templates.add(call("introduce", VoterView.getDescriptor()));
        templates.add(call("uploads", UploadsRequest.getDescriptor()));
        return templates;
    }

    /**
     * Returns the input that makes {@link #PEER} an active node of the cluster.
     *
     * @param directory must differ from that of an earlier registration if the node was removed
     */
    static byte[] registration(int directory) {
        var peer = new RegisteredNode(PEER, new UUID(directory, PEER), UNREACHABLE, UNREACHABLE, MAX_REPLICAS, "", "");
        return Inputs.of(Stream.of(Commands.registerNode(peer, Format.NEWEST_LEVEL), Commands.undrainNode(PEER))
                .map(command -> Utils.toArray(MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL)))
                .map(command -> proposal(new Choices(new byte[0]), command))
                .toList());
    }

    /** Returns the payload of a call. */
    static byte[] payload(String method, byte[] request) {
        return Bytes.concat(Inputs.bytes((char) method.length() + method), request);
    }

    static byte[] command(Choices choices) {
        return new ProtoGenerator(choices, PeerGrammar::usualInCommand).generate(Command.getDescriptor());
    }

    private static Template call(String method, Descriptor request) {
        return new Template("CALL " + method, List.of(), choices -> {
            var generator = new ProtoGenerator(choices, field -> switch (field.getName()) {
                case "node_id", "candidate_id", "coordinator" ->
                    field.getJavaType() == FieldDescriptor.JavaType.INT ? PEER : null;
                // Omit the command: the node would refuse the order before reading it, because no coordinator is
                // running to confirm the order.
                case "command" -> ProtoGenerator.ABSENT;
                case "group_id" ->
                    method.equals("verify-replica") ? ProtoGenerator.bytes(Variables.PARTITION_GROUP) : null;
                default -> null;
            });
            return Inputs.named("CALL", payload(method, generator.generate(request)));
        });
    }

    private static Template seedMessage(String method, String group, List<String> earlier) {
        return message(method, SeedRequest.getDescriptor(), group, earlier);
    }

    private static Template message(String method, Descriptor type, String group, List<String> earlier) {
        List<String> after = new ArrayList<>(List.of("STREAM " + method));
        after.addAll(earlier);
        return new Template("MESSAGE " + method + "+".repeat(earlier.size()), after, choices -> {
            var generator = new ProtoGenerator(
                    choices, field -> field.getName().equals("group_id") ? ProtoGenerator.bytes(group) : null);
            return Inputs.named("MESSAGE", generator.generate(type));
        });
    }

    private static Template proposal(String name, List<String> after, Function<Choices, byte[]> command) {
        return new Template(name, after, choices -> proposal(choices, command.apply(choices)));
    }

    /** The layout is that of {@code ProposalRouter}. */
    private static byte[] proposal(Choices choices, byte[] command) {
        return Inputs.named(
                "PROPOSE",
                Bytes.concat(
                        Inputs.bytes(choices.pick(List.of(Variables.METADATA_GROUP, Variables.PARTITION_GROUP))),
                        Bytes.int32(0),
                        Bytes.int32(Symbol.COUNTER.placeholder()),
                        Bytes.int32((int) choices.number(PROPOSAL_TIMEOUT_MS, Integer.SIZE)),
                        command));
    }

    private static @Nullable Object usualInCommand(FieldDescriptor field) {
        String message = field.getContainingType().getName();
        return switch (field.getName()) {
            case "format" -> Format.METADATA_COMMAND.at(Format.NEWEST_LEVEL);
            case "topic_id" -> ProtoGenerator.bytes(TOPIC_ID);
            case "name" -> "topic" + Variables.UNIQUE;
            case "directory_id" -> ByteStrings.of(new UUID(0, PEER));
            // By default, RemoveNode names an unknown node. Removing the peer would lock the fuzzer out.
            case "node_id" -> message.equals("RemoveNode") ? PEER + 1 : PEER;
            case "node_ids", "drain_node", "undrain_node", "outgoing", "lost_nodes" -> PEER;
            case "newest_level", "level" -> Format.NEWEST_LEVEL;
            case "partitions" ->
                switch (message) {
                    case "CreateTopic" -> 1;
                    case "AlterTopic" -> 2;
                    default -> null;
                };
            case "number" -> message.equals("ChangeTransactions") ? (long) Symbol.COUNTER.placeholder() : null;
            case "producer_id" -> message.equals("BeginTransactions") ? -1L : (long) Symbol.PRODUCER_ID.placeholder();
            case "epoch" -> message.equals("BeginTransactions") ? -1 : null;
            case "new_producer_id", "producer_ids" -> (long) Symbol.PRODUCER_ID.placeholder();
            case "key" -> field.getFullName().contains("AlterGroupConfigs") ? "consumer.session.timeout.ms" : null;
            case "unset_configs" -> ProtoGenerator.ABSENT;
            case "accept_key_order_break" -> true;
            case "id" -> message.equals("ChangeAccess") ? ProtoGenerator.bytes(TOPIC_ID) : null;
            default -> GrpcGrammar.usualInSecurity(field);
        };
    }
}
