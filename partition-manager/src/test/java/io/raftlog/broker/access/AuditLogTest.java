package io.raftlog.broker.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.broker.access.AuditLog.Result;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
    private static final Caller STRANGER = Caller.anonymous(InetAddress.getLoopbackAddress(), "connection");
    private static final Pattern COUNT = Pattern.compile(".*,\"count\":(\\d+)}");

    private final List<String> lines = new ArrayList<>();
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private boolean diskFull;
    private final AuditLog log = new AuditLog(7, () -> now, text -> {
        if (diskFull) {
            throw new IOException("no space left");
        }
        lines.addAll(text.lines().toList());
    });

    @Test
    void anEventIsWrittenAtOnceAndItsRepetitionsAfterAMinute() {
        for (int i = 0; i < 5; i++) {
            log.loginFailed(STRANGER.withClientId("app"), "alice", "PLAIN", "wrong password");
        }
        log.write();
        assertThat(lines).containsExactly("""
                {"time":"2026-01-01T00:00:00Z","node":7,"result":"login_failed","principal":"User:ANONYMOUS",\
                "address":"127.0.0.1","listener":"default","client_id":"app","user":"alice","mechanism":"PLAIN",\
                "cause":"wrong password","count":1}""");

        now = now.plus(AuditLog.WINDOW);
        log.write();
        assertThat(lines).hasSize(2).last().asString().endsWith("\"wrong password\",\"count\":4}");
    }

    @Test
    void aConsumerWithoutAMemberGetsALineADayButEachResetGetsItsOwn() {
        Action commit = Action.of(Operation.READ, ResourceType.GROUP, "billing");
        int commits = 50 * 60 * 12;
        for (int i = 0; i < commits; i++) {
            log.admitChange(STRANGER.withClientId("consumer"), false, "OffsetCommit", Result.ALLOWED, commit, "");
            if (i % 120 == 0) {
                log.admitChange(STRANGER.withClientId("tool"), false, "OffsetCommit", Result.ALLOWED, commit, "");
            }
            now = now.plusSeconds(5);
            log.write();
        }
        log.close();

        assertThat(lines).filteredOn(line -> line.contains("\"tool\"")).hasSize(300);
        assertThat(lines).filteredOn(line -> line.contains("\"consumer\"")).hasSize(3);
        assertThat(lines.stream()
                        .mapToInt(line -> Integer.parseInt(COUNT.matcher(line).replaceAll("$1")))
                        .sum())
                .isEqualTo(commits + 300);
    }

    @Slow("writes thousands of lines")
    @Test
    void aFleetOfConsumersWithoutMembersIsNotThrottledAndTakesALineEach() {
        int consumers = 10 * AuditLog.MAX_EVENTS;
        for (int round = 0; round < 4; round++) {
            for (int i = 0; i < consumers; i++) {
                Action commit = Action.of(Operation.READ, ResourceType.GROUP, "group-" + i);
                assertThat(log.admitChange(STRANGER, false, "OffsetCommit", Result.ALLOWED, commit, ""))
                        .isTrue();
            }
            now = now.plusSeconds(90);
            log.write();
        }

        assertThat(lines).hasSize(consumers);
    }

    @Test
    void aNameForgesNoLineAndNoField() {
        log.loginFailed(STRANGER, "a\\\",\"result\":\"ok\"}\r\n{\u2028\u0085\u001b", "PLAIN", "x".repeat(100_000));
        log.write();

        assertThat(lines)
                .singleElement()
                .asString()
                .hasSizeLessThan(1_000)
                .matches("\\{(\"\\w+\":(\\d+|\"([ !#-\\[\\]-~]|\\\\.)*+\"),?)+}")
                .containsOnlyOnce(",\"result\":");
    }

    @Test
    void aFloodOfRefusalsIsCountedInFullAndPushesNoChangeOut() {
        int refusals = 0;
        for (int user = 0; user < 20; user++) {
            for (int guess = 0; guess < 2 * AuditLog.MAX_REFUSALS_PER_SOURCE; guess++, refusals++) {
                log.loginFailed(STRANGER.loggedIn("User:" + user, false), "guess" + guess, "PLAIN", "unknown user");
            }
        }
        log.changed(STRANGER, "CreateUser", "created user shop");
        log.changed(STRANGER, "CreateUser", "created user shop");
        log.close();

        assertThat(lines).hasSizeLessThan(AuditLog.MAX_EVENTS);
        assertThat(lines).filteredOn(line -> line.contains("\"User:0\"")).hasSize(AuditLog.MAX_REFUSALS_PER_SOURCE + 2);
        assertThat(lines).filteredOn(line -> line.contains("created user shop")).hasSize(2);
        assertThat(lines.stream()
                        .mapToLong(line -> Long.parseLong(COUNT.matcher(line).replaceAll("$1")))
                        .sum())
                .isEqualTo(refusals + 2);
        assertThat(log.total(Result.LOGIN_FAILED)).isEqualTo(refusals);
    }

    @Test
    void linesThatCannotBeWrittenAreReportedLater() {
        log.loggedIn(STRANGER, "certificate");
        diskFull = true;
        assertThatThrownBy(log::write).isInstanceOf(UncheckedIOException.class);

        diskFull = false;
        log.write();
        log.write();
        assertThat(log.lost()).isEqualTo(1);
        assertThat(lines).singleElement().asString().endsWith("\"result\":\"lost\",\"count\":1}");
    }

    @Test
    void theFilesAreRotatedAndOnlyTheirOwnerCanReadThem(@TempDir Path directory) throws IOException {
        var file = new AuditFile(directory, 4);
        for (int i = 0; i < 21; i++) {
            file.append(i % 10 + "\n");
        }

        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files)
                    .hasSize(AuditFile.OLD_FILES + 1)
                    .allSatisfy(path -> assertThat(Files.getPosixFilePermissions(path))
                            .isEqualTo(PosixFilePermissions.fromString("rw-------")));
        }
        assertThat(directory.resolve("audit.log")).hasContent("0\n");
        assertThat(directory.resolve("audit.log.1")).hasContent("8\n9\n");
    }

    @Test
    void aTornLineDoesNotSpoilTheNext(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve(AuditFile.NAME), "{\"ti");
        new AuditFile(directory).append("{}\n");

        assertThat(directory.resolve(AuditFile.NAME)).hasContent("{\"ti\n{}\n");
    }
}
