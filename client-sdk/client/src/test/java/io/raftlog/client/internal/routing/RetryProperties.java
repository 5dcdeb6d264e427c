package io.raftlog.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GroupsGrpc;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Tests whether a call whose attempts all failed is reported as refused or as having an unknown outcome. */
class RetryProperties {
    @Property(tries = 300)
    void aChangeIsRefusedOnlyIfEveryAttemptWasRefused(@ForAll("attempts") List<Failure> attempts) {
        assertThat(failureAfter(GroupsGrpc.getCommitOffsetsMethod(), attempts).definite())
                .isEqualTo(attempts.stream().allMatch(Failure::definite));
    }

    @Example
    void aReadIsRefusedAfterALostResponse() {
        Failure refused = failure(ErrorCode.UNKNOWN_GROUP);

        assertThat(failureAfter(
                        GroupsGrpc.getDescribeGroupMethod(), List.of(failure(ErrorCode.CONNECTION_LOST), refused)))
                .isEqualTo(refused);
    }

    @Example
    void aTimeoutDoesNotHideWhyTheEarlierAttemptsFailed() {
        Failure invalid = failure(ErrorCode.INTERNAL);

        assertThat(failureAfter(
                        GroupsGrpc.getCommitOffsetsMethod(),
                        List.of(invalid, failure(ErrorCode.TIMED_OUT), failure(ErrorCode.NOT_SENT))))
                .isEqualTo(invalid);
    }

    @Provide
    Arbitrary<List<Failure>> attempts() {
        return Arbitraries.of(ErrorCode.BUSY, ErrorCode.NOT_SENT, ErrorCode.TIMED_OUT, ErrorCode.CONNECTION_LOST)
                .map(RetryProperties::failure)
                .list()
                .ofMinSize(1)
                .ofMaxSize(5);
    }

    private static Failure failure(ErrorCode code) {
        return Failure.of(code, code.name());
    }

    private static Failure failureAfter(MethodDescriptor<?, ?> method, List<Failure> attempts) {
        Iterator<Failure> next = attempts.iterator();
        try (ClientTimer timer = new ClientTimer("retry", ClientClock.SYSTEM)) {
            return Retry.untilDeadline(
                            method,
                            System.nanoTime() + Duration.ofDays(1).toNanos(),
                            () -> CompletableFuture.failedFuture(new CallFailedException(next.next())),
                            failure -> next.hasNext(),
                            () -> 0,
                            timer)
                    .handle((response, thrown) -> CallFailedException.failureOf(thrown))
                    .join();
        }
    }
}
