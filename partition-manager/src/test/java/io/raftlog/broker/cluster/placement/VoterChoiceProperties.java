package io.raftlog.broker.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.format.Format;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.model.NodeAddress;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class VoterChoiceProperties {
    /** The rack of each node. */
    @Provide
    Arbitrary<List<String>> racks() {
        return Arbitraries.of("a", "a", "a", "b", "c", "d").list().ofMinSize(3).ofMaxSize(12);
    }

    @Property(tries = 100)
    void threeOrFiveNodesVoteAndSurviveTheLossOfOneOfThreeRacks(@ForAll("racks") List<String> racks) {
        MetadataImage image = cluster(racks).image();
        int rackCount = Set.copyOf(racks).size();

        Set<Integer> voters = VoterChoice.of(image, Set.of(1), 1, id -> true);

        List<String> used = voters.stream().map(image::rackOf).toList();
        assertThat(voters.size()).isIn(3, 5);
        assertThat(Set.copyOf(used)).hasSize(Math.min(rackCount, voters.size()));
        if (rackCount >= 3) {
            assertThat(used).allMatch(rack -> 2 * Collections.frequency(used, rack) < voters.size());
        } else {
            assertThat(voters).hasSize(racks.size() >= 5 ? 5 : 3);
        }
    }

    @Property(tries = 100)
    void neitherSilenceNorANewLeaderChangesTheVoters(@ForAll("racks") List<String> racks, @ForAll int silent) {
        MetadataImage image = cluster(racks).image();
        Set<Integer> voters = VoterChoice.of(image, Set.of(1), 1, id -> true);

        for (int leader : voters) {
            assertThat(VoterChoice.of(image, voters, leader, id -> (silent >> id & 1) == 0))
                    .isEqualTo(voters);
        }
    }

    @Example
    void theOtherVotersStayWhileOneRebuildsItsReplica() {
        MemoryMetadata metadata = cluster(List.of("a", "a", "a", "a", "a"));
        metadata.apply(Commands.replaceMetadataReplica(5, new UUID(0, 5)));

        assertThat(VoterChoice.of(metadata.image(), Set.of(1, 2, 3, 4), 1, id -> true))
                .containsExactly(1, 2, 3, 4);
    }

    @Example
    void aFounderThatNeverRegistersIsReplacedOnceItIsSilent() {
        MetadataImage image = cluster(List.of("a", "a", "a")).image();

        assertThat(VoterChoice.of(image, Set.of(1, 2, 9), 1, id -> true)).containsExactly(1, 2, 9);
        assertThat(VoterChoice.of(image, Set.of(1, 2, 9), 1, id -> id != 9)).containsExactly(1, 2, 3);
    }

    private static MemoryMetadata cluster(List<String> racks) {
        var metadata = new MemoryMetadata(0);
        for (int id = 1; id <= racks.size(); id++) {
            var address = new NodeAddress("127.0.0.1", 9500 + id);
            metadata.apply(Commands.registerNode(
                    new RegisteredNode(id, new UUID(0, id), address, address, 0, "", racks.get(id - 1)),
                    Format.NEWEST_LEVEL));
        }
        return metadata;
    }
}
