package io.raftlog.tools.admin.output;

import java.io.FileDescriptor;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Detects a broken pipe without writing to it. Otherwise a command that waits for new records would notice the broken
 * pipe only when it prints the next record, which may never arrive.
 *
 * <p>Uses {@code poll(2)} through an internal class of the JDK, whose package the launcher opens ({@code --add-opens}).
 * If the package is not open, a broken pipe is only noticed when writing.
 *
 * <p>Confined to one thread.
 */
final class Pipe {
    /** The poll events POLLERR and POLLHUP, which have the same values on Linux and macOS. */
    private static final int BROKEN = 0x08 | 0x10;

    private final FileDescriptor writable;
    private boolean supported = true;
    private @Nullable Method poll;

    Pipe(FileDescriptor writable) {
        this.writable = writable;
    }

    /** Whether the reader is known to have closed the pipe. Does not block. */
    boolean isBroken() {
        if (!supported) {
            return false;
        }
        try {
            if (poll == null) {
                poll = Class.forName("sun.nio.ch.Net")
                        .getDeclaredMethod("poll", FileDescriptor.class, int.class, long.class);
                poll.setAccessible(true);
            }
            Object events = poll.invoke(null, writable, 0, 0L);
            return events instanceof Integer revents && (revents & BROKEN) != 0;
        } catch (ReflectiveOperationException | RuntimeException e) {
            supported = false;
            return false;
        }
    }
}
