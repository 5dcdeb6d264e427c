package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DELETE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.ReplicaHandler;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirPartitionResult;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData.AlterReplicaLogDirTopicResult;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterReplicaLogDirsRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DeleteRecordsResponse;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;

/**
 * Handles DeleteRecords, DescribeLogDirs and AlterReplicaLogDirs.
 *
 * <p>Thread-safe.
 */
final class LogRequests {
    private final KafkaBackend backend;

    LogRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<DeleteRecordsRequest>serve(
                ApiKeys.DELETE_RECORDS, (context, request) -> trim(request.data(), backend.access(context)));
        apis.<DescribeLogDirsRequest>serve(
                ApiKeys.DESCRIBE_LOG_DIRS,
                (context, request) -> CompletableFuture.completedFuture(new DescribeLogDirsResponseData()
                        .setResults(List.of(directory(request.data(), backend.access(context))))));
        apis.<AlterReplicaLogDirsRequest>serve(
                ApiKeys.ALTER_REPLICA_LOG_DIRS,
                (context, request) -> CompletableFuture.completedFuture(alterLogDirs(request.data())));
    }

    private CompletableFuture<DeleteRecordsResponseData> trim(DeleteRecordsRequestData request, RequestAccess access) {
        var response = new DeleteRecordsResponseData();
        List<CompletableFuture<?>> trimmed = new ArrayList<>();
        RequestedPartitions.byTopic(
                        request.topics(),
                        DeleteRecordsTopic::name,
                        DeleteRecordsTopic::partitions,
                        DeleteRecordsPartition::partitionIndex)
                .forEach((topic, partitions) -> {
                    var results = new DeleteRecordsTopicResult().setName(topic);
                    response.topics().add(results);
                    Errors denied = access.check(DELETE.records(new Permission.Resource.Topic(topic)));
                    for (DeleteRecordsPartition partition : partitions.values()) {
                        var result = new DeleteRecordsPartitionResult()
                                .setPartitionIndex(partition.partitionIndex())
                                .setLowWatermark(DeleteRecordsResponse.INVALID_LOW_WATERMARK);
                        results.partitions().add(result);
                        if (denied == Errors.NONE) {
                            trimmed.add(trim(topic, partition, result));
                        } else {
                            result.setErrorCode(denied.code());
                        }
                    }
                });
        return Futures.all(trimmed).thenApply(done -> response);
    }

    private CompletableFuture<?> trim(
            String topic, DeleteRecordsPartition partition, DeleteRecordsPartitionResult result) {
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, partition.partitionIndex());
        if (id.isEmpty()) {
            return CompletableFuture.completedFuture(result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()));
        }
        return backend.replicas()
                .deleteRecords(id.get(), partition.offset())
                .handle((logStart, failure) -> failure == null
                        ? result.setLowWatermark(logStart)
                        : result.setErrorCode(
                                KafkaErrors.of(RequestException.unwrap(failure).code())
                                        .code()));
    }

    private DescribeLogDirsResult directory(DescribeLogDirsRequestData request, RequestAccess access) {
        Path directory = backend.config().dataDirectory();
        var result = new DescribeLogDirsResult().setLogDir(directory.toString());
        for (RegisteredTopic topic : backend.metadata().image().topics().values()) {
            Set<Integer> requested = request.topics() == null
                    ? null
                    : request.topics().findAll(topic.name()).stream()
                            .flatMap(entry -> entry.partitions().stream())
                            .collect(Collectors.toSet());
            List<DescribeLogDirsPartition> partitions = new ArrayList<>();
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                if (requested == null || requested.contains(partition)) {
                    size(topic.partitionId(partition)).ifPresent(partitions::add);
                }
            }
            if (!partitions.isEmpty() && access.sees(topic.name())) {
                result.topics()
                        .add(new DescribeLogDirsTopic().setName(topic.name()).setPartitions(partitions));
            }
        }
        try {
            ReplicaHandler.Disk disk = backend.replicas().disk();
            return result.setTotalBytes(disk.totalBytes()).setUsableBytes(disk.freeBytes());
        } catch (IOException e) {
            return result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
        }
    }

    /** Handles AlterReplicaLogDirs. A node has only one log directory, so no replica ever moves. */
    private AlterReplicaLogDirsResponseData alterLogDirs(AlterReplicaLogDirsRequestData request) {
        var response = new AlterReplicaLogDirsResponseData();
        for (AlterReplicaLogDir directory : request.dirs()) {
            boolean known =
                    directory.path().equals(backend.config().dataDirectory().toString());
            for (AlterReplicaLogDirTopic topic : directory.topics()) {
                response.results()
                        .add(new AlterReplicaLogDirTopicResult()
                                .setTopicName(topic.name())
                                .setPartitions(topic.partitions().stream()
                                        .distinct()
                                        .map(partition -> new AlterReplicaLogDirPartitionResult()
                                                .setPartitionIndex(partition)
                                                .setErrorCode(alterLogDirs(topic.name(), partition, known)
                                                        .code()))
                                        .toList()));
            }
        }
        response.results().removeIf(topic -> topic.partitions().isEmpty());
        return response;
    }

    private Errors alterLogDirs(String topic, int partition, boolean known) {
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, partition);
        if (!known) {
            return Errors.LOG_DIR_NOT_FOUND;
        } else if (id.isEmpty()) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        return backend.replicas().status(id.get()).isPresent() ? Errors.NONE : Errors.REPLICA_NOT_AVAILABLE;
    }

    private Optional<DescribeLogDirsPartition> size(PartitionId id) {
        return backend.replicas()
                .status(id)
                .map(status -> new DescribeLogDirsPartition()
                        .setPartitionIndex(id.partition())
                        .setPartitionSize(status.sizeBytes()));
    }
}
