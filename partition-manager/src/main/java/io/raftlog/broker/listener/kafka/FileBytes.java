package io.raftlog.broker.listener.kafka;

import io.netty.channel.FileRegion;
import io.netty.util.AbstractReferenceCounted;
import io.raftlog.log.StoredBatches;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * Record batches on their way from a file to a socket. The reply that they belong to keeps the file open.
 *
 * <p>Confined to the connection's event loop.
 */
final class FileBytes extends AbstractReferenceCounted implements FileRegion {
    private final StoredBatches batches;
    private long transferred;

    FileBytes(StoredBatches batches) {
        this.batches = batches;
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

    /** Where in the file they begin, which is not known here. */
    @Override
    public long position() {
        return 0;
    }

    @Override
    public FileBytes retain() {
        super.retain();
        return this;
    }

    @Override
    public FileBytes retain(int increment) {
        super.retain(increment);
        return this;
    }

    @Override
    public FileBytes touch() {
        return this;
    }

    @Override
    public FileBytes touch(Object hint) {
        return this;
    }

    @Override
    protected void deallocate() {}
}
