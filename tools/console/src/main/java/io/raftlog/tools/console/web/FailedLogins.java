package io.raftlog.tools.console.web;

import io.raftlog.budget.TokenBuckets;
import io.raftlog.common.ThrottledLog;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Logs and limits the wrong passwords of each browser's address, because the nodes see only the console's. One user name
 * gets a part of its address's rate, so a script with an old password does not lock out the others behind a NAT.
 *
 * <p>Thread-safe.
 */
final class FailedLogins {
    /** Logins in progress count as failed, so this is more than the console has threads. */
    static final int BURST_PER_USER = 20;

    static final int BURST_PER_ADDRESS = 2 * BURST_PER_USER;

    /** One host usually has a whole /64 network of IPv6. */
    private static final int IPV6_PREFIX_BYTES = 8;

    private record Guesser(ByteBuffer network, String user) {}

    private final TokenBuckets<Guesser> byUser;
    private final TokenBuckets<ByteBuffer> byAddress;
    private final ThrottledLog log;

    FailedLogins(Consumer<String> log, LongSupplier nanoTime) {
        this.byUser = new TokenBuckets<>(BURST_PER_USER, /* tokensPerSecond= */ 1, nanoTime);
        this.byAddress = new TokenBuckets<>(BURST_PER_ADDRESS, /* tokensPerSecond= */ 2, nanoTime);
        this.log = new ThrottledLog(log, nanoTime);
    }

    /** Runs a login. Throws {@link CommandFailure} instead if too many from its address have failed. */
    <T> T attempt(InetAddress address, String user, Supplier<T> login) {
        byte[] bytes = address.getAddress();
        var guesser = new Guesser(
                ByteBuffer.wrap(bytes, 0, Math.min(bytes.length, IPV6_PREFIX_BYTES)), Names.printable(user));
        if (!tryAcquire(guesser)) {
            report(address, guesser, "too many failed logins");
            throw CommandFailure.of(
                    ErrorCode.BUSY, "too many logins from your address have failed", "try again shortly");
        }
        try {
            T session = login.get();
            refund(guesser);
            return session;
        } catch (RuntimeException e) {
            if (ErrorReport.of(e).code().equals(ErrorCode.AUTHENTICATION_FAILED.label())) {
                report(address, guesser, "wrong user name or password");
            } else {
                refund(guesser);
            }
            throw e;
        }
    }

    private synchronized boolean tryAcquire(Guesser guesser) {
        if (!byAddress.tryAcquire(guesser.network(), 1)) {
            return false;
        }
        if (!byUser.tryAcquire(guesser, 1)) {
            byAddress.refund(guesser.network(), 1);
            return false;
        }
        return true;
    }

    private synchronized void refund(Guesser guesser) {
        byUser.refund(guesser, 1);
        byAddress.refund(guesser.network(), 1);
    }

    private void report(InetAddress address, Guesser guesser, String cause) {
        log.log(
                cause,
                guesser.network(),
                () -> "the console turned away the client at " + address.getHostAddress() + " as user \""
                        + guesser.user() + "\": " + cause);
    }
}
