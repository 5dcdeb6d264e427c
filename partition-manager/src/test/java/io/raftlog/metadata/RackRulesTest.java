package io.raftlog.metadata;

import static io.raftlog.metadata.MetadataFixture.registration;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the racks of nodes, and the racks that a topic prefers for its leaders. */
class RackRulesTest {
    private final MetadataFixture metadata = new MetadataFixture().nodesInRacks("a", "b", "");

    @Test
    void aNodeWithoutARackMayGetOne() {
        metadata.accept(registration(3, "c"));

        assertThat(metadata.state.image().rackOf(3)).isEqualTo("c");
    }

    @ParameterizedTest
    @ValueSource(strings = {"c", ""})
    void aNodeLeavesItsRackOnlyIfItNamesIt(String next) {
        Refusal refusal = metadata.refuse(registration(1, next));
        metadata.refuse(Commands.leavingRack(registration(1, next), "b"));
        metadata.accept(Commands.leavingRack(registration(1, next), "a"));

        assertThat(refusal.code()).isEqualTo(ErrorCode.CONFIG_BROKEN);
        assertThat(refusal.hint()).contains("node.rack back to a", "node.rack.previous=a");
        assertThat(metadata.state.image().rackOf(1)).isEqualTo(next);
        metadata.acceptWithoutEffect(Commands.leavingRack(registration(1, next), "a"));
    }

    @Test
    void anotherNodeCannotProposeAnInvalidRack() {
        MetadataImage image = metadata.state.image();
        ForwardedCommands.validate(registration(3, "c"), 3, image);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> ForwardedCommands.validate(registration(3, "c".repeat(65)), 3, image));
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> ForwardedCommands.validate(Commands.leavingRack(registration(3, "c"), " "), 3, image));
    }

    @Test
    void theBestAvailableReplicaInTheListedRacksLeads() {
        LeaderPreference preference = preference("elsewhere, b ,a");

        for (int partition = 0; partition < 3; partition++) {
            assertThat(preference.replicas(partition)).containsExactly(2, 1, 3);
            assertThat(preference.bestLeader(partition, node -> true)).isEqualTo(2);
            assertThat(preference.bestLeader(partition, node -> node != 2)).isEqualTo(1);
            assertThat(preference.bestLeader(partition, node -> node == 3)).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "elsewhere"})
    void withoutAReplicaInTheListedRacksTheFirstReplicaIsPreferred(String racks) {
        LeaderPreference preference = preference(racks);

        for (int partition = 0; partition < 3; partition++) {
            int first = metadata.topic("orders").partitions().get(partition).preferredLeader();
            assertThat(preference.bestLeader(partition, node -> node != first)).isEqualTo(first);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"a,,b", "a b", "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q"})
    void anInvalidListOfRacksIsRefused(String racks) {
        assertThat(TopicConfigs.check(Map.of(TopicConfigs.LEADER_RACKS, racks), 3))
                .hasValueSatisfying(refusal -> assertThat(refusal.message()).contains("up to 16 names"));
    }

    private LeaderPreference preference(String racks) {
        RegisteredTopic topic = metadata.create("orders", 3, 3);
        metadata.accept(Commands.alterTopic(
                topic.id(), Map.of(TopicConfigs.LEADER_RACKS, racks), Set.of(), 0, false, List.of()));
        return new LeaderPreference(metadata.state.image(), metadata.topic("orders"));
    }
}
