package io.raftlog.log.disk;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A file of the local file system.
 *
 * <p>An interrupt closes a {@code FileChannel} for all threads that share it, and can hide a failed force. An
 * {@code AsynchronousFileChannel} has neither problem. Its executor here runs each task in the calling thread, so the
 * channel does plain, synchronous reads and writes.
 *
 * <p>Data is copied through pooled direct buffers: the JDK would otherwise keep one direct buffer for each thread, as
 * large as that thread's largest write. The pooled buffers also gather many small buffers into one write.
 */
final class LocalFile implements DiskFile {
    private static final ExecutorService CALLER = new CallingThread();

    /** O_DIRECT. Empty if the runtime lacks the module {@code jdk.unsupported}. */
    private static final Optional<OpenOption> DIRECT = directOption();

    /** O_DIRECT requires that a read's address, position and size are multiples of this. */
    private static final int DIRECT_ALIGNMENT = 4 << 10;

    private final Path path;
    private final LongConsumer onForce;
    private final AsynchronousFileChannel channel;

    /** Reads begin and end at multiples of this. */
    private final int alignment;
    /**
     * A second channel for zero-copy sends, which only a {@code FileChannel} supports. If an interrupt closes it, later
     * sends copy the bytes.
     */
    private volatile @Nullable FileChannel transferChannel;

    /** @param onForce receives the duration of each {@link #force} in nanoseconds, on the forcing thread */
    LocalFile(Path path, LongConsumer onForce, OpenOption... extraOptions) throws IOException {
        Set<OpenOption> options = new HashSet<>(List.of(extraOptions));
        options.add(StandardOpenOption.READ);
        options.add(StandardOpenOption.WRITE);
        this.path = path;
        this.onForce = onForce;
        this.channel = AsynchronousFileChannel.open(path, options, CALLER);
        this.alignment = DIRECT.filter(options::contains).isPresent() ? DIRECT_ALIGNMENT : 1;
    }

    /** See {@link Disk#openUncached}. */
    static LocalFile uncached(Path path, LongConsumer onForce) throws IOException {
        if (DIRECT.isPresent()) {
            LocalFile file = null;
            try {
                file = new LocalFile(path, onForce, DIRECT.get());
                // Some file systems refuse O_DIRECT when a file is opened, and others when it is read.
                file.read(ByteBuffer.allocate(1), 0);
                return file;
            } catch (IOException | UnsupportedOperationException refused) {
                if (file != null) {
                    file.close();
                }
            }
        }
        return new LocalFile(path, onForce);
    }

    private static Optional<OpenOption> directOption() {
        try {
            return Optional.of((OpenOption) Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null));
        } catch (ReflectiveOperationException absent) {
            return Optional.empty();
        }
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public void write(List<ByteBuffer> buffers, long position) throws IOException {
        ByteBuffer staging = StagingBuffers.acquire();
        try {
            long at = position;
            for (ByteBuffer buffer : buffers) {
                ByteBuffer rest = buffer.duplicate();
                while (rest.hasRemaining()) {
                    int count = Math.min(rest.remaining(), staging.remaining());
                    staging.put(staging.position(), rest, rest.position(), count);
                    staging.position(staging.position() + count);
                    rest.position(rest.position() + count);
                    if (!staging.hasRemaining()) {
                        at = writeOut(staging, at);
                    }
                }
            }
            writeOut(staging, at);
        } finally {
            StagingBuffers.release(staging);
        }
    }

    private long writeOut(ByteBuffer staging, long position) throws IOException {
        long at = position;
        staging.flip();
        while (staging.hasRemaining()) {
            at += done(channel.write(staging, at), at);
        }
        staging.clear();
        return at;
    }

    @Override
    public void prepareTransfer() throws IOException {
        if (transferChannel == null) {
            transferChannel = FileChannel.open(path, StandardOpenOption.READ);
        }
    }

    @Override
    public long transferTo(WritableByteChannel target, long position, long count) throws IOException {
        FileChannel open = transferChannel;
        if (open == null || !open.isOpen()) {
            return DiskFile.super.transferTo(target, position, count);
        }
        long sent = open.transferTo(position, count, target);
        if (sent == 0 && position + count > open.size()) {
            throw new EOFException(path + " ends before byte " + (position + count));
        }
        return sent;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int start = target.position();
        if (target.isDirect() && alignment == 1) {
            while (target.hasRemaining() && readOnce(target, position + target.position() - start) >= 0) {
                // The read has advanced the target.
            }
            return target.position() - start;
        }
        ByteBuffer pooled = StagingBuffers.acquire();
        try {
            ByteBuffer staging = pooled.alignedSlice(alignment);
            while (target.hasRemaining()) {
                long at = position + target.position() - start;
                int skipped = (int) (at % alignment);
                long wanted = (long) skipped + target.remaining();
                staging.clear().limit((int) Math.min(staging.capacity(), wanted + Math.floorMod(-wanted, alignment)));
                int count = readOnce(staging, at - skipped);
                if (count <= skipped) {
                    break;
                }
                target.put(staging.limit((int) Math.min(count, wanted)).position(skipped));
            }
            return target.position() - start;
        } finally {
            StagingBuffers.release(pooled);
        }
    }

    private int readOnce(ByteBuffer target, long position) throws IOException {
        try {
            return done(channel.read(target, position), position);
        } catch (IOException e) {
            throw e.getCause() instanceof IOException cause ? readFailure(cause, position) : e;
        }
    }

    /** A failed read of an open file counts as damage, so that the replica is repaired as after a wrong CRC. */
    private IOException readFailure(IOException cause, long position) {
        return cause instanceof ClosedChannelException
                ? new IOException(path + " is closed", cause)
                : CorruptLogException.unreadable(path, position, cause);
    }

    @Override
    public void force() throws IOException {
        long start = System.nanoTime();
        Forces.run(channel, /* metadata= */ false);
        onForce.accept(System.nanoTime() - start);
    }

    @Override
    public void truncate(long size) throws IOException {
        channel.truncate(size);
    }

    @Override
    public void close() throws IOException {
        try (FileChannel open = transferChannel) {
            channel.close();
        }
    }

    private int done(Future<Integer> operation, long position) throws IOException {
        if (!operation.isDone()) {
            throw new IllegalStateException("file operation did not run in the calling thread");
        }
        try {
            return operation.get();
        } catch (ExecutionException e) {
            throw new IOException(path + " at byte " + position + ": " + e.getCause(), e.getCause());
        } catch (InterruptedException e) {
            // Cannot happen: the future is already done.
            throw (IOException) new InterruptedIOException(path + " at byte " + position).initCause(e);
        }
    }

    /** Runs each task in the calling thread. */
    private static final class CallingThread extends AbstractExecutorService {
        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void shutdown() {}

        @Override
        public List<Runnable> shutdownNow() {
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
