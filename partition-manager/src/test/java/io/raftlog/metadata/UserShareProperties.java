package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.UserShare;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** Tests the rule of shares, and the share that each user has of the replicas. */
class UserShareProperties {
    private static final int MAX_REPLICAS = 100;
    private static final String FLOODER = "User:flooder";

    private final MetadataFixture metadata = cluster(3);

    @Property
    void anOwnerMayGrowUntilItHoldsThreeTimesWhatIsFree(
            @ForAll @IntRange(max = 200) int limit,
            @ForAll @IntRange(max = 150) int others,
            @ForAll @IntRange(max = 150) int held) {
        int added = 0;
        while (held + added + 1 <= 3 * (limit - others - held - added - 1)) {
            added++;
        }

        assertThat(UserShare.room(limit, others + held, held)).isEqualTo(added);
    }

    @Example
    void aUserThatFillsItsShareLeavesRoomForOthers() {
        metadata.accept(Commands.placedFor(FLOODER, List.of(), metadata.creation("first", 75, 3)));

        Refusal refusal = metadata.refuse(Commands.placedFor(FLOODER, List.of(), metadata.creation("second", 1, 3)));

        assertThat(refusal.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        assertThat(refusal.message()).contains("owner's share").doesNotContain(FLOODER);
        metadata.refuse(Commands.placedFor(FLOODER, List.of(), metadata.partitions("first", 76, true)));
        metadata.accept(Commands.placedFor("User:shop", List.of(), metadata.creation("orders", 18, 3)));
        metadata.accept(metadata.partitions("first", 82, true));
        metadata.accept(Commands.deleteTopic(metadata.topic("first").id()));
        metadata.accept(Commands.placedFor(FLOODER, List.of(), metadata.creation("second", 61, 3)));
    }

    @Example
    void aUserCannotFillOneNodeWithAssignments() {
        Command onOneNode = Commands.createTopic(
                MetadataFixture.topicId(99), "t", 76, 1, Map.of(), 0, Collections.nCopies(76, List.of(1)));

        assertThat(metadata.refuse(Commands.placedFor(FLOODER, List.of(), onOneNode))
                        .message())
                .contains("share", "node 1");
    }

    @Example
    void aTopicWithoutOwnerCountsForTheFirstUserThatAddsPartitions() {
        metadata.create("t", 70, 3);

        metadata.refuse(Commands.placedFor(FLOODER, List.of(), metadata.partitions("t", 76, true)));
        metadata.accept(Commands.placedFor(FLOODER, List.of(), metadata.partitions("t", 71, true)));
        metadata.accept(Commands.placedFor("User:shop", List.of(), metadata.partitions("t", 75, true)));

        assertThat(metadata.topic("t").owner()).isEqualTo(FLOODER);
    }

    @Property(tries = 50)
    void eachOwnersCountEqualsItsReplicasAfterAnyChanges(
            @ForAll @Size(max = 40) List<@IntRange(max = 999) Integer> steps) {
        MetadataFixture cluster = cluster(5);
        List<String> owners = List.of(UserShare.NO_OWNER, "User:a", "User:b");
        for (int step : steps) {
            String name = "t" + step % 4;
            String owner = owners.get(step % 3);
            cluster.apply(cluster.state
                    .image()
                    .topic(name)
                    .map(topic -> step % 5 == 0
                            ? Commands.deleteTopic(topic.id())
                            : Commands.placedFor(
                                    owner,
                                    List.of(),
                                    cluster.partitions(name, topic.partitions().size() + step % 23, true)))
                    .orElseGet(() -> Commands.placedFor(owner, List.of(), cluster.creation(name, 1 + step % 37, 3))));
        }

        MetadataImage image = cluster.state.image();
        for (Topics topics :
                List.of(image.indexedTopics(), Topics.of(image.topics().values(), image.topicDefaults()))) {
            for (String owner : owners.subList(1, 3)) {
                for (int nodeId : image.nodes().keySet()) {
                    long replicas = image.topics().values().stream()
                            .filter(topic -> topic.owner().equals(owner))
                            .flatMap(topic -> topic.partitions().stream())
                            .filter(partition -> partition.replicas().contains(nodeId))
                            .count();
                    assertThat((long) topics.replicasOf(owner, nodeId)).isEqualTo(replicas);
                }
            }
        }
    }

    private static MetadataFixture cluster(int nodes) {
        var cluster = new MetadataFixture();
        for (int nodeId = 1; nodeId <= nodes; nodeId++) {
            Command.Builder registration = MetadataFixture.registration(nodeId, "").toBuilder();
            registration.getRegisterNodeBuilder().setMaxReplicas(MAX_REPLICAS);
            cluster.accept(registration.build());
        }
        return cluster;
    }
}
