package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ClusterLevelTest {
    private final MetadataFixture metadata = new MetadataFixture().nodes(3);

    @Test
    void theLevelRisesOnlyIfEveryNodeSupportsIt() {
        assertThat(metadata.state.image().level()).isEqualTo(1);
        assertThat(metadata.apply(Commands.raiseLevel(2, Set.of(1, 3))))
                .isInstanceOfSatisfying(
                        MetadataReply.Refused.class,
                        refused -> assertThat(refused.refusal().message()).contains("nodes [2]"));
        assertThat(metadata.state.image().level()).isEqualTo(1);

        metadata.accept(Commands.raiseLevel(2, Set.of(1, 2, 3)));

        assertThat(metadata.state.image().level()).isEqualTo(2);
        metadata.acceptWithoutEffect(Commands.raiseLevel(2, Set.of()));
    }

    @Test
    void aNodeThatDoesNotSupportTheLevelIsNotRegistered() {
        metadata.accept(Commands.raiseLevel(2, Set.of(1, 2, 3)));
        Command.Builder old = MetadataFixture.registration(2, 9402).toBuilder();
        old.getRegisterNodeBuilder().setNewestLevel(1);

        assertThat(metadata.refuse(old.build()).code()).isEqualTo(ErrorCode.VERSION_TOO_OLD);
    }

    @Test
    void aClusterWithoutNodesBeginsWithAnyLevel() {
        var beginning = Commands.raiseLevel(3, Set.of());

        assertThat(Commands.minLevel(beginning)).isEqualTo(1);
        assertThat(metadata.refuse(beginning).code()).isEqualTo(ErrorCode.LEVEL_TOO_LOW);

        MetadataFixture founded = new MetadataFixture();
        founded.accept(beginning);
        assertThat(founded.state.image().level()).isEqualTo(3);
    }

    @Test
    void aCommandOfAHigherLevelIsNotWrittenBeforeTheLevelIsRaised() {
        var third = Commands.raiseLevel(3, Set.of(1, 2, 3));

        assertThatThrownBy(() -> MetadataCodec.encodeCommand(third, 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a command of cluster level 2 cannot be written at level 1");
        assertThat(MetadataCodec.encodeCommand(third, 2).remaining()).isPositive();
    }
}
