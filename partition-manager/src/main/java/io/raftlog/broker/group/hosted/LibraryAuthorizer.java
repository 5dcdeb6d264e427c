package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.metadata.InternalState;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;

/**
 * The node's {@link Authorizer} as a plugin of the Kafka library. The library asks only which of the topics that match a
 * subscription's pattern a member may describe. Without the plugin, a pattern would reveal all topics. No pattern matches an internal topic.
 *
 * <p>Thread-safe.
 */
record LibraryAuthorizer(Authorizer authorizer) implements org.apache.kafka.server.authorizer.Authorizer {
    @Override
    public List<AuthorizationResult> authorize(AuthorizableRequestContext context, List<Action> actions) {
        Caller caller = KafkaGroups.callerOf(context);
        return actions.stream()
                .map(action -> allows(caller, action) ? AuthorizationResult.ALLOWED : AuthorizationResult.DENIED)
                .toList();
    }

    private boolean allows(Caller caller, Action action) {
        return action.operation() == AclOperation.DESCRIBE
                && action.resourcePattern().resourceType() == ResourceType.TOPIC
                && !InternalState.isTopic(action.resourcePattern().name())
                && authorizer.allows(
                        caller, DESCRIBE.topic(action.resourcePattern().name()));
    }

    @Override
    public void configure(Map<String, ?> configs) {}

    @Override
    public Map<Endpoint, ? extends CompletionStage<Void>> start(AuthorizerServerInfo server) {
        return Map.of();
    }

    @Override
    public List<CompletionStage<AclCreateResult>> createAcls(
            AuthorizableRequestContext context, List<AclBinding> acls) {
        throw new UnsupportedOperationException();
    }

    @Override
    public List<CompletionStage<AclDeleteResult>> deleteAcls(
            AuthorizableRequestContext context, List<AclBindingFilter> filters) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Iterable<AclBinding> acls(AclBindingFilter filter) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
