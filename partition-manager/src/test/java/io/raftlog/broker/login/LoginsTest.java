package io.raftlog.broker.login;

import static io.raftlog.broker.login.LoginThrottle.MAX_WAIT;
import static io.raftlog.broker.login.LoginThrottle.PERMITS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.AuditLog;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.ScramCredential;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Time stands still here, so a failed guess keeps its permit, and no failure is answered. */
class LoginsTest {
    private static final AccessImage NEW = accessWith("new");

    private final Caller stranger = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection", "default", true);
    private final BlockingQueue<Duration> delays = new LinkedBlockingQueue<>();
    private volatile AccessImage access = NEW;
    private Logins logins;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        NodeConfig config = NodeConfig.of(Map.of(
                "cluster.id", "c", "node.id", "1", "data.dir", folder.toString(), "cluster.nodes", "1@127.0.0.1:9501"));
        logins = new Logins(
                NodeSecurity.load(config, InstantSource.system()),
                () -> access,
                () -> Logins.Freshness.CURRENT,
                Optional.empty(),
                new AuditLog(1, InstantSource.system(), lines -> {}),
                (delay, action) -> {
                    delays.add(delay);
                    return () -> {};
                },
                InstantSource.system());
    }

    @AfterEach
    void stop() {
        logins.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"user", "unknown"})
    void anyNumberOfClientsWithAnOldPasswordCountAsOneGuess(String user) throws Exception {
        for (int i = 0; i < 2_000; i++) {
            assertThat(tryWrong(user, "old")).isNotEqualTo(MAX_WAIT);
        }

        assertThat(logins.password(stranger, "user", "new").get(30, SECONDS).isValid())
                .isTrue();
    }

    /** Otherwise a guesser could test passwords against the remembered ones without any limit. */
    @Test
    void distinctGuessesUseUpThePermitsAndARepeatedOneWaitsLikeAnyOther() throws Exception {
        for (int i = 0; i < PERMITS; i++) {
            assertThat(tryWrong("user", "guess " + i)).isNotEqualTo(MAX_WAIT);
        }

        assertThat(tryWrong("user", "guess 0")).isEqualTo(MAX_WAIT);
        assertThat(logins.password(stranger, "user", "new")).isNotDone();
    }

    @Test
    void aPasswordThatWasWrongWorksOnceItIsSet() throws Exception {
        tryWrong("user", "next");

        access = accessWith("next");

        assertThat(logins.password(stranger, "user", "next").get(30, SECONDS).isValid())
                .isTrue();
    }

    /** Returns the delay of the login's failure, or the longest wait if it has no permit. */
    private Duration tryWrong(String user, String password) throws InterruptedException {
        CompletableFuture<Session> login = logins.password(stranger, user, password);
        Duration delay = Objects.requireNonNull(delays.poll(30, SECONDS));
        assertThat(login).isNotDone();
        return delay;
    }

    private static AccessImage accessWith(String password) {
        return ScramChallengeTest.accessWith(
                ScramCredential.ofPassword(password).get(0));
    }
}
