package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.RequestMetadata;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;

/**
 * The config resources for client metrics subscriptions (KIP-714). raftlog does not support them, so the list is always
 * empty.
 */
final class ClientMetricsSettings implements ConfigResources {
    @Override
    public CompletableFuture<List<String>> names() {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<List<Setting>> describe(String name, RequestMetadata metadata) {
        if (name.isEmpty()) {
            throw new InvalidRequestException("the resource has no name");
        }
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<?> alter(
            Caller caller, String name, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        throw new InvalidRequestException("raftlog collects no metrics of clients");
    }
}
