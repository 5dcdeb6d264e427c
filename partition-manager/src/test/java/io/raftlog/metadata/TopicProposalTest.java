package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.format.Format;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TopicProposalTest {
    private static final String MIN_LAG = "min.compaction.lag.ms";
    private static final String MAX_LAG = "max.compaction.lag.ms";

    private final MetadataFixture metadata = new MetadataFixture().nodesInRacks("a", "b", "c", "c");

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void replicasUseTheProposersPlacementAtEveryLevel(int level) {
        raiseTo(level);
        Command.Builder ofAnotherVersion = decide(metadata.creation("t", 6, 3)).toBuilder();
        assertThat(ofAnotherVersion.getCreateTopic().getAssignmentsList()).hasSize(6);
        ofAnotherVersion
                .getCreateTopicBuilder()
                .getAssignmentsBuilderList()
                .forEach(nodes -> nodes.clear().addAllNodeIds(List.of(4, 3, 2)));

        metadata.state.apply(ofAnotherVersion.build());

        assertThat(metadata.replicas().values()).hasSize(6).containsOnly(List.of(4, 3, 2));
        assertThat(decide(metadata.partitions("t", 8, true)).getAlterTopic().getAssignmentsList())
                .hasSize(2);
    }

    @Test
    void aSettingOfALaterVersionIsRefusedAtLevel1AndStoredAtLevel2() {
        Command.Builder later = decide(metadata.creation("t", 1, 3)).toBuilder();
        later.getCreateTopicBuilder().putConfigs("of.a.later.version", "1");
        assertThat(refusalOf(later.build())).isEqualTo(ErrorCode.INVALID_CONFIG);

        raiseTo(2);
        metadata.state.apply(later.build());

        assertThat(metadata.topic("t").configs()).containsOnlyKeys("of.a.later.version");
    }

    @Test
    void theLeaderAppendsNoDecidedCommandWithAnInvalidValue() {
        Command.Builder forged = decide(metadata.creation("t", 1, 3)).toBuilder();
        forged.getCreateTopicBuilder().putConfigs("segment.bytes", "many");

        assertThatThrownBy(() -> ForwardedCommands.validate(forged.build(), 1, metadata.state.image()))
                .hasMessageContaining("segment.bytes");
    }

    @Test
    void aKeyIsAcceptedFromItsLevelOnAndBeforeThatAsksForTheLevel() {
        metadata.create("t", 1, 3);
        for (int level = 1; level <= Format.NEWEST_LEVEL; level++) {
            raiseTo(level);
            for (ConfigDef.ConfigKey key :
                    TopicConfigs.definitions().configKeys().values()) {
                Command request = alter(key.name, ConfigDef.convertToString(key.defaultValue, key.type));

                assertThat(TopicProposal.decide(metadata.state.image(), request)
                                .refusal()
                                .map(Refusal::code)
                                .orElse(null))
                        .as("%s at level %d", key.name, level)
                        .isEqualTo(TopicConfigs.minLevel(key.name) <= level ? null : ErrorCode.LEVEL_TOO_LOW);
            }
        }
    }

    @Test
    void everySettingOfKafkasTopicsIsDefined() {
        assertThat(TopicConfigs.definitions().names()).containsAll(LogConfig.nonInternalConfigNames());
    }

    /** A node of 0.10.0 would ignore a key that was added later, so such a key must not get level 2 by default. */
    @Test
    void theReleasedLevelsGetNoNewKeys() {
        assertThat(TopicConfigs.definitions().names())
                .filteredOn(key -> TopicConfigs.minLevel(key) <= 2)
                .hasSize(37);
    }

    /** A node could not open the partitions of a topic whose settings it cannot parse. */
    @Test
    void everyValueThatLevel1AllowsStaysReadable() {
        for (String key : Level1Policy.INSTANCE.keys()) {
            TopicLogs.VALUES.stream()
                    .map(value -> Map.of(key, value))
                    .filter(set -> Level1Policy.INSTANCE.checkConfigs(set, 1).isEmpty())
                    .forEach(set -> assertThat(TopicConfigs.check(set, 1)).isEmpty());
        }
    }

    @Test
    void ofTwoConcurrentChangesThatConflictTheLaterOneIsRefused() {
        raiseTo(2);
        metadata.create("t", 1, 3);
        Command minimum = alter(MIN_LAG, "9");
        Command defaultMinimum = Commands.alterTopicDefaults(Map.of(MIN_LAG, "9"), Set.of());
        Command.Builder withMaximum = metadata.creation("u", 1, 3).toBuilder();
        withMaximum.getCreateTopicBuilder().putConfigs(MAX_LAG, "5");

        assertConflict(minimum, alter(MAX_LAG, "5"));
        assertConflict(defaultMinimum, alter(MAX_LAG, "5"));
        assertConflict(defaultMinimum, withMaximum.build());
        assertConflict(defaultMinimum, Commands.alterTopicDefaults(Map.of(MAX_LAG, "5"), Set.of()));
    }

    private void assertConflict(Command one, Command other) {
        for (List<Command> order : List.of(List.of(one, other), List.of(other, one))) {
            var state = new MetadataState(metadata.state.image());

            assertThat(state.apply(decide(order.get(0)))).isInstanceOf(MetadataReply.Done.class);
            assertThat(state.apply(decide(order.get(1)))).isInstanceOf(MetadataReply.Refused.class);
        }
    }

    @Test
    void aPlacementOnANodeThatIsDrainedOrFullByNowIsRefused() {
        raiseTo(2);
        Command onAllNodes = decide(metadata.creation("t", 4, 1));
        Command half = decide(metadata.creation("u", 2_400, 1));
        metadata.create("v", 2_400, 1);
        assertThat(refusalOf(half)).isEqualTo(ErrorCode.LIMIT_EXCEEDED);

        metadata.accept(Commands.drainNode(1));
        assertThat(refusalOf(onAllNodes)).isEqualTo(ErrorCode.INVALID_PLACEMENT);
    }

    private void raiseTo(int level) {
        metadata.accept(Commands.raiseLevel(level, Set.of(1, 2, 3, 4)));
    }

    private Command alter(String key, String value) {
        return Commands.alterTopic(metadata.topic("t").id(), Map.of(key, value), Set.of(), 0, false, List.of());
    }

    private Command decide(Command request) {
        TopicProposal proposal = TopicProposal.decide(metadata.state.image(), request);
        assertThat(proposal.refusal()).isEmpty();
        return proposal.command();
    }

    private ErrorCode refusalOf(Command decided) {
        return ((MetadataReply.Refused) metadata.state.apply(decided)).refusal().code();
    }
}
