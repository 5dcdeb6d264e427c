package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.LogLevels;
import io.raftlog.broker.api.RequestMetadata;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/**
 * The config resource for this node's {@link LogLevels}.
 *
 * <p>Thread-safe.
 */
final class LoggerSettings implements ConfigResources {
    private final KafkaBackend backend;

    LoggerSettings(KafkaBackend backend) {
        this.backend = backend;
    }

    @Override
    public CompletableFuture<List<String>> names() {
        return new BrokerSettings(backend).names();
    }

    @Override
    public CompletableFuture<List<Setting>> describe(String name, RequestMetadata metadata) {
        BrokerSettings.requireThisNode(name, backend);
        return CompletableFuture.completedFuture(LogLevels.all().entrySet().stream()
                .map(logger -> new Setting(
                        logger.getKey(),
                        logger.getValue(),
                        ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG,
                        false,
                        null,
                        null,
                        List.of()))
                .toList());
    }

    @Override
    public CompletableFuture<?> alter(
            Caller caller, String name, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        if (change.replacesAll()) {
            throw new InvalidRequestException("only IncrementalAlterConfigs changes loggers");
        }
        BrokerSettings.requireThisNode(name, backend);
        LogLevels.alter(change.operations(), validateOnly);
        return CompletableFuture.completedFuture(null);
    }
}
