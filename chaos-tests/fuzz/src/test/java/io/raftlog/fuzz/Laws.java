package io.raftlog.fuzz;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import com.sun.management.ThreadMXBean;
import io.raftlog.checker.InvariantViolations;
import io.raftlog.raft.FailStop;
import io.raftlog.verify.nodelog.LogRecord;
import io.raftlog.verify.nodelog.NodeLogChecker;
import java.lang.management.ClassLoadingMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The laws that hold for every input: no halt, no uncaught exception, no log record that {@code raftlog verify} would
 * report, and bounded allocation. The laws are checked across the whole JVM, because a node works on its own threads.
 *
 * <p>Violations may be reported by any thread. All other methods are confined to one thread.
 */
final class Laws implements FailStop, AutoCloseable {
    /** The most that all threads together may allocate for one input: a third of a small node's heap. */
    private static final long MAX_ALLOCATED_BYTES = 128 << 20;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final Optional<Method> TOTAL_ALLOCATED = Arrays.stream(ThreadMXBean.class.getMethods())
            .filter(method -> method.getName().equals("getTotalThreadAllocatedBytes"))
            .findAny();
    private static final ClassLoadingMXBean CLASSES = ManagementFactory.getClassLoadingMXBean();
    private static final NodeLogChecker LOG_CHECKER = new NodeLogChecker(1, List.of());

    private final AtomicReference<@Nullable AssertionError> violation = new AtomicReference<>();
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Thread.@Nullable UncaughtExceptionHandler previous = Thread.getDefaultUncaughtExceptionHandler();
    private volatile boolean expectsErrors;

    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            logged(event);
        }
    };

    Laws() {
        appender.start();
        root.addAppender(appender);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> report("uncaught exception", failure));
    }

    /** Runs an input, and throws if a law was broken meanwhile. */
    void check(FuzzTarget target, byte[] input) {
        expectsErrors = target.expectsErrors();
        try {
            long classes = CLASSES.getTotalLoadedClassCount();
            long allocated = allocatedBy(target, input);
            if (allocated > MAX_ALLOCATED_BYTES && CLASSES.getTotalLoadedClassCount() > classes) {
                // Instrumenting a class allocates megabytes, so only a second run shows the input's own cost.
                checkRecovery(target);
                allocated = allocatedBy(target, input);
            }
            if (allocated > MAX_ALLOCATED_BYTES) {
                report(input.length + " bytes of input allocated " + (allocated >> 20) + " MiB", null);
            }
        } catch (Exception | AssertionError e) {
            throw causeOr(e);
        }
        throwIfViolated();
    }

    /** Recovers the target, and throws if a law was broken meanwhile. */
    void checkRecovery(FuzzTarget target) {
        // An input may have changed the levels of loggers.
        root.getLoggerContext().getLoggerList().forEach(logger -> logger.setLevel(logger == root ? Level.WARN : null));
        try {
            target.recover();
        } catch (Exception | AssertionError e) {
            throw causeOr(e);
        }
        throwIfViolated();
    }

    /** Prefers a violation that the node has reported, because the caller's failure is then only a symptom of it. */
    private AssertionError causeOr(Throwable symptom) {
        throwIfViolated();
        return symptom instanceof AssertionError error ? error : new AssertionError(symptom);
    }

    private void throwIfViolated() {
        AssertionError first = violation.getAndSet(null);
        if (first != null) {
            throw first;
        }
    }

    private static long allocatedBy(FuzzTarget target, byte[] input) throws Exception {
        long before = allocatedBytes();
        target.run(input);
        return allocatedBytes() - before;
    }

    /**
     * Whether the JDK counts memory allocated by threads that have ended (JDK-8304074). The Raft port's threads are
     * short-lived.
     */
    static boolean countsEndedThreads() {
        return TOTAL_ALLOCATED.isPresent();
    }

    private static long allocatedBytes() throws ReflectiveOperationException {
        return TOTAL_ALLOCATED.isPresent()
                ? (Long) TOTAL_ALLOCATED.get().invoke(THREADS)
                : Arrays.stream(THREADS.getThreadAllocatedBytes(THREADS.getAllThreadIds()))
                        .sum();
    }

    private void logged(ILoggingEvent event) {
        String message = event.getFormattedMessage();
        if (message.contains("Failed to parse Consumer Protocol")
                || message.contains("because the embedded consumer protocol is malformed")) {
            // A classic member's subscription is opaque. If Kafka's coordinator cannot parse one, it logs a harmless
            // warning with the exception, and keeps the group as a classic group.
            return;
        }
        if (message.endsWith("could not complete rebalance because no members rejoined.")) {
            // Kafka's coordinator logs this while only static members are left. It retries until their sessions expire.
            return;
        }
        String trace = ThrowableProxyUtil.asString(event.getThrowableProxy());
        var record = new LogRecord(
                "",
                0,
                Optional.empty(),
                event.getLevel().toString(),
                event.getLoggerName(),
                message,
                message,
                trace.lines().toList());
        if (LOG_CHECKER.isUnexplained(record)
                && (!expectsErrors || InvariantViolations.in(message + trace).isPresent())) {
            report(
                    event.getLoggerName() + " logged: " + message,
                    event.getThrowableProxy() instanceof ThrowableProxy proxy ? proxy.getThrowable() : null);
        }
    }

    @Override
    public void halt(String reason, Throwable cause) {
        report("the node halted: " + reason, cause);
        throw new Halted();
    }

    /** Ends the thread that halts the node, because {@link FailStop#halt} must not return. */
    static final class Halted extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private void report(String what, @Nullable Throwable cause) {
        if (!(cause instanceof Halted)) {
            violation.compareAndSet(null, new AssertionError(what, cause));
        }
    }

    @Override
    public void close() {
        root.detachAppender(appender);
        Thread.setDefaultUncaughtExceptionHandler(previous);
    }
}
