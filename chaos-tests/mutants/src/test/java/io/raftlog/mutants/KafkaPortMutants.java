package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.TestModule.VERIFY;

import java.time.Duration;
import java.util.List;

/** Mutants that the checker must find in the history of Kafka's clients. */
final class KafkaPortMutants {
    private static final String BROKER = "io.raftlog.broker.";
    private static final String PARTITION = "io.raftlog.partition.";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M29",
                    "a leader epoch whose records are deleted has no end, so a group that resumes there skips records",
                    List.of(in(PARTITION + "AppliedCommands", "endOf")
                            .calls(PARTITION + "PartitionState", "endOf")
                            .becomes(PARTITION + "PartitionBugs#endOfRetainedEpoch")),
                    verify("resume-skip")),
            new Mutant(
                    "M30",
                    "a busy partition refuses a batch and accepts later ones, so a producer without idempotence is reordered",
                    List.of(in(BROKER + "api.ProduceRound", "appendTo")
                            .calls(BROKER + "api.ProduceHandler", "append")
                            .becomes(BROKER + "api.ProduceBugs#refusedIfBusy")),
                    verify("overtaken-send")),
            new Mutant(
                    "M13-revocation",
                    "the coordinator hands a partition over without waiting until its owner has revoked it",
                    List.of(in(
                                    "org.apache.kafka.coordinator.group.modern.consumer.CurrentAssignmentBuilder",
                                    "ownsRevokedPartitions")
                            .whole()
                            .isLeftOut()),
                    new Detector(
                            VERIFY,
                            "io.raftlog.verify.SlowMemberTest",
                            "aPartitionIsHandedOverOnlyAfterItsOwnerHasRevokedIt",
                            Detectors.REPLICATED,
                            "dual-ownership")));

    private KafkaPortMutants() {}

    private static Detector verify(String anomaly) {
        return new Detector(
                VERIFY,
                "io.raftlog.verify.KafkaWorkloadsTest",
                "nothingIsSkippedOrReorderedAndNoWorkloadIsIdle",
                Duration.ofMinutes(4),
                anomaly);
    }
}
