package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import java.util.function.UnaryOperator;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;

/**
 * Wraps the executor of the Kafka library's background tasks, such as matching topics against a pattern. If a task's
 * result starts a rebalance, this class adds an entry to the rebalance history. It also checks each result against the
 * capacity limits.
 *
 * <p>Confined to the coordinator's thread.
 *
 * @param admission returns the result to write, or throws if there is no room for it
 */
record GroupExecutor(
        CoordinatorExecutor<CoordinatorRecord> executor,
        RebalanceHistory history,
        UnaryOperator<CoordinatorResult<Void, CoordinatorRecord>> admission)
        implements CoordinatorExecutor<CoordinatorRecord> {
    @Override
    public <R> boolean schedule(String key, TaskRunnable<R> task, TaskOperation<CoordinatorRecord, R> operation) {
        return executor.schedule(
                key,
                task,
                (result, failure) ->
                        admission.apply(history.note(operation.onComplete(result, failure), Trigger.TOPICS)));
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
