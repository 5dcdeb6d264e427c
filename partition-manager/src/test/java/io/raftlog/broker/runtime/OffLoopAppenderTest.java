package io.raftlog.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import io.raftlog.eventloop.EventLoops;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OffLoopAppenderTest {
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private final LoggerContext context = new LoggerContext();
    private final Logger log = context.getLogger("test");
    private final EventLoops loops = new EventLoops(1);
    private final CompletableFuture<Void> diskWorks = new CompletableFuture<>();
    private final BlockingQueue<String> written = new LinkedBlockingQueue<>();

    @BeforeEach
    void configure() {
        context.setMDCAdapter(new LogbackMDCAdapter());
        var file = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                diskWorks.join();
                written.add(event.getFormattedMessage());
            }
        };
        file.start();
        var appender = new OffLoopAppender();
        appender.setContext(context);
        appender.addAppender(file);
        appender.start();
        log.addAppender(appender);
    }

    @AfterEach
    void stop() {
        diskWorks.complete(null);
        context.stop();
        loops.release();
    }

    @Test
    void aLoopGoesOnWhileItsLinesCannotBeWritten() throws InterruptedException {
        var logged = CompletableFuture.runAsync(
                () -> {
                    for (int line = 0; line < 10_000; line++) {
                        log.warn("line {}", line);
                    }
                },
                loops.nextForReplica());

        assertThat(logged).succeedsWithin(DEADLINE);
        diskWorks.complete(null);
        assertThat(written.poll(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isEqualTo("line 0");
    }

    @Test
    void anotherThreadHasWrittenItsLineWhenItsCallReturns() {
        diskWorks.complete(null);

        log.error("this node stops");

        assertThat(written).containsExactly("this node stops");
    }
}
