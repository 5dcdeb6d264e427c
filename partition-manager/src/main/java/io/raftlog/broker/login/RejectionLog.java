package io.raftlog.broker.login;

import io.raftlog.protocol.Names;
import java.net.InetAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Tells the operator why clients are not let in. A rejected client reconnects at once, so a cause is logged once a
 * minute for each address and user. Each cause has its own limit, so a flood of one cannot hide the others.
 *
 * <p>Thread-safe.
 */
final class RejectionLog {
    static final Duration INTERVAL = Duration.ofMinutes(1);
    static final int MAX_LINES_PER_CAUSE = 10;

    private static final int MAX_DETAIL_LENGTH = 300;

    private record Client(InetAddress address, String user) {}

    /** What was logged for one cause in the current interval. */
    private static final class Logged {
        private final Set<Client> clients = new HashSet<>();
        private long sinceNanos;
        private long suppressed;
    }

    private final Consumer<String> log;
    private final LongSupplier nanoTime;
    private final Map<Rejection, Logged> logged = new EnumMap<>(Rejection.class);

    RejectionLog(Consumer<String> log, LongSupplier nanoTime) {
        this.log = log;
        this.nanoTime = nanoTime;
    }

    /**
     * @param user the name that the client has claimed; empty if none
     * @param detail may contain text of the client
     */
    void report(InetAddress address, String listener, String user, Rejection rejection, String detail) {
        long suppressed;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            Logged cause = logged.computeIfAbsent(rejection, first -> new Logged());
            if (cause.clients.isEmpty() || now - cause.sinceNanos >= INTERVAL.toNanos()) {
                cause.clients.clear();
                cause.sinceNanos = now;
            }
            if (cause.clients.size() >= MAX_LINES_PER_CAUSE || !cause.clients.add(new Client(address, user))) {
                cause.suppressed++;
                return;
            }
            suppressed = cause.suppressed;
            cause.suppressed = 0;
        }
        log.accept("turned away the client at " + address.getHostAddress() + " on listener " + listener
                + (user.isEmpty() ? "" : " as user \"" + Names.printable(user) + "\"")
                + ": " + rejection.cause()
                + (detail.isEmpty() ? "" : ": " + Names.escaped(shortened(detail)))
                + (suppressed == 0 ? "" : " (and " + suppressed + " more times since the last such line)"));
    }

    private static String shortened(String detail) {
        return detail.length() <= MAX_DETAIL_LENGTH ? detail : detail.substring(0, MAX_DETAIL_LENGTH) + "…";
    }
}
