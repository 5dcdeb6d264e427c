package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.ListedGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Checks that no client can tell a coordinator that packs every idle group from one that packs none. */
class PackedGroupsProperties {
    private static final List<String> IDS = List.of("a", "b", "c");
    private static final String OTHER_TOPIC = "other";
    private static final int BALLAST = 100;

    private static final class Run extends KafkaGroupRequests {
        private final Random random;
        private UUID otherTopic;

        Run(long seed, int maxOffsets) {
            random = new Random(seed);
            groups = new SimulatedGroups(BALLAST, new GroupLimits(1_000, 1_000, maxOffsets), Duration.ofDays(7));
            otherTopic = groups.log.createTopic(OTHER_TOPIC, 4).topicId();
            failOver();
            // A group in an open transaction is never packed, so these offsets keep the limit scarce.
            beginTransaction(1);
            commitInTransaction(1, 0);
            groups.await(groups.commit(
                    SimulatedGroups.GROUP,
                    IntStream.range(0, BALLAST)
                            .mapToObj(i -> groups.offset(i, 1))
                            .toList()));
        }

        /** Returns the response to a random request. */
        Object step() {
            String id = IDS.get(random.nextInt(IDS.size()));
            return switch (random.nextInt(12)) {
                case 0, 1, 2 -> {
                    var first = groups.commit(id, offsets());
                    var second = groups.commit(id, offsets());
                    yield List.of(outcome(first), outcome(second));
                }
                case 3 -> outcome(groups.reset(id, offsets()));
                case 4 ->
                    outcome(SimulatedGroups.send(
                            groups.coordinator(),
                            SimulatedGroups.heartbeatRequest(new UUID(1, 1), 0, Set.of())
                                    .setGroupId(id)));
                case 5 -> {
                    rest();
                    Errors joined = join(id);
                    rest();
                    yield joined;
                }
                case 6 ->
                    random.nextBoolean()
                            ? outcome(groups.coordinator().delete(id))
                            : outcome(kafka.delete(List.of(id)));
                case 7 -> {
                    groups.log.deleteTopic(OTHER_TOPIC);
                    otherTopic = groups.log.createTopic(OTHER_TOPIC, 4).topicId();
                    groups.settle();
                    yield "";
                }
                case 8 -> {
                    beginTransaction(2);
                    var producer = Optional.of(new TransactionalProducer("t2", 2, (short) 0));
                    Object committed = outcome(groups.coordinator()
                            .commit(new Commit(id, Optional.empty(), offsets(), true, producer, "")));
                    end(2, true);
                    yield committed;
                }
                case 9 -> {
                    rest();
                    failOver();
                    yield "";
                }
                default -> {
                    // The queries that follow arrive before the packing is committed.
                    groups.advance(61_000);
                    yield "";
                }
            };
        }

        private void rest() {
            for (int i = 0; i < 2; i++) {
                groups.advance(61_000);
                groups.settle();
            }
        }

        private List<Offset> offsets() {
            return List.of(
                    groups.offset(random.nextInt(4), random.nextInt(1_000)),
                    new Offset(
                            new PartitionId(otherTopic, random.nextInt(4)),
                            OTHER_TOPIC,
                            random.nextLong(Long.MAX_VALUE),
                            random.nextInt(3) - 1,
                            "m".repeat(random.nextInt(3))));
        }

        /** What clients can read of the groups that have offsets. The others are deleted in the background. */
        List<Object> observe() {
            List<Object> seen = new ArrayList<>();
            HostedGroups sdk = groups.coordinator();
            for (String id : IDS) {
                var all = kafka.offsets(
                        context(ApiKeys.OFFSET_FETCH, BY_NAME),
                        new OffsetFetchRequestGroup().setGroupId(id).setTopics(null),
                        random.nextBoolean(),
                        topic -> Errors.NONE);
                GroupOffsets offsets = groups.await(sdk.offsets(id, Optional.empty()));
                assertThat(groups.await(all).topics().stream()
                                .mapToInt(topic -> topic.partitions().size())
                                .sum())
                        .isEqualTo(offsets.offsets().size());
                if (!offsets.offsets().isEmpty()) {
                    seen.add(offsets);
                    seen.add(outcome(sdk.describe(id)));
                    seen.add(outcome(sdk.history(id)));
                    seen.add(outcome(sdk.lastReset(id)));
                    seen.add(outcome(kafka.describe(context(ApiKeys.DESCRIBE_GROUPS, (short) 6), List.of(id))));
                    seen.add(outcome(kafka.describeConsumerGroups(List.of(id))));
                    seen.add(groups.await(sdk.list()).stream()
                            .filter(group -> group.getGroupId().equals(id))
                            .map(ListedGroup::getState)
                            .toList());
                    var filter = new ListGroupsRequestData()
                            .setStatesFilter(List.of(random.nextBoolean() ? "EMPTY" : "stable"))
                            .setTypesFilter(random.nextBoolean() ? List.of() : List.of("Classic"));
                    seen.add(groups.await(kafka.list(filter)).groups().stream()
                            .filter(group -> group.groupId().equals(id))
                            .toList());
                }
            }
            return seen;
        }

        private Object outcome(CompletableFuture<?> response) {
            return groups.awaitError(response)
                    .<Object>map(code -> code)
                    .orElseGet(() -> Optional.ofNullable(response.join()));
        }
    }

    @Property(tries = 50)
    void packingChangesNoResponse(@ForAll long seed) {
        var packing = new Run(seed, 2 * BALLAST - 10);
        var plain = new Run(seed, Integer.MAX_VALUE);

        for (int step = 0; step < 50; step++) {
            assertThat(packing.step()).as("step %d", step).isEqualTo(plain.step());
            List<Object> expected = plain.observe();
            List<Object> actual = packing.observe();
            assertThat(actual).hasSameSizeAs(expected);
            for (int i = 0; i < actual.size(); i++) {
                assertThat(actual.get(i)).as("after step %d", step).isEqualTo(expected.get(i));
            }
        }

        for (Run run : List.of(packing, plain)) {
            run.groups.await(run.groups.commit("last", run.offsets()));
            run.rest();
        }
        assertThat(packing.groups.log.image().records())
                .hasSizeLessThan(plain.groups.log.image().records().size());
    }
}
