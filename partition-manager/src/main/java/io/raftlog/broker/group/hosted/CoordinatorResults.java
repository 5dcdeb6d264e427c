package io.raftlog.broker.group.hosted;

import java.util.List;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;

/** Creates copies of a {@link CoordinatorResult} with different records or a different response. */
final class CoordinatorResults {
    private CoordinatorResults() {}

    static <T> CoordinatorResult<T, CoordinatorRecord> withRecords(
            CoordinatorResult<T, CoordinatorRecord> result, List<CoordinatorRecord> records) {
        return new CoordinatorResult<>(
                records, result.response(), result.appendFuture(), result.replayRecords(), result.isAtomic());
    }

    static <T> CoordinatorResult<T, CoordinatorRecord> withResponse(
            CoordinatorResult<?, CoordinatorRecord> result, T response) {
        return new CoordinatorResult<>(
                result.records(), response, result.appendFuture(), result.replayRecords(), result.isAtomic());
    }
}
