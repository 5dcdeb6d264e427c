package io.raftlog.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AppendBatchTest {
    private final List<LogEntryProto> log = new ArrayList<>();
    private final List<CompletableFuture<ByteString>> reads = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({"3,10,3", "2000,10,1024", "5,1000000,2", "2,16000000,1"})
    void aBatchIsBoundedButHasAtLeastOneEntry(int entries, int dataBytes, int expected) throws Exception {
        AppendBatch batch = read(entries, dataBytes);
        reads.forEach(read -> read.complete(data(dataBytes)));

        assertThat(batch.ready()).isDone();
        assertThat(batch.entries()).isEqualTo(log.subList(0, expected));
        assertThat(batch.bytes())
                .isEqualTo(batch.entries().stream()
                        .mapToLong(LogEntryProto::getSerializedSize)
                        .sum());
    }

    @Test
    void aBatchDoesNotWaitForTheDiskAndEndsBeforeAnUnreadableEntry() throws Exception {
        AppendBatch batch = read(3, 10);
        reads.get(0).complete(data(10));
        reads.get(2).complete(data(10));
        assertThat(batch.ready()).isNotDone();

        reads.get(1).completeExceptionally(new IOException("bad sector"));

        batch.ready().get(1, TimeUnit.MINUTES);
        assertThat(batch.entries()).containsExactly(log.get(0));
    }

    private AppendBatch read(int entries, int dataBytes) throws IOException {
        for (int index = 0; index < entries; index++) {
            LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
            entry.getStateMachineLogEntryBuilder().getStateMachineEntryBuilder().setStateMachineData(data(dataBytes));
            log.add(entry.build());
        }
        return AppendBatch.read(
                0,
                index -> index < entries ? LogProtoUtils.removeStateMachineData(log.get(index.intValue())) : null,
                entry -> {
                    var read = new CompletableFuture<ByteString>();
                    reads.add(read);
                    return read;
                });
    }

    private static ByteString data(int bytes) {
        return ByteString.copyFrom(new byte[bytes]);
    }
}
