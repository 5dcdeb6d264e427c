package io.raftlog.broker.listener.grpc;

import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/**
 * Keeps errors caused by callers out of the log. gRPC logs a stack trace for each broken connection and each protocol
 * error, so any client could fill the disk. The caller gets the error in any case.
 */
final class CallerErrorLogFilter {
    /**
     * Keeps the loggers strongly referenced, because the JDK forgets the level of a logger that was garbage-collected.
     */
    private static final List<Logger> LOGGERS = Stream.of(
                    "io.grpc.netty.NettyServerTransport.connections",
                    "io.grpc.netty.NettyServerStream",
                    "io.grpc.netty.NettyServerHandler")
            .map(Logger::getLogger)
            .toList();

    private CallerErrorLogFilter() {}

    /** Sets gRPC's loggers for connections and streams to {@code SEVERE}. This affects the whole process. */
    static void install() {
        LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
    }
}
