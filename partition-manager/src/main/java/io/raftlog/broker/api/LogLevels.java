package io.raftlog.broker.api;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.raftlog.broker.api.ConfigChange.OpType;
import io.raftlog.broker.api.ConfigChange.Operation;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.ErrorCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.LogLevelConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the log levels of this process, using Kafka's level names (KIP-412). A change lasts until the
 * process ends.
 *
 * <p>Thread-safe.
 */
public final class LogLevels {
    /**
     * The logger of a node's notices. Its level is fixed, so that no caller can suppress the warnings about a node's
     * health.
     */
    public static final String NOTICE_LOGGER = "io.raftlog.broker.NoticeLog";

    /** At DEBUG, these log the headers of each gRPC call, which have passwords and tokens. */
    private static final Set<String> HEADER_LOGGERS =
            Set.of("io.grpc.netty.NettyClientHandler", "io.grpc.netty.NettyServerHandler");

    private static final String ROOT = "root";

    private LogLevels() {}

    /** The effective level of each logger, ordered by name. */
    public static Map<String, String> all() {
        Map<String, String> levels = new TreeMap<>();
        loggers().forEach((name, logger) -> levels.put(name, nameOf(logger.getEffectiveLevel())));
        return levels;
    }

    /** Sets or deletes the levels of loggers. If it throws {@link RequestException}, no level has changed. */
    public static void alter(List<Operation> operations, boolean validateOnly) {
        Map<String, Logger> loggers = loggers();
        Map<Logger, @Nullable Level> levels = new LinkedHashMap<>();
        for (Operation operation : operations) {
            if (operation.type() != OpType.SET && operation.type() != OpType.DELETE) {
                throw RequestException.invalid(operation.type() + " does not apply to loggers");
            }
            Logger logger = loggers.get(operation.key());
            if (logger == null) {
                throw invalidConfig("there is no logger " + operation.key());
            } else if (operation.key().equals(NOTICE_LOGGER)) {
                throw invalidConfig("notices are always logged, so the level of " + NOTICE_LOGGER + " is fixed");
            } else if (HEADER_LOGGERS.contains(operation.key())) {
                throw invalidConfig(operation.key() + " could log passwords, so its level is fixed");
            }
            levels.put(logger, level(operation));
        }
        if (!validateOnly) {
            levels.forEach(Logger::setLevel);
        }
    }

    private static RequestException invalidConfig(String message) {
        return new RequestException(ErrorCode.INVALID_CONFIG, message, "");
    }

    /** The level that an operation sets; null if the logger is to inherit its parent's level. */
    private static @Nullable Level level(Operation operation) {
        if (operation.type() == OpType.DELETE) {
            if (operation.key().equals(ROOT)) {
                throw RequestException.invalid("the root logger must have a level");
            }
            return null;
        } else if (!LogLevelConfig.VALID_LOG_LEVELS.contains(operation.value())) {
            throw invalidConfig(operation.value() + " is not one of " + new TreeSet<>(LogLevelConfig.VALID_LOG_LEVELS));
        }
        // Logback has no FATAL, so use ERROR. OFF would also hide why a node halts.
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
