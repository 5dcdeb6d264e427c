package io.raftlog.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.Acl;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that users cannot push evidence out of the audit log with requests that succeed. */
class AuditFloodTest {
    private static final Caller STRANGER = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection");

    private final List<String> lines = new ArrayList<>();
    private long nanos;
    private final AuditLog log = new AuditLog(
            1,
            () -> Instant.EPOCH,
            () -> nanos,
            text -> lines.addAll(text.lines().toList()));

    @Test
    void loginsGetFewLinesAndHideNoFailedLogin() {
        List<String> users = List.of("User:ann", "User:bob");
        for (String user : users) {
            Caller caller = STRANGER.loggedIn(user, false);
            for (int i = 0; i < 2 * AuditLog.MAX_LOGINS_PER_SOURCE; i++) {
                log.loggedIn(caller.withClientId("client" + i), "password");
            }
            log.write();
        }
        log.loginFailed(STRANGER, "admin", "password", "wrong password");
        log.write();

        assertThat(lines.get(lines.size() - 1)).contains("wrong password");
        assertThat(lines.size()).isEqualTo(users.size() * (AuditLog.MAX_LOGINS_PER_SOURCE + 1) + 1);
        assertThat(log.lost()).isZero();
    }

    @Test
    void aFloodOfChangesIsThrottledAloneAndEachAdmittedOneHasItsLine() {
        int admitted = 0;
        while (delete("User:eve", "t" + admitted)) {
            admitted++;
        }
        log.write();

        assertThat(lines.size()).isEqualTo(admitted).isGreaterThan(30_000);
        assertThat(lines.stream().mapToInt(String::length).sum()).isLessThan(AuditLog.CHANGE_BURST_BYTES);
        assertThat(delete("User:eve", "payroll")).isFalse();
        assertThat(delete("User:ann", "payroll")).isTrue();
        nanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(delete("User:eve", "payroll")).isTrue();
    }

    @Test
    void changesThatOutrunTheWriterAreNotLost() {
        for (int i = 0; i < 2 * AuditLog.MAX_EVENTS; i++) {
            log.changed(STRANGER, "AlterAcls", "added the ACL " + i);
        }
        log.write();

        assertThat(lines.size()).isEqualTo(2 * AuditLog.MAX_EVENTS);
    }

    private boolean delete(String principal, String topic) {
        Action delete = Action.of(Acl.Operation.DELETE, Acl.ResourceType.TOPIC, topic);
        return log.admitChange(
                STRANGER.loggedIn(principal, false), false, "DeleteTopic", AuditLog.Result.ALLOWED, delete, "a rule");
    }
}
