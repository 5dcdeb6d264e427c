package io.raftlog.broker.group;

import io.raftlog.broker.group.GroupHeartbeats.Heartbeat;
import io.raftlog.broker.group.GroupHeartbeats.HeartbeatReply;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Handles heartbeats. Refuses invalid ones, and subscriptions to topics that do not exist. Also tells members when to
 * send the next one early.
 *
 * <p>Thread-safe.
 */
public final class HeartbeatHandler {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(30);

    private final CoordinatorAccess access;

    public HeartbeatHandler(CoordinatorAccess access) {
        this.access = access;
    }

    public CompletableFuture<Answer<HeartbeatReply>> handle(Heartbeat heartbeat) {
        Optional<Refusal> refusal = check(heartbeat);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(refusal.get()));
        }
        List<String> topics = heartbeat
                .subscription()
                .map(GroupHeartbeats.Subscription::topics)
                .orElse(List.of());
        return allThere(topics, 0)
                .thenCompose(missing -> missing.isPresent()
                        ? CompletableFuture.completedFuture(missing.get().<HeartbeatReply>as())
                        : access.ask(heartbeat.groupId(), coordinator -> coordinator.heartbeat(heartbeat)))
                .thenApply(answer -> answer instanceof Answer.Given<HeartbeatReply> given
                                && given.value().memberEpoch() == GroupHeartbeats.LEAVE
                                && !heartbeat.leaves()
                        ? Answer.<HeartbeatReply>refused(givenUp(heartbeat))
                        : answer);
    }

    private static Refusal givenUp(Heartbeat heartbeat) {
        return new Refusal(
                ErrorCode.UNKNOWN_MEMBER,
                "member " + heartbeat.memberId() + " of group \"" + heartbeat.groupId() + "\" made no progress for "
                        + heartbeat.activity().idleMs() + " ms, longer than its progress timeout of "
                        + heartbeat.activity().timeoutMs() + " ms: its partitions go to the other members",
                "it joins again with its next poll; if its records take that long, give it a longer progressTimeout");
    }

    /**
     * Waits until the member's next heartbeat would change its assignment. Answers whether it would.
     *
     * @param longest how long to wait, up to a limit
     */
    public CompletableFuture<Answer<Boolean>> news(String groupId, UUID memberId, Duration longest) {
        Duration bounded = longest.compareTo(LONGEST_WAIT) < 0 ? longest : LONGEST_WAIT;
        return access.ask(groupId, coordinator -> coordinator.news(groupId, memberId, bounded));
    }

    private CompletableFuture<Optional<Answer.Refused<RegisteredTopic>>> allThere(List<String> topics, int from) {
        for (int i = from; i < topics.size(); i++) {
            if (access.metadata().image().topic(topics.get(i)).isEmpty()) {
                int next = i + 1;
                return access.metadata()
                        .topic(topics.get(i))
                        .thenCompose(answer -> answer instanceof Answer.Refused<RegisteredTopic> refused
                                ? CompletableFuture.completedFuture(Optional.of(refused))
                                : allThere(topics, next));
            }
        }
        return CompletableFuture.completedFuture(Optional.empty());
    }

    private static Optional<Refusal> check(Heartbeat heartbeat) {
        if (heartbeat.groupId().isEmpty()) {
            // As in Kafka: such a group can have offsets, but no members.
            return Optional.of(new Refusal(ErrorCode.INVALID_NAME, "the group id is empty", "name the group"));
        }
        if (heartbeat.memberEpoch() < GroupHeartbeats.LEAVE_FOR_A_WHILE) {
            return invalid("member epoch " + heartbeat.memberEpoch() + " is invalid");
        }
        if (heartbeat.joins() && (heartbeat.subscription().isEmpty() || heartbeat.rebalanceTimeoutMs() <= 0)) {
            return invalid("to join, a subscription and a rebalance timeout are needed");
        }
        if (heartbeat.joins()
                && (heartbeat.owned().isEmpty() || !heartbeat.owned().get().isEmpty())) {
            return invalid("a member that joins must not own partitions");
        }
        if (heartbeat.memberEpoch() == GroupHeartbeats.LEAVE_FOR_A_WHILE
                && heartbeat.instanceId().isEmpty()) {
            return invalid("only a member with an instance id can leave temporarily");
        }
        if (heartbeat.instanceId().length() > Names.MOST_CHARACTERS
                || heartbeat.origin().clientId().length() > Names.MOST_CHARACTERS) {
            return invalid("an instance id or client id is longer than " + Names.MOST_CHARACTERS + " characters");
        }
        return Optional.empty();
    }

    private static Optional<Refusal> invalid(String why) {
        return Optional.of(Refusal.of(ErrorCode.INVALID_REQUEST, why));
    }
}
