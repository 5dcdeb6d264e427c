package io.raftlog.tools.console.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FailedLoginsTest {
    private final List<String> log = new ArrayList<>();
    private long nanos;
    private final FailedLogins logins = new FailedLogins(log::add, () -> nanos);

    @Test
    void guessingOneUserIsLoggedAndSlowsDownNobodyElse() {
        assertThat(checkedGuesses("192.0.2.1", i -> "ann")).isEqualTo(FailedLogins.BURST_PER_USER);

        assertThat(log).isNotEmpty().allMatch(line -> line.contains("192.0.2.1 as user \"ann\""));
        for (int i = 0; i < 100; i++) {
            assertThat(logins.attempt(address("192.0.2.1"), "bob", () -> "session"))
                    .isNotEmpty();
            assertThat(logins.attempt(address("192.0.2.2"), "ann", () -> "session"))
                    .isNotEmpty();
        }
        nanos += TimeUnit.SECONDS.toNanos(3);
        assertThat(checkedGuesses("192.0.2.1", i -> "ann")).isEqualTo(3);
    }

    @Test
    void neitherOtherNamesNorOtherAddressesOfANetworkGiveMoreGuesses() {
        assertThat(checkedGuesses("2001:db8::1", i -> "user" + i)).isEqualTo(FailedLogins.BURST_PER_ADDRESS);
        assertThat(checkedGuesses("2001:db8::2", i -> "other" + i)).isZero();
    }

    private int checkedGuesses(String from, IntFunction<String> users) {
        var checked = new AtomicInteger();
        IntStream.range(0, 100)
                .forEach(i -> assertThatThrownBy(() -> logins.attempt(address(from), users.apply(i), () -> {
                            checked.incrementAndGet();
                            throw CommandFailure.of(ErrorCode.AUTHENTICATION_FAILED, "wrong");
                        }))
                        .isInstanceOf(CommandFailure.class));
        return checked.get();
    }

    private static InetAddress address(String literal) {
        return new InetSocketAddress(literal, 0).getAddress();
    }
}
