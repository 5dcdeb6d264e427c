package io.raftlog.broker.listener.kafka;

import io.netty.channel.FileRegion;
import io.netty.util.AbstractReferenceCounted;
import io.raftlog.log.StoredBatches;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * Record batches that are transferred from a file to a socket without a copy. The fetch reply that they belong to keeps
 * the file open.
 *
 * <p>Confined to the connection's event loop.
 */
final class BatchesRegion extends AbstractReferenceCounted implements FileRegion {
    private final StoredBatches batches;
    private long transferred;

    BatchesRegion(StoredBatches batches) {
        this.batches = batches;
    }

    StoredBatches batches() {
        return batches;
    }

    @Override
    public long transferTo(WritableByteChannel target, long position) throws IOException {
        long count = batches.transferTo(target, position);
        transferred += count;
        return count;
    }

    @Override
    public long transferred() {
        return transferred;
    }

    @Deprecated
    @Override
    public long transfered() {
        return transferred;
    }

    @Override
    public long count() {
        return batches.sizeInBytes();
    }

    /** Always 0, because {@link StoredBatches} handles the file position itself. */
    @Override
    public long position() {
        return 0;
    }

    @Override
    public BatchesRegion retain() {
        super.retain();
        return this;
    }

    @Override
    public BatchesRegion retain(int increment) {
        super.retain(increment);
        return this;
    }

    @Override
    public BatchesRegion touch() {
        return this;
    }

    @Override
    public BatchesRegion touch(Object hint) {
        return this;
    }

    @Override
    protected void deallocate() {}
}
