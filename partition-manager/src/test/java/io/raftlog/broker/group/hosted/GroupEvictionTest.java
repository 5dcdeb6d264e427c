package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.protocol.v1.ListedGroup;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a scarce limit evicts only those groups that Kafka would have expired. */
class GroupEvictionTest extends KafkaGroupRequests {
    private static final int PLENTY = 1_000;
    private static final long RETENTION_MS = SimulatedGroups.RETENTION.toMillis();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLeastRecentlyUsedGroupIsEvictedAfterItsRetention(boolean limitOfGroups) {
        limit(limitOfGroups ? 3 : PLENTY, limitOfGroups ? PLENTY : 3);
        for (String group : List.of("a", "b", "c", "a")) {
            assertThat(commits(group)).isTrue();
            groups.advance(1);
        }
        groups.advance(RETENTION_MS - 4);
        assertThat(commits("new")).isFalse();

        failOver();
        groups.advance(1);
        assertThat(commits("new")).isFalse();

        assertThat(commits("new")).as("the retry").isTrue();
        assertThat(ids()).containsExactly("a", "c", "new");
    }

    @Test
    void aGroupIsEvictedForAKafkaClientToo() {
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
        groups.advance(RETENTION_MS - 1);
        groups.await(groups.heartbeat(new UUID(7, 7), GroupCoordinator.JOIN_EPOCH, Set.of()));

        assertKeptForTheRetentionAfterItsMemberExpires();
    }

    @Test
    void theRetentionBeginsWhenTheLastClassicMemberIsGone() {
        limit(1, PLENTY);
        assertThat(commits(GROUP)).isTrue();
        groups.advance(RETENTION_MS - 1);
        assertThat(join(GROUP)).isEqualTo(Errors.NONE);

        assertKeptForTheRetentionAfterItsMemberExpires();
    }

    private void assertKeptForTheRetentionAfterItsMemberExpires() {
        assertThat(commits("new")).isFalse();
        groups.advance(60_000);
        groups.settle();
        groups.advance(RETENTION_MS - 1);
        assertThat(commits("new")).isFalse();
        groups.advance(IdleGroups.PASS_INTERVAL_MS);
        assertThat(commits("new")).isTrue();
    }

    @Test
    void aGroupWithOffsetsInAnOpenTransactionStays() {
        limit(1, PLENTY);
        assertThat(commits(GROUP)).isTrue();
        beginTransaction(7);
        assertThat(commitInTransaction(7, 700)).isEqualTo(Errors.NONE);
        groups.advance(RETENTION_MS);

        assertThat(commits("new")).isFalse();

        end(7, true);
        assertThat(committed()).isEqualTo(700);
    }

    private void limit(int maxGroups, int maxOffsets) {
        groups = new SimulatedGroups(1, new GroupLimits(maxGroups, PLENTY, maxOffsets));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
    }

    private boolean commits(String group) {
        var offsets = List.of(groups.offset(0, 1));
        var response = groups.commit(group, offsets);
        return groups.awaitRefusal(response).isEmpty() && response.join().isEmpty();
    }

    private List<String> ids() {
        return groups.await(groups.coordinator().list()).stream()
                .map(ListedGroup::getGroupId)
                .toList();
    }
}
