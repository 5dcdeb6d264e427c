package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.model.Quota;
import io.raftlog.protocol.Names;
import io.raftlog.replay.RecordedLog;
import io.raftlog.replay.ReplayCoverage;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** This build applies the metadata log of every release as that release did. Never record a release's logs again. */
class MetadataReplayTest {
    /** The definitions of the settings are only initialized during apply, and they are free to change. */
    private static final String APPLIED_CLASSES = "io\\.raftlog\\.(metadata\\.(?!v1\\.|(Topic|Accepted|Batch)Configs)"
            + "|model\\.|protocol\\.(Names|SecurityProtos|ByteStrings)).*";

    private static final String EXCUSED = """
            AccessDraft.change            1  the codec refuses an empty command
            MembershipRules.decide        1  the codec refuses an empty command
            MetadataState.decide          1  the codec refuses an empty command
            Transactions.apply            1  the codec refuses an empty command
            MetadataCodec.validate        7  a newer level, the founding id of level 3, and the implicit default of three switches
            MetadataDraft.delete          4  the silent nodes of level 3
            FoundingId.fromProto          1  level 3
            MetadataSnapshotCodec.toProto 1  the founding id of level 3
            MembershipRules.stepDone      1  the implicit default of a switch
            MetadataCodec.toProto         1  a snapshot has no tombstones
            MetadataSnapshotCodec.decode  4  a damaged snapshot
            PartitionAssignment.<init>    2  a damaged snapshot
            Topics.of                     2  a damaged snapshot
            Names.shellWord               4  the text of a hint
            Quota.<init>                  1  null comes only from JSON
            MetadataState.deleteTopic     1  the topic is gone after every deletion
            Reassignment.involves         1  its callers know that the node is not only outgoing
            RegisteredTopic.hasPartition  1  a PartitionId is never negative
            ReplicaMoves.towards          3  a resize needs active nodes, and ends with the size of its target
            """;

    @BeforeAll
    static void recordThisVersionIfAsked() throws IOException {
        for (Path directory : RecordedLog.directoryToRecord().stream().toList()) {
            record(directory);
        }
    }

    @Test
    @Slow("replays the metadata logs of all releases")
    void everyEntryHasTheResultThatItHadInItsRelease() throws Exception {
        ReplayCoverage.assertReleasesReplay(MetadataReplayer.class, APPLIED_CLASSES, EXCUSED);
    }

    /** The logs have each of these members. They cannot have one that is added later, and it would add no branch. */
    @Test
    void theSetsThatApplyReadsHaveNoNewMembers() {
        assertThat(Level1Policy.INSTANCE.keys()).hasSize(36);
        assertThat(TopicRules.RESERVED_NAMES).hasSize(4);
        assertThat(AccessRules.RESERVED_USERS).hasSize(2);
        assertThat(Quota.UNENFORCED_KEYS).hasSize(2);
        assertThat(ReplicationQuota.values()).hasSize(2);
        assertThat(characters().filter(Names::isName)).hasSize(64);
        assertThat(characters().filter(text -> AccessRules.checkUserName(text).isPresent()))
                .hasSize(77);
    }

    private static Stream<String> characters() {
        return IntStream.rangeClosed(0, Character.MAX_VALUE).mapToObj(Character::toString);
    }

    @Test
    @LongRunning("records logs as tools/release/freeze does, which takes a minute")
    void theLogsOfThisBuildReplayAcrossSnapshots(@TempDir Path directory) throws IOException {
        record(directory);

        RecordedLog.replayAll(directory, new MetadataReplayer());
    }

    private static void record(Path directory) throws IOException {
        MetadataRecorder.record(
                directory,
                Format.NEWEST_LEVEL,
                (image, command) -> MetadataFixture.changesTopics(command)
                        ? TopicProposal.decide(image, command).command()
                        : command);
    }
}
