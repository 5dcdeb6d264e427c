package io.raftlog.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.Acl;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that users cannot push evidence out of the audit log with requests that succeed. */
class AuditFloodTest {
    private static final Caller STRANGER = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection");

    private final List<String> lines = new ArrayList<>();
    private final AuditLog log = new AuditLog(
            1, () -> Instant.EPOCH, text -> lines.addAll(text.lines().toList()));

    @Test
    void loginsAndDryRunsGetFewLinesAndHideNoFailedLogin() {
        List<String> users = List.of("User:ann", "User:bob");
        for (String user : users) {
            Caller caller = STRANGER.loggedIn(user, false);
            for (int i = 0; i < 2 * AuditLog.MAX_SUCCESSES_PER_SOURCE; i++) {
                log.loggedIn(caller.withClientId("client" + i), "password");
                Action create = Action.of(Acl.Operation.CREATE, Acl.ResourceType.TOPIC, "own" + i);
                log.decided(caller, "CreateTopic", AuditLog.Result.ALLOWED, create, "a rule");
            }
            log.write();
        }
        log.loginFailed(STRANGER, "admin", "password", "wrong password");
        log.write();

        assertThat(lines.get(lines.size() - 1)).contains("wrong password");
        assertThat(lines.size()).isEqualTo(users.size() * 2 * (AuditLog.MAX_SUCCESSES_PER_SOURCE + 1) + 1);
        assertThat(log.lost()).isZero();
    }
}
