package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.v1.Command;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class MetadataProperties {
    @Property
    void replayingTheSameCommandsGivesEqualStatesAndReplies(@ForAll("commands") List<Command> commands) {
        MetadataFixture one = new MetadataFixture();
        MetadataFixture other = new MetadataFixture();

        for (Command command : commands) {
            assertThat(one.apply(command)).isEqualTo(other.apply(command));
        }

        assertThat(one.state.image()).isEqualTo(other.state.image());
    }

    @Property
    void aStateResumedFromAnImageBehavesLikeTheOriginal(
            @ForAll("commands") List<Command> before, @ForAll("commands") List<Command> after) {
        MetadataFixture whole = new MetadataFixture();
        before.forEach(whole::apply);

        MetadataState resumed = new MetadataState(whole.state.image());

        for (Command command : after) {
            assertThat(MetadataFixture.propose(resumed, command)).isEqualTo(whole.apply(command));
        }
        assertThat(resumed.image()).isEqualTo(whole.state.image());
    }

    @Property
    void aCommandChangesNothingIfItIsRefusedOrProposedAgainAtOnce(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();

        for (Command command : commands) {
            MetadataImage before = metadata.state.image();
            if (MetadataFixture.isRefused(metadata.apply(command))) {
                assertThat(metadata.state.image()).isSameAs(before);
            } else if (!command.hasAllocateProducerIds()) {
                metadata.acceptWithoutEffect(command);
            }
        }
    }

    @Property
    void anImageNeverChanges(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();

        for (Command command : commands) {
            MetadataImage before = metadata.state.image();
            String shown = before.toString();
            metadata.apply(command);
            assertThat(before).hasToString(shown);
        }
    }

    @Property
    void everyPartitionHasReplicationFactorDistinctRegisteredReplicas(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();

        for (Command command : commands) {
            metadata.apply(command);
            MetadataImage image = metadata.state.image();
            for (RegisteredTopic topic : image.topics().values()) {
                for (PartitionAssignment partition : topic.partitions()) {
                    assertThat(partition.replicas())
                            .hasSize(topic.replicationFactor())
                            .doesNotHaveDuplicates();
                    assertThat(image.nodes().keySet()).containsAll(partition.replicas());
                }
            }
        }
    }

    @Property
    void aTopicIdIsNeverUsedAgainAndItsPartitionsNeverMoveOrShrink(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();

        for (Command command : commands) {
            MetadataImage before = metadata.state.image();
            metadata.apply(command);
            MetadataImage after = metadata.state.image();

            assertThat(after.deletedTopics()).containsAll(before.deletedTopics());
            for (RegisteredTopic topic : after.topics().values()) {
                assertThat(after.deletedTopics()).doesNotContain(topic.id());
                before.topic(topic.id())
                        .ifPresent(earlier -> assertThat(topic.partitions())
                                .startsWith(earlier.partitions().toArray(PartitionAssignment[]::new)));
            }
            for (RegisteredTopic topic : before.topics().values()) {
                boolean kept = after.topic(topic.id()).isPresent();
                assertThat(kept).isNotEqualTo(after.deletedTopics().contains(topic.id()));
            }
        }
    }

    @Property
    void producerIdBlocksAreDisjoint(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();
        Set<Long> given = new HashSet<>();

        for (Command command : commands) {
            if (metadata.apply(command) instanceof MetadataReply.ProducerIds ids) {
                for (long id = ids.first(); id < ids.end(); id++) {
                    assertThat(given.add(id)).isTrue();
                }
            }
        }
    }

    @Property
    void theVersionRisesWithEachChangeAndIsInTheReply(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();

        for (Command command : commands) {
            MetadataImage before = metadata.state.image();
            MetadataReply reply = metadata.apply(command);
            MetadataImage after = metadata.state.image();

            assertThat(after.equals(before)).isEqualTo(after.version() == before.version());
            assertThat(after.version()).isGreaterThanOrEqualTo(before.version());
            if (reply instanceof MetadataReply.Done done) {
                assertThat(done.version()).isEqualTo(after.version());
            }
        }
    }

    @Property
    void commandsRoundTrip(@ForAll("commands") List<Command> commands) {
        for (Command command : commands) {
            assertThat(MetadataCodec.decodeCommand(MetadataCodec.encodeCommand(command, 1)))
                    .isEqualTo(command);
        }
    }

    @Property
    void repliesRoundTrip(@ForAll("commands") List<Command> commands) {
        MetadataFixture metadata = new MetadataFixture();

        for (Command command : commands) {
            MetadataReply reply = metadata.apply(command);

            assertThat(MetadataCodec.decodeReply(MetadataCodec.encodeReply(reply)))
                    .isEqualTo(reply);
        }
    }

    /** Uses few names, ids and nodes, so that commands affect each other. Most histories begin by registering nodes. */
    @Provide
    Arbitrary<List<Command>> commands() {
        Arbitrary<UUID> topicIds = Arbitraries.longs().between(1, 6).map(MetadataFixture::topicId);
        Arbitrary<String> names = Arbitraries.of("a", "b", "orders", "..", "no/slash");
        Arbitrary<Map<String, String>> configs =
                Arbitraries.of(Map.of(), Map.of(), Map.of("max.message.bytes", "2048"), Map.of("retention.ms", "-2"));
        Arbitrary<Command> register = Combinators.combine(
                        Arbitraries.integers().between(1, 5),
                        Arbitraries.integers().between(9401, 9402))
                .as((node, port) -> MetadataFixture.registration(node, port));
        Arbitrary<Command> create = Combinators.combine(
                        topicIds,
                        names,
                        Arbitraries.integers().between(0, 7),
                        Arbitraries.of(1, 1, 3, 3, 2, 5),
                        configs)
                .as((id, name, partitions, factor, set) -> Commands.placedFor(
                        partitions % 2 == 0 ? "User:a" : "",
                        List.of(),
                        Commands.createTopic(id, name, partitions, factor, set, 17, List.of())));
        Arbitrary<Command> alter = Combinators.combine(
                        topicIds, configs, Arbitraries.integers().between(0, 9), Arbitraries.of(true, false))
                .as((id, set, partitions, accept) ->
                        Commands.alterTopic(id, set, Set.of(), partitions, accept, List.of()));
        Arbitrary<Command> delete = topicIds.map(Commands::deleteTopic);
        Arbitrary<Command> allocate =
                Arbitraries.integers().between(0, 30).map(count -> Commands.allocateProducerIds(1, count));
        Arbitrary<List<Command>> mixed = Arbitraries.oneOf(
                        register, create, create, create, alter, delete, allocate, Arbitraries.just(Commands.barrier()))
                .list()
                .ofMaxSize(40);
        return Combinators.combine(Arbitraries.integers().between(0, 5), mixed).as((nodes, rest) -> {
            List<Command> all = new ArrayList<>();
            for (int nodeId = 1; nodeId <= nodes; nodeId++) {
                all.add(MetadataFixture.registration(nodeId, 9400 + nodeId));
            }
            all.addAll(rest);
            return all;
        });
    }
}
