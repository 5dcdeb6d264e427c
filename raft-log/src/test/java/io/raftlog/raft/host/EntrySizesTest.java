package io.raftlog.raft.host;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.model.NodeAddress;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.HostConfigs;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.transport.PeerTransport;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;

class EntrySizesTest {
    private final RaftProperties properties = RaftSettings.of(HostConfigs.of(
            1, Path.of("raft"), new NodeAddress("127.0.0.1", 1), Duration.ofSeconds(2), (reason, cause) -> {
                throw new AssertionError(reason, cause);
            }));

    @Test
    void theDefaultLimitsFit() {
        assertThatCode(() -> EntrySizes.check(properties)).doesNotThrowAnyException();
        assertThatCode(() -> EntrySizes.check(machine(RaftGroupHandle.MAX_COMMAND_BYTES), properties))
                .doesNotThrowAnyException();
    }

    @Test
    void entriesLargerThanAMessageAreRefused() {
        setMaxEntryBytes(PeerTransport.MAX_MESSAGE_BYTES);

        assertThatThrownBy(() -> EntrySizes.check(properties))
                .hasMessageContaining("a message between nodes")
                .hasMessageContaining("" + PeerTransport.MAX_MESSAGE_BYTES);
    }

    @Test
    void anEntryLargerThanAGroupsInFlightLimitIsRefused() {
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf("1MB"));

        assertThatThrownBy(() -> EntrySizes.check(properties)).hasMessageContaining("in flight");
    }

    @Test
    void aStateMachineWhoseLongestCommandFillsAnEntryIsNotOpened() {
        int filled = Journal.MAX_ENTRY_BYTES - Journal.ENTRY_OVERHEAD_BYTES;
        assertThatCode(() -> EntrySizes.check(machine(filled), properties)).doesNotThrowAnyException();

        assertThatThrownBy(() -> EntrySizes.check(machine(filled + 1), properties))
                .hasMessageContaining("longest command, " + (filled + 1));
    }

    private void setMaxEntryBytes(int bytes) {
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(bytes));
    }

    private static ReplicatedStateMachine machine(int maxCommandBytes) {
        return new ReplicatedStateMachine() {
            @Override
            public int maxCommandBytes() {
                return maxCommandBytes;
            }

            @Override
            public ByteBuffer apply(EntryPosition position, ByteBuffer command) {
                throw new AssertionError("nothing is applied");
            }
        };
    }
}
