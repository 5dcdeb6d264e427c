package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.ORIGIN;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.ConsumerGroupInfo.Listed;
import io.raftlog.broker.group.GroupHeartbeats;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Committed;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.Answer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** At a limit, the groups that Kafka would have deleted make room, and no others. */
class GroupEvictionTest extends KafkaGroupRequests {
    private static final int PLENTY = 1_000;
    private static final long RETENTION_MS = SimulatedGroups.RETENTION.toMillis();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theGroupThatWasIdleLongestMakesRoomOnceItsRetentionIsOver(boolean limitOfGroups) {
        limit(limitOfGroups ? 3 : PLENTY, limitOfGroups ? PLENTY : 3);
        for (String group : List.of("a", "b", "c", "a")) {
            assertThat(commits(group)).isTrue();
            groups.advance(1);
        }
        groups.advance(RETENTION_MS - 4);
        assertThat(commits("new")).isFalse();

        groups.advance(4);
        failOver();
        assertThat(ids()).contains("a", "b", "c");
        assertThat(commits("new")).isTrue();

        assertThat(ids()).containsExactly("a", "c", "new");
    }

    @Test
    void aKafkaClientFindsRoomToo() {
        limit(1, 1);
        assertThat(commits("old")).isTrue();
        groups.advance(RETENTION_MS);

        assertThat(join(GROUP)).isEqualTo(Errors.NONE);

        assertThat(ids()).containsExactly(GROUP);
    }

    @Test
    void theRetentionBeginsWhenTheLastMemberIsGone() {
        limit(1, PLENTY);
        assertThat(commits(GROUP)).isTrue();
        groups.advance(RETENTION_MS);
        groups.given(groups.beat(groups.coordinator(), new UUID(7, 7), GroupHeartbeats.JOIN, Set.of()));

        assertKeptForTheRetentionAfterItsMemberExpires();
    }

    @Test
    void theRetentionBeginsWhenTheLastClassicMemberIsGone() {
        limit(1, PLENTY);
        assertThat(commits(GROUP)).isTrue();
        groups.advance(RETENTION_MS);
        assertThat(join(GROUP)).isEqualTo(Errors.NONE);

        assertKeptForTheRetentionAfterItsMemberExpires();
    }

    private void assertKeptForTheRetentionAfterItsMemberExpires() {
        assertThat(commits("new")).isFalse();
        groups.advance(60_000);
        groups.settle();
        groups.advance(RETENTION_MS - 1);
        assertThat(commits("new")).isFalse();
        groups.advance(1);
        assertThat(commits("new")).isTrue();
    }

    @Test
    void aGroupWithOffsetsInAnOpenTransactionStays() {
        limit(1, PLENTY);
        assertThat(commits(GROUP)).isTrue();
        groups.advance(RETENTION_MS);
        beginTransaction(7);
        assertThat(commitInTransaction(7, 700)).isEqualTo(Errors.NONE);

        assertThat(commits("new")).isFalse();

        end(7, true);
        assertThat(committed()).isEqualTo(700);
    }

    private void limit(int maxGroups, int maxOffsets) {
        groups = new SimulatedGroups(1, new GroupLimits(maxGroups, PLENTY, maxOffsets));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
    }

    private boolean commits(String group) {
        var offsets = List.of(new Offset(groups.partition(0), TOPIC, 1, -1, ""));
        var answer = groups.coordinator().commit(new Commit(group, Optional.empty(), ORIGIN, offsets, false));
        groups.settle();
        return answer.join() instanceof Answer.Given<Committed> given
                && given.value().refused().isEmpty();
    }

    private List<String> ids() {
        return groups.given(groups.coordinator().list()).stream()
                .map(Listed::groupId)
                .toList();
    }
}
