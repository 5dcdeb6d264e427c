package io.raftlog.tools.console.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.Security;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The bounds of sessions. The clients only count how many of them are open. */
class SessionsTest {
    private static final InetAddress BROWSER = InetAddress.getLoopbackAddress();

    private final AtomicInteger open = new AtomicInteger();
    private Instant now = Instant.EPOCH;
    private final Sessions sessions =
            new Sessions(() -> ClientConfig.of("127.0.0.1:1"), config -> connect(), () -> now);

    private RaftlogClient connect() {
        open.incrementAndGet();
        Class<?>[] types = {RaftlogClient.class, Admin.class, Security.class};
        return (RaftlogClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), types, (proxy, method, arguments) -> switch (method.getName()) {
                    case "close" -> open.decrementAndGet();
                    case "equals" -> System.identityHashCode(proxy) == System.identityHashCode(arguments[0]);
                    default -> proxy;
                });
    }

    @Test
    void clientsAreBoundedAndAllAreClosed() {
        for (int i = 0; i < 3 * Sessions.MAX_SESSIONS; i++) {
            sessions.logIn(BROWSER, "user-" + i, "password");
        }
        assertThat(open).hasValue(Sessions.MAX_SESSIONS);

        sessions.close();

        assertThat(open).hasValue(0);
    }

    @Test
    void oneUserCannotEndTheSessionsOfOthers() {
        String ann = sessions.logIn(BROWSER, "ann", "password");

        for (int i = 0; i < 3 * Sessions.MAX_SESSIONS; i++) {
            sessions.logIn(BROWSER, "eve", "password");
        }

        assertThat(sessions.withCookie(ann)).isPresent();
        assertThat(open).hasValue(1 + Sessions.MAX_SESSIONS_PER_USER);
    }

    @Test
    void onlyIdleSessionsExpire() {
        String idle = sessions.logIn(BROWSER, "ann", "password");
        String used = sessions.logIn(BROWSER, "bob", "password");
        now = now.plus(Sessions.MAX_IDLE);
        assertThat(sessions.withCookie(used)).isPresent();
        now = now.plusSeconds(1);

        sessions.endIdle();

        assertThat(sessions.withCookie(idle)).isEmpty();
        assertThat(sessions.withCookie(used)).isPresent();
        assertThat(open).hasValue(1);
    }

    @Test
    void basicAuthenticationReusesAClientOnlyForTheSamePassword() {
        sessions.withPassword(BROWSER, "ann", "password");
        sessions.withPassword(BROWSER, "ann", "password");
        assertThat(open).hasValue(1);

        sessions.withPassword(BROWSER, "ann", "another");

        assertThat(open).hasValue(2);
    }

    @Test
    void theClusterChecksAnApiPasswordAgainEachMinute() {
        String browser = sessions.logIn(BROWSER, "ann", "password");

        for (int minute = 0; minute < 2 * Sessions.MAX_SESSIONS_PER_USER; minute++) {
            Session before = sessions.withPassword(BROWSER, "ann", "password");
            now = now.plusSeconds(60);
            assertThat(sessions.withPassword(BROWSER, "ann", "password").watch())
                    .isNotSameAs(before.watch());
        }

        assertThat(sessions.withCookie(browser)).isPresent();
    }
}
