package io.raftlog.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.raftlog.common.FileTree;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.objectstore.ObjectStore;
import java.io.File;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Lists each method of a node that deletes, renames or truncates a file, under the reason why that loses no record. The reasons are the
 * rows of "Verify, then delete" in docs/design/repair.md. If a new method fits none, it must retire the files instead.
 */
class DeletionRules {

    private static final Map<Class<?>, Set<String>> DESTRUCTIVE = Map.of(
            Disk.class,
            Set.of("delete", "rename"),
            ObjectStore.class,
            Set.of("delete"),
            DiskFile.class,
            Set.of("truncate"),
            FileTree.class,
            Set.of("delete"),
            Files.class,
            Set.of("delete", "deleteIfExists", "move"),
            File.class,
            Set.of("delete", "renameTo"),
            FileChannel.class,
            Set.of("truncate"),
            AsynchronousFileChannel.class,
            Set.of("truncate"));

    private static final Map<String, List<String>> REASONS = Map.ofEntries(
            Map.entry(
                    "a replica's directory is retired, and deleted after its leader is verified",
                    List.of(
                            "Retirement.retire",
                            "Retirement.reinstate",
                            "DataDirectory.abandon",
                            "DataDirectory.discard",
                            "DataDirectory.emptyTrash",
                            "SeedInstallation.install",
                            "SeedInstallation.moveIntoPlace",
                            "SeedInstallation.discard")),
            Map.entry("the new segment is forced and read back", List.of("SegmentSwap.begin", "SegmentSwap.finish")),
            Map.entry("the checked seed has these offsets intact", List.of("LogSplice.join", "LogSplice.truncate")),
            Map.entry(
                    "the batches are not committed, were read from the bucket, or a user, retention or a mirror that has saved them has deleted them",
                    List.of(
                            "LogTruncation.complete",
                            "PartitionLog.deleteFiles",
                            "PartitionLog.cutTornTail",
                            "PartitionLog.delete",
                            "Segment.truncateTo")),
            Map.entry(
                    "a user or retention has deleted the records, and no claim needs the object",
                    List.of("RemoteLog.delete", "Catalog.delete")),
            Map.entry(
                    "the segments are forced and the Raft logs are saved",
                    List.of("Journal.close", "Journal.delete", "JournalRecovery.finish")),
            Map.entry(
                    "the group has committed the removal of this member, and a Raft log has no records",
                    List.of(
                            "QuarantinedGroups.add",
                            "QuarantinedGroups.discard",
                            "StartGate.deleteLog",
                            "StartGate.open",
                            "DataDirectory.discardMetadata",
                            "DataDirectory.discardMetadataBesideSnapshot")),
            Map.entry(
                    "a recovery continues with this replica, and its new Raft log is durable",
                    List.of("QuarantinedGroups.release", "StartGate.reinstate")),
            Map.entry(
                    "the file is derived or unfinished, and its source still exists",
                    List.of(
                            "CleanedFile.create",
                            "CleanedFile.discard",
                            "LogRecovery.removeLeftovers",
                            "PartitionLog.deleteIndexes",
                            "SegmentIndexes.write",
                            "SpillFile.<init>",
                            "PartitionLog.keepTornTail",
                            "SeedDownload.checkOrDiscard",
                            "SeedDownload.force",
                            "SeedDownload.receive",
                            "SeedDownload.run",
                            "SeedMarker.remove",
                            "RatisFiles.reset")),
            Map.entry(
                    "the file has neither records nor metadata",
                    List.of(
                            "AuditFile.append",
                            "Ballast.release",
                            "Claims.collect",
                            "CleanShutdown.readAndDelete",
                            "DataDirectory.forgetNewReplicas",
                            "DataDirectory.unmarkObserver",
                            "DurableMark.open",
                            "HaltNotes.forget",
                            "HaltNotes.open",
                            "NativeCodecs.deleteLoadedLibraries",
                            "NativeCodecs.mayExecuteIn",
                            "NativeCodecs.unpackInto")),
            Map.entry(
                    "it is the operation itself",
                    List.of(
                            "CachedFile.truncate",
                            "Disk.replace",
                            "LocalDisk.delete",
                            "LocalDisk.rename",
                            "LocalFile.truncate")));

    /** The only callers of the methods that remove committed records. */
    private static final Map<String, Set<String>> GUARDED = Map.of(
            "DataDirectory.delete",
            Set.of("RetiredCopies.advance"),
            "SegmentSwap.begin",
            Set.of("PartitionLog.replace"),
            "PartitionLog.deleteBefore",
            Set.of(
                    "LogMaintainer.deleteBelowStart",
                    "PartitionStateMachine.deleteExpired",
                    "ReplicaTiering.deleteLocalSegments"),
            "RemoteLog.delete",
            Set.of("RemoteHistory.sweep", "RemoteHistory.write", "RemoteHistory.readBack"),
            "Catalog.delete",
            Set.of("BucketCleaner.removeTopics"));

    private static final List<JavaAccess<?>> CALLS = new ClassFileImporter()
                    .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                    .withImportOption(location -> !location.contains("-tests.jar"))
                    .importPackages(
                            "io.raftlog.log",
                            "io.raftlog.partition",
                            "io.raftlog.raft",
                            "io.raftlog.metadata",
                            "io.raftlog.broker")
                    .stream()
                    .<JavaAccess<?>>flatMap(type -> Stream.concat(
                            type.getMethodCallsFromSelf().stream(), type.getMethodReferencesFromSelf().stream()))
                    .toList();

    @Test
    void everyMethodThatRemovesBytesHasAReason() {
        Set<String> found = CALLS.stream()
                .filter(DeletionRules::isDestructive)
                .map(DeletionRules::callerOf)
                .collect(Collectors.toCollection(TreeSet::new));

        assertThat(found)
                .containsExactlyInAnyOrderElementsOf(
                        REASONS.values().stream().flatMap(List::stream).toList());
    }

    @Test
    void onlyTheVerifyingCallersRemoveRecords() {
        GUARDED.forEach((method, callers) -> assertThat(CALLS)
                .filteredOn(
                        call -> nameOf(call.getTargetOwner(), call.getName()).equals(method))
                .map(DeletionRules::callerOf)
                .as("the callers of %s", method)
                .hasSameElementsAs(callers));
    }

    private static boolean isDestructive(JavaAccess<?> call) {
        return DESTRUCTIVE.entrySet().stream()
                .anyMatch(type -> type.getValue().contains(call.getName())
                        && call.getTargetOwner().isAssignableTo(type.getKey()));
    }

    private static String callerOf(JavaAccess<?> call) {
        return nameOf(call.getOriginOwner(), call.getOrigin().getName());
    }

    private static String nameOf(JavaClass type, String method) {
        return type.getSimpleName() + "." + method;
    }
}
