package io.raftlog.tools.admin.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupState;
import io.raftlog.client.admin.InFlightRecord;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.model.TopicPartition;
import io.raftlog.tools.admin.output.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The output of group commands, as text and as JSON. */
class GroupViewsTest {
    private static final String A = "aaaaaaaa-0000-4000-8000-000000000000";
    private static final String C = "cccccccc-0000-4000-8000-000000000000";
    private static final TopicPartition ZERO = new TopicPartition("orders", 0);
    private static final TopicPartition FOUR = new TopicPartition("orders", 4);

    private static GroupDescription.Member member(
            String id, String name, TopicPartition partition, Duration heartbeatAge) {
        return member(id, name, partition, heartbeatAge, Duration.ZERO);
    }

    private static GroupDescription.Member member(
            String id, String name, TopicPartition partition, Duration heartbeatAge, Duration idle) {
        return new GroupDescription.Member(
                id,
                Optional.of(name),
                "raftlog-java",
                "10.0.0.1",
                7,
                Set.of("orders"),
                Optional.empty(),
                List.of(partition),
                List.of(partition),
                Optional.of(heartbeatAge),
                idle,
                Optional.of(Duration.ofMinutes(5)),
                List.of());
    }

    private static GroupDescription group(GroupDescription.Member... members) {
        return new GroupDescription(
                "billing",
                members.length == 0 ? GroupState.EMPTY : GroupState.STABLE,
                7,
                "uniform",
                2,
                Duration.ofSeconds(3),
                Duration.ofSeconds(30),
                List.of(members));
    }

    private static GroupLag lag(Optional<InFlightRecord> inFlight) {
        return new GroupLag(
                "billing",
                GroupState.STABLE,
                OptionalLong.of(8_812),
                Optional.of(Duration.ofSeconds(41)),
                Optional.of(Duration.ofSeconds(20)),
                List.of(
                        new GroupLag.Partition(
                                ZERO,
                                OptionalLong.of(201_400),
                                OptionalLong.of(0),
                                OptionalLong.of(201_442),
                                OptionalLong.of(42),
                                Optional.of(Duration.ofMillis(400)),
                                Optional.of(A),
                                Optional.empty(),
                                "",
                                Optional.empty()),
                        new GroupLag.Partition(
                                FOUR,
                                OptionalLong.of(191_200),
                                OptionalLong.of(0),
                                OptionalLong.of(199_970),
                                OptionalLong.of(8_770),
                                Optional.of(Duration.ofSeconds(41)),
                                Optional.of(C),
                                inFlight,
                                "",
                                Optional.empty())),
                Optional.empty());
    }

    @Test
    void aSlowMemberIsCalledSlowAndNotDead() {
        InFlightRecord slow = new InFlightRecord(FOUR, 191_201, Duration.ofSeconds(38));
        GroupView view = GroupView.of(
                group(
                        member(A, "bill-a", ZERO, Duration.ofSeconds(1)),
                        member(C, "bill-c", FOUR, Duration.ofSeconds(2))),
                lag(Optional.of(slow)));

        assertThat(view.lines())
                .containsExactly(
                        "billing   STABLE   2 members   lag 8,812 records · 41.0 s behind · catches up in ~20.0 s",
                        "TOPIC   PARTITION  COMMITTED  END     LAG   BEHIND  MEMBER  STATE",
                        "orders  0          201400     201442  42    400 ms  bill-a  ok",
                        "orders  4          191200     199970  8770  41.0 s  bill-c  SLOW: record 191201 in progress for"
                                + " 38.0 s",
                        "why: bill-c is slow but making progress. See what it works on:  raftlog consume orders -p 4 --from"
                                + " 191201 -n 1");
        assertThat(Json.line(view.partitions().get(1)))
                .isEqualTo("{\"topic\":\"orders\",\"partition\":4,\"committed\":191200,\"first\":0,\"end\":199970,"
                        + "\"lag\":8770,\"behindMs\":41000,\"member\":\"bill-c\","
                        + "\"inFlightOffset\":191201,\"inFlightMs\":38000,"
                        + "\"state\":\"SLOW: record 191201 in progress for 38.0 s\",\"queue\":null}");
        assertThat(Json.line(view.members().get(0)))
                .isEqualTo("{\"name\":\"bill-a\",\"memberId\":\"aaaaaaaa-0000-4000-8000-000000000000\","
                        + "\"instanceId\":\"bill-a\",\"clientId\":\"raftlog-java\",\"host\":\"10.0.0.1\",\"epoch\":7,"
                        + "\"topics\":[\"orders\"],\"pattern\":null,\"assigned\":[{\"topic\":\"orders\","
                        + "\"partition\":0}],\"target\":[{\"topic\":\"orders\",\"partition\":0}],\"heartbeatAgeMs\":1000,"
                        + "\"idleMs\":0,\"progressTimeoutMs\":300000,\"inFlight\":[]}");
    }

    @Test
    void aStalledMemberIsNamedWithItsProgressTimeout() {
        GroupView view = GroupView.of(
                group(
                        member(A, "bill-a", ZERO, Duration.ofSeconds(1)),
                        member(C, "bill-c", FOUR, Duration.ofSeconds(2), Duration.ofSeconds(38))),
                lag(Optional.of(new InFlightRecord(FOUR, 7, Duration.ofSeconds(38)))));

        assertThat(view.why().text())
                .startsWith(
                        "bill-c has made no progress for 38.0 s; after 5m 0s its partitions go to other members. See");
    }

    @Test
    void aMemberThatIsSilentIsNamedBeforeOneThatIsSlow() {
        GroupView view = GroupView.of(
                group(
                        member(A, "bill-a", ZERO, Duration.ofSeconds(20)),
                        member(C, "bill-c", FOUR, Duration.ofSeconds(2))),
                lag(Optional.of(new InFlightRecord(FOUR, 1, Duration.ofMinutes(1)))));

        assertThat(view.why().text())
                .isEqualTo("bill-a has sent no heartbeat for 20.0 s; after 30.0 s its partitions go to others");
    }

    @Test
    void theLagIsPrintedWithFlatPartitionsAndTimesInMilliseconds() {
        assertThat(Json.line(lag(Optional.empty())))
                .startsWith("{\"groupId\":\"billing\",\"state\":\"STABLE\",\"records\":8812,\"behindMs\":41000,"
                        + "\"caughtUpInMs\":20000,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,"
                        + "\"committed\":201400,\"first\":0,\"end\":201442,\"lag\":42,\"behindMs\":400,");
    }

    @Test
    void aGroupWithoutMembersSaysSo() {
        assertThat(GroupView.of(group(), lag(Optional.empty())).why().text()).isEqualTo("no member is running");
    }

    @Test
    void unknownValuesAreNotShownAsNumbers() {
        GroupLag.Partition lost = new GroupLag.Partition(
                FOUR,
                OptionalLong.empty(),
                OptionalLong.empty(),
                OptionalLong.empty(),
                OptionalLong.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                "RL-2001 it has no leader",
                Optional.empty());
        GroupView view = GroupView.of(
                group(),
                new GroupLag(
                        "billing",
                        GroupState.EMPTY,
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(lost),
                        Optional.empty()));

        assertThat(view.lines())
                .containsExactly(
                        "billing   EMPTY   0 members   lag unknown",
                        "TOPIC   PARTITION  COMMITTED  END  LAG      BEHIND  MEMBER  STATE",
                        "orders  4          -          -    unknown  -       -       RL-2001 it has no leader",
                        "why: no member is running");
        assertThat(Json.line(view)).contains("\"lagRecords\":null").contains("\"end\":null,\"lag\":null");
    }

    @Test
    void aPlanCountsReprocessedAndSkippedRecords() {
        var reset = new OffsetReset(
                "billing",
                false,
                List.of(
                        new OffsetReset.Move(
                                ZERO,
                                new UUID(1, 0),
                                OptionalLong.of(201_442),
                                OptionalLong.of(196_300),
                                0,
                                201_442,
                                ""),
                        new OffsetReset.Move(
                                FOUR, new UUID(1, 0), OptionalLong.empty(), OptionalLong.of(20), 5, 100, "")),
                Optional.empty());
        var plan = new OffsetResetView(reset);

        assertThat(plan.changes()).isTrue();
        assertThat(plan.lines(Optional.empty(), "apply:  raftlog group reset-offsets billing --to @-1h --apply"))
                .containsExactly(
                        "plan (nothing changed yet)   1 partition moves back, 5,142 records will be processed again;"
                                + " 1 partition moves forward, 15 records will be left out",
                        "TOPIC   PARTITION  NOW     THEN    DELTA",
                        "orders  0          201442  196300  -5142",
                        "orders  4          -       20      +15",
                        "apply:  raftlog group reset-offsets billing --to @-1h --apply");
        String topicId = "\"topicId\":\"" + new UUID(1, 0) + "\",";
        assertThat(Json.line(reset))
                .isEqualTo(
                        "{\"groupId\":\"billing\",\"applied\":false,\"moves\":[{\"topic\":\"orders\",\"partition\":0,"
                                + topicId
                                + "\"now\":201442,\"then\":196300,\"first\":0,\"end\":201442,\"problem\":\"\"},"
                                + "{\"topic\":\"orders\",\"partition\":4," + topicId
                                + "\"now\":null,\"then\":20,\"first\":5,\"end\":100,"
                                + "\"problem\":\"\"}],\"undoneResetAt\":null}");
    }

    @Test
    void aResetToTheCommittedOffsetChangesNothing() {
        OffsetReset.Move stays =
                new OffsetReset.Move(ZERO, new UUID(1, 0), OptionalLong.of(20), OptionalLong.of(20), 0, 100, "");

        assertThat(new OffsetResetView(new OffsetReset("billing", false, List.of(stays), Optional.empty())).changes())
                .isFalse();
    }
}
