package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A hedged read that any node can serve. The request also goes to the next node when one fails or is slow, so that a
 * hanging node does not delay the result.
 *
 * <p>Thread-safe.
 */
final class HedgedCall<A> {
    private static final Duration HEDGE_DELAY = Duration.ofMillis(250);

    private final Iterator<NodeAddress> nodes;
    private final Function<NodeAddress, CompletableFuture<A>> call;
    private final ClientTimer timer;
    private final CompletableFuture<A> result = new CompletableFuture<>();
    private final List<Failure> failures = new ArrayList<>();
    private int inFlight;

    private HedgedCall(
            Iterator<NodeAddress> nodes, Function<NodeAddress, CompletableFuture<A>> call, ClientTimer timer) {
        this.nodes = nodes;
        this.call = call;
        this.timer = timer;
    }

    /**
     * Completes with the first successful response. If all nodes fail, the future fails with {@code UNREACHABLE} or
     * {@code WRONG_CLUSTER}, and the message lists each node's failure. A failure of TLS or of the login
     * is reported as it is.
     */
    static <A> CompletableFuture<A> firstResponse(
            List<NodeAddress> nodes, Function<NodeAddress, CompletableFuture<A>> call, ClientTimer timer) {
        HedgedCall<A> race = new HedgedCall<>(nodes.iterator(), call, timer);
        race.callNext();
        return race.result;
    }

    private void callNext() {
        NodeAddress node;
        synchronized (this) {
            if (result.isDone()) {
                return;
            }
            if (!nodes.hasNext()) {
                if (inFlight == 0) {
                    result.completeExceptionally(new CallFailedException(failures.stream()
                            .filter(Failure::deniesEntry)
                            .findFirst()
                            .orElseGet(this::noResponse)));
                }
                return;
            }
            node = nodes.next();
            inFlight++;
        }
        call.apply(node).whenComplete((response, thrown) -> {
            if (thrown == null) {
                result.complete(response);
            } else {
                failed(CallFailedException.failureOf(thrown));
            }
        });
        if (!result.isDone()) {
            timer.later(HEDGE_DELAY, this::callNext);
        }
    }

    private void failed(Failure failure) {
        synchronized (this) {
            failures.add(failure);
            inFlight--;
        }
        callNext();
    }

    private Failure noResponse() {
        Optional<Failure> wrongCluster = failures.stream()
                .filter(failure -> failure.code() == ErrorCode.WRONG_CLUSTER)
                .findFirst();
        return Failure.of(
                wrongCluster.map(Failure::code).orElse(ErrorCode.UNREACHABLE),
                "no node responded; tried: "
                        + String.join(
                                "; ",
                                failures.stream()
                                        .map(failure -> failure.refusal().message())
                                        .toList()),
                wrongCluster
                        .or(() -> failures.stream()
                                .filter(failure -> failure.code() == ErrorCode.NOT_READY
                                        || failure.code() == ErrorCode.LOGIN_UNAVAILABLE)
                                .findFirst())
                        .map(failure -> failure.refusal().hint())
                        .orElse("is the cluster running, and is this its address?"));
    }
}
