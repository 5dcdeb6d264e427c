package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Tests which parts of a parsed append share the frame's array, by overwriting that array. */
class ParseAppendProperties {
    @Property(tries = 200)
    void nothingThatRatisKeepsSharesTheFrame(@ForAll @Size(max = 5) List<@IntRange(max = 100_000) Integer> dataBytes)
            throws IOException {
        AppendEntriesRequestProto sent = append(dataBytes);
        byte[] frame = sent.toByteArray();

        AppendEntriesRequestProto parsed = RaftMessages.parseAppend(UnsafeByteOperations.unsafeWrap(frame));

        assertThat(parsed).isEqualTo(sent);
        Arrays.fill(frame, (byte) 1);
        assertThat(parsed.getServerRequest()).isEqualTo(sent.getServerRequest());
        assertThat(withoutData(parsed)).isEqualTo(withoutData(sent));
    }

    @Example
    void largeDataIsNotCopied() throws IOException {
        byte[] frame = append(List.of(64 << 10)).toByteArray();

        LogEntryProto entry =
                RaftMessages.parseAppend(UnsafeByteOperations.unsafeWrap(frame)).getEntries(0);

        Arrays.fill(frame, (byte) 1);
        assertThat(entry.getStateMachineLogEntry()
                        .getStateMachineEntry()
                        .getStateMachineData()
                        .byteAt(0))
                .isOne();
    }

    @Example
    void unknownFieldsAreDropped() throws IOException {
        AppendEntriesRequestProto known = append(List.of(10));
        ByteString unknown =
                UnknownFieldSet.Field.newBuilder().addVarint(1).build().toByteString(999);

        assertThat(RaftMessages.parseAppend(known.toByteString().concat(unknown)))
                .isEqualTo(known);
    }

    /** @param dataBytes the size of each entry's data; 0 for a configuration entry */
    private static AppendEntriesRequestProto append(List<Integer> dataBytes) {
        var append = AppendEntriesRequestProto.newBuilder();
        append.getServerRequestBuilder().setRequestorId(ByteString.copyFromUtf8("n1"));
        for (int bytes : dataBytes) {
            LogEntryProto.Builder entry = append.addEntriesBuilder();
            if (bytes == 0) {
                entry.getConfigurationEntryBuilder().addPeersBuilder().setId(ByteString.copyFromUtf8("n2"));
            } else {
                entry.getStateMachineLogEntryBuilder()
                        .setLogData(ByteString.copyFromUtf8("command"))
                        .getStateMachineEntryBuilder()
                        .setStateMachineData(ByteString.copyFrom(new byte[bytes]));
            }
        }
        return append.build();
    }

    private static List<LogEntryProto> withoutData(AppendEntriesRequestProto append) {
        return append.getEntriesList().stream()
                .map(LogProtoUtils::removeStateMachineData)
                .toList();
    }
}
