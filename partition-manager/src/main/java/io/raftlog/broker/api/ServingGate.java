package io.raftlog.broker.api;

import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.Severity;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Controls whether this node accepts requests. The gate opens once the node's metadata has caught up, and closes when
 * the node begins to stop.
 *
 * <p>Thread-safe.
 */
public final class ServingGate {
    private enum Phase {
        STARTING,
        SERVING,
        STOPPING
    }

    private final Supplier<List<StatusNotice>> notices;
    private volatile Phase phase = Phase.STARTING;
    private volatile Optional<Refusal> suspension = Optional.empty();

    public ServingGate() {
        this(List::of);
    }

    /** @param notices the node's status notices; a refusal uses them to explain why the node is still starting */
    public ServingGate(Supplier<List<StatusNotice>> notices) {
        this.notices = notices;
    }

    /** Opens the gate. Has no effect after {@link #stop}. */
    public synchronized void open() {
        if (phase == Phase.STARTING) {
            phase = Phase.SERVING;
        }
    }

    public synchronized void stop() {
        phase = Phase.STOPPING;
    }

    /** Refuses requests for the given reason, until a call without one. */
    public void suspend(Optional<StatusNotice> reason) {
        suspension = reason.map(notice -> new Refusal(ErrorCode.NOT_READY, notice.message(), notice.hint()));
    }

    /** Returns the refusal for requests while the node is starting, suspended or stopping; empty while it is serving. */
    public Optional<Refusal> refusal() {
        return switch (phase) {
            case SERVING -> suspension;
            case STARTING -> Optional.of(starting());
            case STOPPING ->
                Optional.of(
                        new Refusal(ErrorCode.NOT_READY, "the node is stopping", "use another node of the cluster"));
        };
    }

    private Refusal starting() {
        return notices.get().stream()
                .filter(notice -> notice.severity() == Severity.PROBLEM)
                .findFirst()
                .map(notice ->
                        new Refusal(ErrorCode.NOT_READY, "the node is starting: " + notice.message(), notice.hint()))
                .orElse(new Refusal(
                        ErrorCode.NOT_READY,
                        "the node is starting: its metadata has not caught up",
                        "try again shortly, or see why: raftlog cluster health"));
    }
}
