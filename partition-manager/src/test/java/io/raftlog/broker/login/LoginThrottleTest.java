package io.raftlog.broker.login;

import static io.raftlog.broker.login.LoginThrottle.FAILURE_INTERVAL;
import static io.raftlog.broker.login.LoginThrottle.MAX_WAIT;
import static io.raftlog.broker.login.LoginThrottle.PERMITS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.protocol.ErrorCode;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LoginThrottleTest {
    private record Due(long atNanos, long sequence, Runnable action) {}

    private final Queue<Due> alarms =
            new PriorityQueue<>(Comparator.comparingLong(Due::atNanos).thenComparingLong(Due::sequence));
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final LoginThrottle throttle = new LoginThrottle(thread::add, 1, this::schedule, () -> this.nowNanos);
    private long nowNanos;
    private long scheduled;
    private int guesses;

    @Test
    void aGuesserThatNeverWaitsGetsOneGuessPerIntervalAfterItsPermits() throws Exception {
        for (int interval = 0; interval < 100; interval++) {
            List<CompletableFuture<Void>> connections = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                connections.add(new CompletableFuture<>());
                guess("2001:db8::" + (i + 1), "user-" + i, connections.get(i));
            }
            advance(FAILURE_INTERVAL);
            connections.forEach(closed -> closed.complete(null));
        }

        assertThat(guesses).isBetween(100, PERMITS + 100);
    }

    @Test
    void theRightPasswordIsNotDelayedWhileItsAddressHasPermits() throws Exception {
        CompletableFuture<String> wrong = guess("10.0.0.1", "shop", new CompletableFuture<>());

        assertThat(login("10.0.0.1", "shop")).isCompletedWithValue("in");
        assertThat(wrong).isNotDone();
        advance(FAILURE_INTERVAL);
        assertThat(wrong).isCompletedExceptionally();
    }

    @Test
    void aFloodDelaysAnotherUserOfItsAddressByOneTurnAndAnotherAddressNotAtAll() throws Exception {
        for (int i = 0; i < 2_000; i++) {
            guess("10.0.0.1", "admin", new CompletableFuture<>());
        }

        CompletableFuture<String> neighbour = login("10.0.0.1", "shop");
        assertThat(login("10.0.0.2", "admin")).isCompletedWithValue("in");
        assertThat(neighbour).isNotDone();
        advance(FAILURE_INTERVAL.multipliedBy(2));
        assertThat(neighbour).isCompletedWithValue("in");
    }

    @Test
    void aFleetRestartsAtOnceBesideOneWithAWrongPasswordBehindTheSameAddress() throws Exception {
        for (int i = 0; i < 300; i++) {
            guess("10.0.0.1", "stale", new CompletableFuture<>());
        }
        List<CompletableFuture<String>> fleet = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            fleet.add(login("10.0.0.1", "shop"));
        }

        advance(FAILURE_INTERVAL.multipliedBy(2));

        assertThat(fleet).allSatisfy(pod -> assertThat(pod).isCompletedWithValue("in"));
        assertThat(guesses).isEqualTo(PERMITS + 2);
    }

    /** A SCRAM proof differs in each exchange, so nothing tells these clients from guessers. */
    @Test
    void aNewPasswordGetsItsTurnAmongClientsOfItsUserThatKeepTryingTheOldOne() throws Exception {
        InetAddress address = InetAddress.getByName("10.0.0.1");
        for (int i = 0; i < 250; i++) {
            retryForever(address);
        }

        List<CompletableFuture<String>> renewed = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            advance(Duration.ofMillis(1_234));
            renewed.add(login("10.0.0.1", "shop"));
        }
        advance(MAX_WAIT);

        assertThat(renewed).allSatisfy(pod -> assertThat(pod).isCompletedWithValue("in"));
        assertThat((long) guesses).isLessThanOrEqualTo(PERMITS + nowNanos / FAILURE_INTERVAL.toNanos());
    }

    private void retryForever(InetAddress address) {
        guess(address, "shop", new CompletableFuture<>())
                .whenComplete((value, failure) -> schedule(Duration.ofMillis(50), () -> retryForever(address)));
    }

    @Test
    void invalidTokensDelayOnlyThemselves() {
        List<CompletableFuture<String>> invalid = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            invalid.add(throttle.checkSigned(() -> {
                throw new RejectedLogin(Rejection.INVALID_TOKEN, "");
            }));
        }

        assertThat(throttle.checkSigned(() -> CompletableFuture.completedFuture("in")))
                .isCompletedWithValue("in");
        assertThat(invalid).noneMatch(CompletableFuture::isDone);
        advance(FAILURE_INTERVAL);
        assertThat(invalid).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void aLoginThatGetsNoPermitIsToldToRetryAndItsAddressRecovers() throws Exception {
        for (int i = 0; i < 500; i++) {
            guess("10.0.0.1", "shop", new CompletableFuture<>());
        }
        CompletableFuture<String> late = login("10.0.0.1", "shop");

        advance(MAX_WAIT);
        assertThat(late.handle(
                        (value, failure) -> RequestException.unwrap(failure).code()))
                .isCompletedWithValue(ErrorCode.BUSY);
        advance(FAILURE_INTERVAL.multipliedBy(PERMITS));
        assertThat(alarms).isEmpty();
        assertThat(login("10.0.0.1", "shop")).isCompletedWithValue("in");
    }

    @Test
    void addressesTakeTurnsOnTheThreads() throws Exception {
        List<String> order = new ArrayList<>();
        for (String address : List.of("10.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.2")) {
            throttle.compute(InetAddress.getByName(address), () -> order.add(address));
        }

        assertThat(thread).hasSize(1);
        thread.remove().run();
        assertThat(order).containsExactly("10.0.0.1", "10.0.0.2", "10.0.0.1", "10.0.0.1");
    }

    private CompletableFuture<String> guess(String address, String user, CompletableFuture<?> closed)
            throws UnknownHostException {
        return guess(InetAddress.getByName(address), user, closed);
    }

    private CompletableFuture<String> guess(InetAddress address, String user, CompletableFuture<?> closed) {
        return throttle.check(address, user, closed, () -> {
            guesses++;
            throw new RejectedLogin(Rejection.WRONG_PASSWORD, "");
        });
    }

    private CompletableFuture<String> login(String address, String user) throws UnknownHostException {
        return throttle.check(
                InetAddress.getByName(address),
                user,
                new CompletableFuture<>(),
                () -> CompletableFuture.completedFuture("in"));
    }

    private RequestTimer.Alarm schedule(Duration delay, Runnable action) {
        var due = new Due(nowNanos + delay.toNanos(), scheduled++, action);
        alarms.add(due);
        return () -> alarms.remove(due);
    }

    private void advance(Duration time) {
        long end = nowNanos + time.toNanos();
        while (!alarms.isEmpty() && alarms.element().atNanos() <= end) {
            Due due = alarms.remove();
            nowNanos = due.atNanos();
            due.action().run();
        }
        nowNanos = end;
    }
}
