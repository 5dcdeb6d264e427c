package io.raftlog.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.MemoryMetadata;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.TopicProposal;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopicChangesTest {
    private record InFlight(Command command, CompletableFuture<MetadataImage> reply) {}

    private final MetadataState state = new MetadataState(new MemoryMetadata(4).image());
    private final Queue<InFlight> inFlight = new ArrayDeque<>();
    private final List<Runnable> timeouts = new ArrayList<>();
    private final TopicChanges changes =
            new TopicChanges(() -> propose(Commands.barrier()), this::propose, timeouts::add, Runnable::run);
    private long lastTopic;

    @BeforeEach
    void raiseLevel() {
        state.apply(Commands.raiseLevel(2, Set.of(1, 2, 3, 4)));
    }

    @Test
    void topicsThatAreCreatedAtOnceAreSpreadEvenly() {
        IntStream.range(0, 40).forEach(i -> changes.submit(creation("t" + i)));

        commitAll();

        assertThat(List.of(1, 2, 3, 4)).map(state.image()::leadersOn).containsOnly(10);
    }

    @Test
    void aChangeIsDecidedAgainIfAnotherCommandCameFirst() {
        CompletableFuture<MetadataImage> created = changes.submit(creation("t"));
        commitNext();
        int chosen =
                inFlight.element().command().getCreateTopic().getAssignments(0).getNodeIds(0);
        state.apply(Commands.drainNode(chosen));

        commitAll();

        assertThat(created).isCompleted();
        assertThat(state.image().topics()).containsOnlyKeys("t");
        assertThat(state.image().replicasOn(chosen)).isZero();
    }

    @Test
    void aDuplicateIsRefusedOnlyIfTheOriginalIsCommitted() {
        changes.submit(creation("other"));
        CompletableFuture<MetadataImage> lost = changes.submit(creation("t"));
        CompletableFuture<MetadataImage> retry = changes.submit(creation("t"));
        CompletableFuture<MetadataImage> duplicate = changes.submit(creation("t"));
        IntStream.range(0, 3).forEach(i -> commitNext());
        assertThat(inFlight).hasSize(1);

        failNext();
        commitAll();

        assertThat(codeOf(lost)).isEqualTo(ErrorCode.METADATA_UNAVAILABLE);
        assertThat(retry).isCompleted();
        assertThat(codeOf(duplicate)).isEqualTo(ErrorCode.TOPIC_EXISTS);
    }

    @Test
    void aFailedBarrierFailsTheRequestsThatWaitedAndNoLaterOne() {
        CompletableFuture<MetadataImage> first = changes.submit(creation("t"));
        CompletableFuture<MetadataImage> second = changes.submit(creation("u"));

        failNext();
        CompletableFuture<MetadataImage> later = changes.submit(creation("t"));
        commitAll();

        assertThat(codeOf(first)).isEqualTo(ErrorCode.METADATA_UNAVAILABLE);
        assertThat(codeOf(second)).isEqualTo(ErrorCode.METADATA_UNAVAILABLE);
        assertThat(later).isCompleted();
    }

    @Test
    void aChangeThatKeepsLosingEndsAfterTheTimeout() {
        CompletableFuture<MetadataImage> losing = changes.submit(retention(0));
        for (int round = 1; round <= 3; round++) {
            commitNext();
            state.apply(TopicProposal.decide(state.image(), retention(round)).command());
            commitNext();
        }
        assertThat(losing).isNotDone();

        timeouts.forEach(Runnable::run);
        commitAll();

        assertThat(codeOf(losing)).isEqualTo(ErrorCode.CHANGE_IN_PROGRESS);
    }

    private static Command retention(int ms) {
        return Commands.alterTopicDefaults(Map.of("retention.ms", String.valueOf(ms)), Set.of());
    }

    private Command creation(String name) {
        return Commands.createTopic(new UUID(++lastTopic, 0), name, 1, 1, Map.of(), 0, List.of());
    }

    private CompletableFuture<MetadataImage> propose(Command command) {
        var reply = new CompletableFuture<MetadataImage>();
        inFlight.add(new InFlight(command, reply));
        return reply;
    }

    private void commitAll() {
        while (!inFlight.isEmpty()) {
            commitNext();
        }
    }

    private void commitNext() {
        InFlight next = inFlight.remove();
        if (state.apply(next.command()) instanceof MetadataReply.Refused refused) {
            next.reply().completeExceptionally(new RequestException(refused.refusal()));
        } else {
            next.reply().complete(state.image());
        }
    }

    private void failNext() {
        inFlight.remove().reply().completeExceptionally(new RequestException(ErrorCode.METADATA_UNAVAILABLE, "", ""));
    }

    private static ErrorCode codeOf(CompletableFuture<?> failed) {
        assertThat(failed).isCompletedExceptionally();
        return failed.handle(
                        (result, failure) -> RequestException.unwrap(failure).code())
                .join();
    }
}
