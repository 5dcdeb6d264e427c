package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;

/**
 * Adds rebalance notes to the results of the Kafka library's background tasks, such as matching topics against a
 * pattern.
 *
 * <p>Confined to the coordinator's thread.
 */
record GroupExecutor(
        CoordinatorExecutor<CoordinatorRecord> executor, RebalanceHistory history, DeletedGroupNotes deletedNotes)
        implements CoordinatorExecutor<CoordinatorRecord> {
    @Override
    public <R> boolean schedule(String key, TaskRunnable<R> task, TaskOperation<CoordinatorRecord, R> operation) {
        return executor.schedule(
                key,
                task,
                (result, failure) ->
                        deletedNotes.clear(history.note(operation.onComplete(result, failure), Trigger.TOPICS)));
    }

    @Override
    public boolean isScheduled(String key) {
        return executor.isScheduled(key);
    }

    @Override
    public void cancel(String key) {
        executor.cancel(key);
    }
}
