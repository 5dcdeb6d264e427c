package io.raftlog.verify.nodelog;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.FaultKind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the classification of log records, with examples from real runs with all faults. */
class NodeLogCheckerTest {
    private static final int NODE = 2;
    private static final Instant FAULT = Instant.parse("2026-11-21T03:41:30Z");
    private static final Instant RECOVERED = Instant.parse("2026-11-21T03:41:45Z");

    /** An example record for each explanation. */
    private static final Map<Explanation, String> EXPLAINED = Map.ofEntries(
            entry(Explanation.DISK_FAILED, """
            2026-11-21T03:41:36.394Z ERROR [raftlog-halt] i.r.broker.halt.NotedHalt: this node stops: flush up to entry 1287 failed
            java.io.UncheckedIOException: java.io.IOException: Input/output error
            	at io.raftlog.partition.PartitionStateMachine.withFiles(PartitionStateMachine.java:40)
            Caused by: java.io.IOException: Input/output error
            	at java.base/sun.nio.ch.FileDispatcherImpl.force0(Native Method)
            	... 13 common frames omitted
            """),
            entry(Explanation.DISK_FILLED_UP, """
            2026-11-21T03:41:36.996Z ERROR [raftlog-halt] i.r.broker.halt.NotedHalt: this node stops: writing the Raft log failed
            java.io.IOException: No space left on device
            	at java.base/sun.nio.ch.FileDispatcherImpl.write0(Native Method)
            """),
            entry(Explanation.DAMAGE_FOUND_AT_START, """
            2026-11-21T03:41:40.672Z ERROR [main] i.raftlog.raft.gate.StartGate: Raft group 75bd87bc-1302-4180-b92d-68f000000003 \
            is quarantined: the Raft log in /n/data/raft/75bd87bc-1302-4180-b92d-68f000000003 ends with entry 10849 of \
            term 20 (no damage seen), but the durable mark records entry 11329 of term 23
            """),
            entry(Explanation.DAMAGE_FOUND_BY_COMPACTION, """
            2026-11-21T03:41:40.672Z ERROR [log-cleaner] i.r.b.s.CompactionScheduler: verify.compacted/1 cannot be compacted; \
            will try again in 1 s
            io.raftlog.log.disk.CorruptLogException: /n/00000000000000000000.log at byte 61: the batch at offset 7 has a wrong CRC
            """),
            entry(Explanation.COMPACTION_NOT_FORCED, """
            2026-11-21T03:41:40.672Z ERROR [log-cleaner] i.r.b.s.CompactionScheduler: verify.compacted/1 cannot be compacted; \
            will try again in 1 s
            java.io.IOException: Input/output error
            """),
            entry(Explanation.LAST_CHECKPOINT_NOT_FORCED, """
            2026-11-21T03:41:40.672Z WARN  [n4@verify-churn-1/1-StateMachineUpdater] o.a.r.s.i.StateMachineUpdater: \
            n4@verify-churn-1/1-StateMachineUpdater: Failed to close RatisLogBackedStateMachine RatisLogBackedStateMachine-128:n4:verify-churn-1/1
            java.lang.IllegalStateException: last checkpoint failed
            Caused by: java.lang.IllegalStateException: the records in /n could not be forced
            Caused by: java.io.IOException: Input/output error
            """),
            entry(Explanation.COMPACTION_ON_A_FULL_DISK, """
            2026-11-21T03:41:40.672Z ERROR [log-cleaner] i.r.b.s.CompactionScheduler: verify.compacted/1 cannot be compacted; \
            will try again in 1 s
            java.nio.file.FileSystemException: /n/00000000000000000000.log.cleaned: No space left on device
            """),
            entry(Explanation.GROUP_TIMER_NOT_COMMITTED, """
            2026-11-21T03:41:31.635Z ERROR [raftlog-groups-0] o.a.k.c.c.r.CoordinatorTimerImpl: [consumer groups \
            topic=consumer-groups partition=0] The write event Timeout(key=join-verify) for the timer join-verify failed due to \
            CoordinatorWriteEvent(name=Timeout(key=join-verify)) timed out after 5000ms. Ignoring it.\s
            org.apache.kafka.common.errors.TimeoutException: CoordinatorWriteEvent(name=Timeout(key=join-verify)) timed out after 5000ms
            """),
            entry(Explanation.PREVIOUS_HALT_LOGGED, """
            2026-11-21T03:51:21.716Z WARN  [main] i.r.broker.storage.HaltHistory: before this start, node 3 stopped itself at \
            2026-11-21T03:41:38.801793323Z: writing the Raft log failed: org.apache.ratis.server.raftlog.RaftLogIOException: Log \
            already failed at index 380 for task StartLogSegment:380; caused by java.io.IOException: No space left on device
            """),
            entry(Explanation.PREVIOUS_HALT_PRINTED, """
            node 3 of local-b8cc5b20  pid 7992  127.0.0.1:22803  ready in 3.1 s  data /n/data
              before: node 3 stopped itself at 2026-11-21T03:41:38.801793323Z: writing the Raft log failed: \
            org.apache.ratis.server.raftlog.RaftLogIOException: Log already failed at index 380 for task StartLogSegment:380; \
            caused by java.io.IOException: No space left on device
            """),
            entry(Explanation.DAMAGE_FOUND_BY_READING, """
            2026-11-21T03:41:32.087Z ERROR [raftlog-scrub] i.r.b.storage.ReplicaRepairer: the replica of verify/2 on this node is \
            damaged: /n/data/partitions/75bd87bc-1302-4180-b92d-68f000000003/00000000000000000000.log at byte 2556168: the batch \
            at offset 6514 has a wrong CRC
            """),
            entry(Explanation.APPEND_WHILE_A_REPLICA_CLOSES, """
            2026-11-21T03:54:37.409Z ERROR [raft-calls-39888] o.a.r.s.RaftServer$Division: n1@group-9D7B00000001: Failed \
            appendEntries* n3->n1#24-t70,previous=(t:70, i:27624),leaderCommit=27624,initializing? false,HEARTBEAT
            org.apache.ratis.protocol.exceptions.ServerNotReadyException: n1@group-9D7B00000001 is not in [STARTING, RUNNING]: \
            current state is CLOSING
            	at org.apache.ratis.server.impl.RaftServerImpl.lambda$assertLifeCycleState$7(RaftServerImpl.java:825)
            """),
            entry(Explanation.OFFSETS_AFTER_THEIR_TRANSACTION, """
            2026-11-21T03:41:36.871Z ERROR [raftlog-groups-0] o.a.k.c.c.r.CoordinatorRuntime: consumer groups: Failed to write \
            records to consumer-groups-0 due to an unexpected error: The producer attempted a transactional operation in an \
            invalid state..
            org.apache.kafka.common.errors.InvalidTxnStateException: The producer attempted a transactional operation in an \
            invalid state.
            """),
            entry(Explanation.DAMAGE_FOUND_BY_SENDING, """
            2026-11-21T03:41:40.672Z ERROR [raftlog-kafka-4-1] i.r.b.l.kafka.KafkaConnection: cannot serialize a FETCH response \
            of version 18; closing the connection of client consumer-66
            java.io.UncheckedIOException: /n/00000000000000000000.log at byte 422017: cannot be read: Input/output error
            Caused by: java.io.IOException: Input/output error
            """),
            entry(Explanation.STALE_DIRECTORY, """
            2026-11-21T03:41:40.672Z ERROR [raftlog-rollback-guard] i.raftlog.raft.gate.StartGate: Raft group verify/1 is \
            quarantined: node 3 remembers a later state of the data directory, so this is an older copy
            """),
            entry(Explanation.APPENDER_INTERRUPTED, """
            2026-11-21T13:29:50.387Z ERROR [n3@group-995D00000003->n1-PipelinedLogAppender-LogAppenderDaemon] \
            o.a.r.server.raftlog.RaftLog: n3@group-995D00000003-SegmentedRaftLog: Failed readStateMachineData for (t:68, i:44925), \
            STATEMACHINELOGENTRY, StateMachineLogEntryProto:99@client-496C822078CA
            java.lang.InterruptedException
            	at java.base/java.util.concurrent.CompletableFuture.reportGet(CompletableFuture.java:386)
            """));

    private static final String TWO_APPENDS_AT_ONCE = """
            2026-11-21T03:41:35.039Z ERROR [raft-calls-38862] o.a.r.s.RaftServer$Division: n3@group-9D7B00000003: Failed \
            appendEntries* n1->n3#1-t5,previous=(t:4, i:1098),leaderCommit=1097,initializing? false,HEARTBEAT
            java.lang.IllegalStateException: n3@group-9D7B00000003-SegmentedRaftLog: Already running a method by \
            Thread[raft-calls-44802,5,main], current=Thread[raft-calls-38862,5,main]
            	at org.apache.ratis.server.raftlog.RaftLogSequentialOps$Runner.runSequentially(RaftLogSequentialOps.java:82)
            """;

    @ParameterizedTest
    @EnumSource
    void everyExplanationMatchesItsExample(Explanation explanation) {
        LogRecord record = only(example(explanation));

        assertThat(checker(FaultKind.values()).explanation(record)).contains(explanation);
        assertThat(checker(FaultKind.values()).isUnexplained(record)).isFalse();
    }

    @Test
    void damageFoundWhileReadingForAFollowerIsExplained() {
        LogRecord record = only("""
            2026-11-21T03:41:40.672Z ERROR [replica-scrub] i.r.b.storage.ReplicaRepairer: the replica of verify/1 on this \
            node is damaged: the batch at offset 1400 of /n/data/partitions/224b does not match its Raft entry
            """);

        assertThat(checker(FaultKind.BIT_ROT).explanation(record)).contains(Explanation.DAMAGE_FOUND_BY_READING);
        assertThat(checker().explanation(record)).isEmpty();
    }

    /** The journal was damaged, and lost entries that the checkpoint covers. */
    @Test
    void damageBelowTheCheckpointIsExplained() {
        LogRecord record = only("""
            2026-11-21T03:41:40.672Z ERROR [main] i.raftlog.raft.gate.StartGate: Raft group 224bf13e-81d2-498c-9e64-c1d200000003 \
            is quarantined: in /n/data/raft/224bf13e-81d2-498c-9e64-c1d200000003, /n/data/raft/journal/partitions.0 at byte 23978: \
            record 1436 of the log does not continue record 1433; the damage lies before the end of the checkpoint
            """);

        assertThat(checker(FaultKind.TRUNCATE).explanation(record)).contains(Explanation.DAMAGE_FOUND_AT_START);
        assertThat(checker(FaultKind.KILL, FaultKind.POWER).isUnexplained(record))
                .isTrue();
    }

    static Stream<Explanation> byAFault() {
        return Stream.of(
                Explanation.DISK_FAILED,
                Explanation.DISK_FILLED_UP,
                Explanation.DAMAGE_FOUND_AT_START,
                Explanation.DAMAGE_FOUND_BY_COMPACTION,
                Explanation.COMPACTION_NOT_FORCED,
                Explanation.LAST_CHECKPOINT_NOT_FORCED,
                Explanation.COMPACTION_ON_A_FULL_DISK,
                Explanation.DAMAGE_FOUND_BY_READING);
    }

    @ParameterizedTest
    @MethodSource("byAFault")
    void aRecordWithoutItsFaultIsADefect(Explanation explanation) {
        LogRecord record = only(example(explanation));

        assertThat(checker().isUnexplained(record)).as("no fault was injected").isTrue();
        assertThat(checker(FaultKind.KILL, FaultKind.POWER, FaultKind.PAUSE, FaultKind.SLOW_DISK)
                        .isUnexplained(record))
                .as("the injected faults damage no file")
                .isTrue();
        assertThat(new NodeLogChecker(NODE, allOn(NODE + 1)).isUnexplained(record))
                .as("the faults hit another node")
                .isTrue();
    }

    @Test
    void aFaultExplainsNothingBeforeItOrLongAfterIt() {
        String before = "2026-11-21T03:41:20.000Z";
        String after = "2026-11-21T03:41:50.000Z";
        for (Explanation explanation : byAFault().toList()) {
            LogRecord early = only(at(before, example(explanation)));
            LogRecord late = only(at(after, example(explanation)));

            assertThat(checker(FaultKind.values()).isUnexplained(early)).isTrue();
            assertThat(checker(FaultKind.values()).isUnexplained(late)).isTrue();
        }
    }

    static Stream<String> defects() {
        return records(TWO_APPENDS_AT_ONCE + """

                2026-11-21T03:41:36.000Z ERROR [raftlog-liveness] i.r.b.c.liveness.Liveness: the failure detector failed
                java.util.concurrent.RejectedExecutionException: closed

                2026-11-21T03:41:36.000Z WARN  [n1@peer-calls-1] i.raftlog.raft.transport.Peers: no reply
                java.lang.RuntimeException: x
                Caused by: java.lang.NullPointerException: y

                2026-11-21T03:41:36.000Z INFO  [x] o.a.r.s.RaftServer$Division: gap between entries 7 and 9

                2026-11-21T03:41:36.394Z ERROR [raftlog-halt] i.r.broker.halt.NotedHalt: this node stops: flush failed
                java.lang.ArrayIndexOutOfBoundsException: 7

                2026-11-21T03:41:40.672Z ERROR [main] i.raftlog.raft.gate.StartGate: Raft group a is quarantined: the Raft log in /n \
                ends with entry 1
                java.io.IOException: x

                2026-11-21T03:41:40.672Z ERROR [main] i.raftlog.raft.gate.StartGate: Raft group a is quarantined: /n/raft-meta is \
                damaged: it has no term or no vote

                2026-11-21T03:41:36.000Z ERROR [x] o.a.r.server.raftlog.RaftLog: n1: Failed readStateMachineData for (t:1, i:2)
                java.io.IOException: x

                2026-11-21T03:41:36.000Z WARN  [x] i.r.r.t.PipelinedLogAppender: n1-LogAppenderDaemon failed
                java.lang.IllegalStateException: currentTerm: expected == 112 but computed == 113

                Exception in thread "raftlog-scrub" java.io.UncheckedIOException: x
                	at a.B.c(B.java:1)

                Terminating due to java.lang.OutOfMemoryError: Java heap space
                """);
    }

    @ParameterizedTest
    @MethodSource("defects")
    void noFaultExplainsADefect(String lines) {
        assertThat(checker(FaultKind.values()).isUnexplained(only(lines))).isTrue();
    }

    static Stream<String> harmless() {
        return records("""
                2026-11-21T03:41:36.884Z WARN  [raftlog-liveness] i.r.b.c.liveness.Liveness: suspects node 3: no heartbeat for 609 ms

                2026-11-21T03:41:36.903Z WARN  [x] o.a.r.s.RaftServer$Division: n3-LeaderStateImpl: Failed to step down for term 126
                java.io.IOException: No space left on device

                2026-11-21T03:41:40.414Z WARN  [main] i.r.broker.storage.HaltHistory: before this start, node 2 stopped itself at \
                2026-11-21T03:41:36.975199002Z: flush up to entry 3176 failed: java.io.IOException: x

                node 2 of local-c836bf5c  pid 28754  127.0.0.1:9802  ready in 3.3 s  data /n/data
                """);
    }

    @ParameterizedTest
    @MethodSource("harmless")
    void harmlessRecordsNeedNoExplanation(String lines) {
        assertThat(checker().isUnexplained(only(lines))).isFalse();
    }

    private static Stream<String> records(String text) {
        return Arrays.stream(text.split("\n\n"));
    }

    private static String example(Explanation explanation) {
        return Objects.requireNonNull(EXPLAINED.get(explanation));
    }

    private static NodeLogChecker checker(FaultKind... kinds) {
        return new NodeLogChecker(
                NODE, Arrays.stream(kinds).map(kind -> on(NODE, kind)).toList());
    }

    private static List<FaultPeriod> allOn(int node) {
        return EnumSet.allOf(FaultKind.class).stream()
                .map(kind -> on(node, kind))
                .toList();
    }

    private static FaultPeriod on(int node, FaultKind kind) {
        return new FaultPeriod(kind, Set.of(node), FAULT, RECOVERED);
    }

    private static String at(String time, String lines) {
        return time + lines.substring(time.length());
    }

    private static LogRecord only(String lines) {
        List<LogRecord> records = new ArrayList<>();
        LogRecords reading = new LogRecords("node.log", records::add);
        long number = 0;
        for (String line : lines.lines().toList()) {
            reading.add(++number, line);
        }
        reading.end();
        assertThat(records).hasSize(1);
        return records.get(0);
    }
}
