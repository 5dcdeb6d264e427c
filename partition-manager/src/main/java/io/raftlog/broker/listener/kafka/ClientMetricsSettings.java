package io.raftlog.broker.listener.kafka;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;

/** Subscriptions to the metrics of clients (KIP-714): there are none, and none can be made. */
final class ClientMetricsSettings implements ConfigResources {
    @Override
    public CompletableFuture<List<String>> names() {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<List<Setting>> describe(String name) {
        if (name.isEmpty()) {
            throw new InvalidRequestException("the resource has no name");
        }
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<?> alter(String name, ConfigChange change, boolean validateOnly) {
        throw new InvalidRequestException("raftlog collects no metrics of clients");
    }
}
