package io.raftlog.raft.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.junit.jupiter.api.Test;

class UnreplicatedDataTest {
    private static final ByteString TEN_BYTES = ByteString.copyFrom(new byte[10]);

    private final AtomicLong totalBytes = new AtomicLong();
    private final UnreplicatedData data = new UnreplicatedData(totalBytes, 50);

    @Test
    void entriesThatAFollowerStillNeedsStay() {
        put(1, 4);

        data.flushed(4, data.truncations());
        data.release(2);

        assertThat(held()).containsExactly(3, 4);
    }

    @Test
    void anEntryThatWaitsForAFollowerDoesNotRetainTheArrayOfItsRequest() {
        byte[] request = new byte[1_000];
        data.put(1, UnsafeByteOperations.unsafeWrap(request, 0, 10));

        data.flushed(1, data.truncations());
        data.release(0);
        data.detach(1);
        request[0] = 1;

        assertThat(TEN_BYTES.equals(data.get(1))).as("unchanged").isTrue();
        assertThat(totalBytes).hasValue(10);
    }

    @Test
    void anEntryThatOnlyWaitsForThisDiskIsNotCopied() {
        put(1, 1);

        data.detach(1);

        assertThat((Object) data.get(1)).isSameAs(TEN_BYTES);
    }

    @Test
    void unflushedEntriesStayInMemoryEvenAboveTheLimit() {
        put(1, 9);

        data.flushed(3, data.truncations());
        data.release(9);

        assertThat(held()).containsExactly(4, 5, 6, 7, 8, 9);
    }

    @Test
    void aboveTheLimitFlushedEntriesAreReleasedAlthoughAFollowerLags() {
        put(1, 9);

        data.flushed(9, data.truncations());
        data.release(0);

        assertThat(held()).containsExactly(5, 6, 7, 8, 9);
    }

    @Test
    void truncatedEntriesAreReleased() {
        put(1, 9);
        data.truncate(3);
        put(3, 5);

        data.flushed(5, data.truncations());
        data.release(0);

        assertThat(held()).containsExactly(1, 2, 3, 4, 5);
    }

    @Test
    void theDataOfOtherGroupsCountsToo() {
        put(1, 4);
        var other = new UnreplicatedData(totalBytes, 50);
        for (int index = 1; index <= 4; index++) {
            other.put(index, TEN_BYTES);
        }

        data.flushed(4, data.truncations());
        data.release(0);
        other.flushed(4, other.truncations());
        other.release(0);

        assertThat(held()).containsExactly(4);
        assertThat(totalBytes).hasValue(50);
    }

    @Test
    void aFlushOverlappedByATruncationIsIgnored() {
        put(1, 4);
        long before = data.truncations();
        data.truncate(3);
        put(3, 4);

        data.flushed(4, before);
        data.release(4);

        assertThat(held()).containsExactly(1, 2, 3, 4);
    }

    private void put(long first, long last) {
        LongStream.rangeClosed(first, last).forEach(index -> data.put(index, TEN_BYTES));
    }

    private long[] held() {
        return LongStream.rangeClosed(0, 20)
                .filter(index -> data.get(index) != null)
                .toArray();
    }
}
