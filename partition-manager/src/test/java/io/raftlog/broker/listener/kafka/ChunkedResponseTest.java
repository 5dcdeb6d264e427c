package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.raftlog.log.StoredBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ChunkedResponseTest {
    @Test
    void theChunksAreFullAndHaveTheBytesOfAllPartsInOrder() throws IOException {
        int chunk = ChunkedResponse.CHUNK_BYTES;
        byte[] whole = new byte[3 * chunk + 7];
        new Random(1).nextBytes(whole);
        ByteBuf header = Unpooled.wrappedBuffer(whole, 0, 10);
        ByteBuf between = Unpooled.wrappedBuffer(whole, 2 * chunk - 5, 10);
        List<Integer> sizes = new ArrayList<>();
        var response = new ChunkedResponse(
                List.of(header, region(whole, 10, 2 * chunk - 5), between, region(whole, 2 * chunk + 5, whole.length)),
                sizes::add);

        ByteBuffer sent = ByteBuffer.allocate(whole.length);
        while (!response.isEndOfInput()) {
            ByteBuf next = Objects.requireNonNull(response.readChunk(ByteBufAllocator.DEFAULT));
            sent.put(next.nioBuffer());
            next.release();
        }

        assertThat(sent.array()).isEqualTo(whole);
        assertThat(sizes).containsExactly(chunk, chunk, chunk, 7);
        assertThat(List.of(header, between)).allMatch(part -> part.refCnt() == 0);
    }

    @Test
    void closingReleasesThePartsThatWereNotSent() {
        ByteBuf part = Unpooled.buffer().writeInt(1);

        new ChunkedResponse(List.of(part), size -> {}).close();

        assertThat(part.refCnt()).isZero();
    }

    private static BatchesRegion region(byte[] bytes, int from, int to) {
        return new BatchesRegion(StoredBatches.inMemory(ByteBuffer.wrap(bytes, from, to - from)));
    }
}
