package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.group.hosted.KafkaGroups;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.RequestContext;
import org.jspecify.annotations.Nullable;

/**
 * Asks the {@link Authorizer} about the entries of one request, and translates its answers. Kafka denies an entry, such
 * as one topic of a fetch, and serves the others. A handler asks before it looks whether the resource exists.
 *
 * <p>Thread-safe.
 */
final class RequestAccess {
    /** Further denials of a request are neither audited nor explained, which keeps them cheap for a network thread. */
    private static final int MAX_AUDITED_DENIALS = 16;

    /** Kafka's value for authorized operations that were not requested. */
    private static final int OMITTED = Integer.MIN_VALUE;

    private final Api api;
    private final Caller caller;
    private final String request;
    private final AtomicInteger denials = new AtomicInteger();

    RequestAccess(Api api, RequestContext context) {
        this.api = api;
        this.caller = KafkaGroups.callerOf(context);
        this.request = KafkaEndpoint.nameOf(context.header.apiKey());
    }

    Caller caller() {
        return caller;
    }

    /** Returns false if the caller is certain to see everything, so that a filter can be skipped. */
    boolean isRestricted() {
        return api.authorizer().restricts(caller);
    }

    /** Decides without auditing. It is meant for what the caller has not asked for by name, such as the items of a list. */
    boolean allows(Permission permission) {
        return api.authorizer().allows(caller, permission);
    }

    /** Whether a response may name the topic. */
    boolean sees(String topic) {
        return allows(DESCRIBE.topic(topic));
    }

    /** Returns the error for an entry that needs the permission, or {@code NONE}. */
    Errors check(Permission permission) {
        return explain(permission).error();
    }

    /** @param topic the result of {@link KafkaBackend#topicName} */
    Errors check(Permission.Operation operation, Optional<String> topic) {
        return topic.isEmpty() ? Errors.UNKNOWN_TOPIC_ID : check(operation.topic(topic.get()));
    }

    /** Like {@link #check}, with a message that names the permission and the command that grants it. */
    ApiError explain(Permission permission) {
        if (denials.get() >= MAX_AUDITED_DENIALS && !allows(permission)) {
            return denied(permission, null);
        }
        Denials denied = api.authorizer().check(caller, request, List.of(permission));
        if (denied.isEmpty()) {
            return ApiError.NONE;
        }
        if (denied.isThrottled()) {
            return new ApiError(
                    KafkaErrors.ofDenied(permission) == Errors.GROUP_AUTHORIZATION_FAILED
                            ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                            : Errors.THROTTLING_QUOTA_EXCEEDED,
                    KafkaErrors.message(denied.first()));
        }
        denials.incrementAndGet();
        return denied(permission, KafkaErrors.message(denied.first()));
    }

    /** Like {@link #explain}, but throws the error for {@link ApiResults#attempt}. */
    void require(Permission permission) {
        ApiError error = explain(permission);
        if (error.isFailure()) {
            throw error.exception();
        }
    }

    /** A node that is not ready may have old ACLs. Clients give up after a denial, so they get a retriable error. */
    private ApiError denied(Permission permission, @Nullable String message) {
        Errors error = KafkaErrors.ofDenied(permission);
        return api.isReady()
                ? new ApiError(error, message)
                : new ApiError(KafkaErrors.retriableInPlaceOf(error), "the node is not ready");
    }

    /** Returns the bit field of the operations that the caller may perform on a resource (KIP-430). */
    int operations(boolean requested, Resource resource) {
        return requested
                ? api.authorizer().authorizedOperations(caller, resource).stream()
                        .mapToInt(operation ->
                                1 << AclOperation.valueOf(operation.name()).code())
                        .sum()
                : OMITTED;
    }

    /** As in Kafka, a caller that may not describe the cluster is told of no operation on it. */
    int clusterOperations(boolean requested) {
        return requested && !allows(DESCRIBE.cluster()) ? 0 : operations(requested, new Resource.Cluster());
    }
}
