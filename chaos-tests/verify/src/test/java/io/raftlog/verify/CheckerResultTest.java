package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.history.Details;
import io.raftlog.history.EventPayload;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the checker with the settings of {@code raftlog verify}, on commits and sends in the form that the workloads
 * record.
 */
class CheckerResultTest {
    private static final String GROUP = "verify";
    private static final TopicPartition MOVED = new TopicPartition("orders", 0);
    private static final TopicPartition KEPT = new TopicPartition("orders", 1);
    private static final int SLOW = 1;
    private static final int NEXT = 2;
    private static final int SENDING = 3;

    @TempDir
    Path folder;

    private final AtomicLong clock = new AtomicLong();
    private HistoryRecorder recorder;

    @BeforeEach
    void create() throws IOException {
        recorder = HistoryRecorder.create(folder.resolve("history.jsonl"), clock::incrementAndGet);
        joined(SLOW, 3, MOVED, KEPT);
        record(
                SLOW,
                "revoked",
                EventPayload.keys(List.of(TopicScan.key(MOVED))),
                GroupWorkloadMember.inGeneration(GROUP, 3));
        joined(NEXT, 4, MOVED);
    }

    @Test
    void aCommitForAReassignedPartitionIsAZombieCommit() throws IOException {
        committed(SLOW, 3, MOVED);

        CheckerResult result = check();

        assertThat(result.verdict()).isEqualTo("invalid");
        assertThat(result.anomalies()).containsOnly(Map.entry("zombie-commit", 1L));
        assertThat(result.examples())
                .singleElement()
                .asString()
                .contains(
                        "verify orders/0: a commit of generation 3 was accepted after generation 4 was assigned the partition");
    }

    @Test
    void aMemberWithAnOldEpochMayCommitThePartitionsItStillOwns() throws IOException {
        committed(SLOW, 3, KEPT);
        committed(NEXT, 4, MOVED);

        assertThat(check().verdict()).isEqualTo("valid");
    }

    @Test
    void aRejoiningMemberHasNoGeneration() throws IOException {
        committed(SLOW, 0, MOVED);

        assertThat(check().verdict()).isEqualTo("valid");
    }

    @Test
    void aClusterThatAcknowledgesNothingUntilTheEndIsUnavailable() throws IOException {
        sent(1);
        failedSend(2, ErrorCode.NOT_SENT);

        assertThat(check().anomalies()).containsOnly(Map.entry("unavailable", 1L));
    }

    @Test
    void refusingAnOversizedRecordIsNotUnavailability() throws IOException {
        sent(1);
        failedSend(2, ErrorCode.RECORD_TOO_LARGE);

        assertThat(check().verdict()).isEqualTo("valid");
    }

    private void sent(long value) {
        recorder.invoke(SENDING, "send", WorkloadJournal.sendRequest(KEPT, value), Details.NONE);
        recorder.ok(SENDING, "send", WorkloadJournal.sent(KEPT, 0, value), Details.NONE);
    }

    /** Records a send that fails after a minute. */
    private void failedSend(long value, ErrorCode error) {
        EventPayload request = WorkloadJournal.sendRequest(KEPT, value);
        recorder.invoke(SENDING, "send", request, Details.NONE);
        clock.addAndGet(Duration.ofMinutes(1).toNanos());
        recorder.fail(SENDING, "send", request, Details.of("err", error.name()));
    }

    private void joined(int member, long epoch, TopicPartition... partitions) {
        EventPayload keys = EventPayload.keys(
                List.of(partitions).stream().map(TopicScan::key).toList());
        record(member, "joined", keys, GroupWorkloadMember.inGeneration(GROUP, epoch));
    }

    private void committed(int member, long epoch, TopicPartition partition) {
        record(
                member,
                "commit",
                WorkloadJournal.offsets(Map.of(partition, 7L)),
                GroupWorkloadMember.committing(GROUP, epoch));
    }

    private void record(int member, String function, EventPayload payload, Details details) {
        recorder.invoke(member, function, payload, details);
        recorder.ok(member, function, payload, details);
    }

    private CheckerResult check() throws IOException {
        recorder.close();
        return CheckerResult.of(folder.resolve("history.jsonl"), CheckerResult.config(GROUP));
    }
}
