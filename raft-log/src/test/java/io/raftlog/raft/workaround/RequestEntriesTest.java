package io.raftlog.raft.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog.EntryWithData;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;

class RequestEntriesTest {
    private static final int MIB = 1 << 20;

    private final RequestEntries request = new RequestEntries("test");

    @Test
    void entriesShareARequestUpToItsLimit() {
        assertThat(request.offer(entry(MIB))).isTrue();
        assertThat(request.offer(entry(MIB))).isTrue();
        assertThat(request.offer(entry(1))).isFalse();
    }

    @Test
    void theNumberOfEntriesIsLimitedToo() {
        for (int i = 0; i < RequestEntries.MAX_ENTRIES; i++) {
            assertThat(request.offer(entry(1))).isTrue();
        }

        assertThat(request.offer(entry(1))).isFalse();
    }

    @Test
    void aLargerEntryHasARequestOfItsOwn() {
        assertThat(request.offer(entry(8 * MIB))).isTrue();
        assertThat(request.offer(entry(1))).isFalse();

        request.clear();
        assertThat(request.offer(entry(1))).isTrue();
        assertThat(request.offer(entry(8 * MIB))).isFalse();
    }

    private static EntryWithData entry(int bytes) {
        return new EntryWithData() {
            @Override
            public int getSerializedSize() {
                return bytes;
            }

            @Override
            public LogEntryProto getEntry(TimeDuration timeout) {
                return LogEntryProto.getDefaultInstance();
            }
        };
    }
}
