package io.raftlog.tools.cli.debug;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.cluster.ProcessIdentity;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Requests a thread dump through the attach socket of a HotSpot JVM. This needs no help from the node's threads, and
 * only root and the node's user can do it.
 *
 * <p>jcmd cannot be used: it looks for the socket in its own {@code /tmp}, but the systemd service has a private
 * {@code /tmp}.
 */
final class ThreadDump {
    /** The protocol version, the command and its three arguments, each terminated by a zero byte. */
    private static final String REQUEST = String.join("\0", "1", "threaddump", "-l", "", "") + "\0";

    /** The status line with which a successful response begins. */
    private static final String SUCCESS = "0\n";

    private static final long POLL_INTERVAL_MS = 50;

    private ThreadDump() {}

    /**
     * Returns the JVM's thread dump, with locks and deadlocks. Blocks until the JVM responds, or until this thread is
     * interrupted.
     *
     * @param timeout how long the JVM may take to open its socket
     */
    static String of(long pid, Duration timeout) throws IOException, InterruptedException {
        if (ProcessIdentity.of(pid).filter(ProcessIdentity::isPaused).isPresent()) {
            throw CommandFailure.failed("process " + pid + " is stopped by a signal");
        }
        // A JVM opens its attach socket when it gets a SIGQUIT. That signal would kill a process that is not a JVM.
        if (!Processes.isJava(pid)) {
            throw CommandFailure.failed("process " + pid + " is not a JVM");
        }
        Path process = Path.of("/proc", Long.toString(pid));
        boolean hasProc = Files.exists(process);
        Path temporary = hasProc ? process.resolve("root/tmp") : Path.of(System.getProperty("java.io.tmpdir"));
        String ownPid = hasProc ? pidInOwnNamespace(process) : Long.toString(pid);
        Path socket = temporary.resolve(".java_pid" + ownPid);
        if (!Files.exists(socket)) {
            openSocket(pid, temporary.resolve(".attach_pid" + ownPid), socket, timeout);
        }
        if (hasProc && !Files.getOwner(socket, NOFOLLOW_LINKS).equals(Files.getOwner(process))) {
            throw CommandFailure.failed(socket + " belongs to another user than the process");
        }
        return request(socket);
    }

    /** Returns the pid that the process itself sees. In a container, that is the pid in the innermost pid namespace. */
    private static String pidInOwnNamespace(Path process) throws IOException {
        return Files.readAllLines(process.resolve("status")).stream()
                .filter(line -> line.startsWith("NSpid:"))
                .map(line -> line.substring(line.lastIndexOf('\t') + 1))
                .findFirst()
                .orElse(String.valueOf(process.getFileName()));
    }

    /** Makes the JVM open its attach socket, by sending SIGQUIT while the trigger file exists. */
    private static void openSocket(long pid, Path trigger, Path socket, Duration timeout)
            throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        Files.deleteIfExists(trigger);
        Files.createFile(trigger);
        try {
            // Minimal systems have no kill program, so the shell's builtin is used.
            Processes.run(timeout, "sh", "-c", "kill -s QUIT " + pid);
            while (!Files.exists(socket)) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw CommandFailure.failed("process " + pid + " has not opened " + socket + " in time");
                }
                Thread.sleep(POLL_INTERVAL_MS);
            }
        } finally {
            Files.deleteIfExists(trigger);
        }
    }

    private static String request(Path socket) throws IOException {
        try (SocketChannel jvm = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            jvm.write(UTF_8.encode(REQUEST));
            String response = new String(Channels.newInputStream(jvm).readAllBytes(), UTF_8);
            if (!response.startsWith(SUCCESS)) {
                throw CommandFailure.failed("the JVM refused the request: " + response.strip());
            }
            return response.substring(SUCCESS.length());
        }
    }
}
