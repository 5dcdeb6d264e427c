package io.raftlog.broker.listener.kafka;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.raftlog.broker.listener.kafka.ConfigChange.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.LogLevelConfig;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The levels of this node's loggers (KIP-412). A change lasts until the process ends.
 *
 * <p>Thread-safe.
 */
final class LoggerSettings implements ConfigResources {
    private static final String ROOT = "root";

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
        return CompletableFuture.completedFuture(loggers().entrySet().stream()
                .map(logger -> new Setting(
                        logger.getKey(),
                        nameOf(logger.getValue().getEffectiveLevel()),
                        ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG,
                        false,
                        null,
                        null,
                        List.of()))
                .toList());
    }

    @Override
    public CompletableFuture<?> alter(
            String name, ConfigChange change, boolean validateOnly, RequestMetadata metadata) {
        if (change.replacesAll()) {
            throw new InvalidRequestException("only IncrementalAlterConfigs changes loggers");
        }
        BrokerSettings.requireThisNode(name, backend);
        Map<String, Logger> loggers = loggers();
        Map<Logger, @Nullable Level> levels = new LinkedHashMap<>();
        for (Operation operation : change.operations()) {
            if (operation.type() != OpType.SET && operation.type() != OpType.DELETE) {
                throw new InvalidRequestException(operation.type() + " does not apply to loggers");
            }
            Logger logger = loggers.get(operation.key());
            if (logger == null) {
                throw new InvalidConfigurationException("there is no logger " + operation.key());
            }
            levels.put(logger, level(operation));
        }
        if (!validateOnly) {
            levels.forEach(Logger::setLevel);
        }
        return CompletableFuture.completedFuture(null);
    }

    /** The level that an operation sets; null if the logger is to inherit its parent's level. */
    private static @Nullable Level level(Operation operation) {
        if (operation.type() == OpType.DELETE) {
            if (operation.key().equals(ROOT)) {
                throw new InvalidRequestException("the root logger must have a level");
            }
            return null;
        } else if (!LogLevelConfig.VALID_LOG_LEVELS.contains(operation.value())) {
            throw new InvalidConfigurationException(
                    operation.value() + " is not one of " + new TreeSet<>(LogLevelConfig.VALID_LOG_LEVELS));
        }
        // Map FATAL to ERROR: Logback has no FATAL, and OFF would hide the Ratis errors on which a node halts (see
        // RatisErrors).
        return LogLevelConfig.FATAL_LOG_LEVEL.equals(operation.value())
                ? Level.ERROR
                : Level.toLevel(operation.value());
    }

    private static String nameOf(Level level) {
        return level.equals(Level.OFF) ? LogLevelConfig.FATAL_LOG_LEVEL : level.toString();
    }

    /** The loggers by name; empty if the process does not log with Logback. */
    private static Map<String, Logger> loggers() {
        Map<String, Logger> loggers = new TreeMap<>();
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            for (Logger logger : context.getLoggerList()) {
                loggers.put(logger.getName().equals(Logger.ROOT_LOGGER_NAME) ? ROOT : logger.getName(), logger);
            }
        }
        return loggers;
    }
}
