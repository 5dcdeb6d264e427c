package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.SecurityHandler;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.model.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles DescribeAcls, CreateAcls and DeleteAcls (KIP-140).
 *
 * <p>Thread-safe.
 */
final class AclRequests {
    /** Bounds the work of a DeleteAcls request, in which each filter is compared with each ACL. */
    private static final long MAX_COMPARISONS = 20_000_000;

    /** Bounds the response to DeleteAcls, which lists an ACL once for each filter that matches it. */
    private static final int MAX_MATCHES = 20_000;

    private final KafkaBackend backend;
    private final SecurityHandler security;

    AclRequests(KafkaBackend backend) {
        this.backend = backend;
        this.security = backend.handlers().security();
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeAclsRequest>serve(
                ApiKeys.DESCRIBE_ACLS,
                (context, request) -> attempt(request, () -> describe(KafkaGroups.callerOf(context), request)));
        apis.<CreateAclsRequest>serve(
                ApiKeys.CREATE_ACLS,
                (context, request) -> attempt(request, () -> create(KafkaGroups.callerOf(context), request)));
        apis.<DeleteAclsRequest>serve(
                ApiKeys.DELETE_ACLS,
                (context, request) -> attempt(request, () -> delete(KafkaGroups.callerOf(context), request)));
    }

    /**
     * A node without keys cannot enforce ACLs, so it responds like a Kafka broker without an authorizer. MirrorMaker,
     * which copies ACLs by default, then copies none.
     */
    private CompletableFuture<ApiMessage> attempt(
            AbstractRequest request, Supplier<CompletableFuture<ApiMessage>> action) {
        return ApiResults.attempt(request, () -> {
            if (!security.hasKeys()) {
                throw new SecurityDisabledException("this node has no keys (create them with: raftlog security init)");
            }
            return action.get();
        });
    }

    private CompletableFuture<ApiMessage> describe(Caller caller, DescribeAclsRequest request) {
        AclBindingFilter filter = request.filter();
        return security.acls(caller)
                .thenApplyAsync(
                        acls -> new DescribeAclsResponseData()
                                .setResources(DescribeAclsResponse.aclsResources(acls.stream()
                                        .map(AclRequests::binding)
                                        .filter(filter::matches)
                                        .toList())),
                        backend.executor());
    }

    private CompletableFuture<ApiMessage> create(Caller caller, CreateAclsRequest request) {
        List<AclBinding> bindings;
        try {
            bindings = request.aclCreations().stream()
                    .map(CreateAclsRequest::aclBinding)
                    .toList();
        } catch (IllegalArgumentException e) {
            // Kafka fails the whole request with this error if an ACL has a value that only a filter can have.
            throw new UnknownServerException(e.getMessage());
        }
        List<Acl> valid = new ArrayList<>();
        List<AclCreationResult> results = new ArrayList<>();
        for (AclBinding binding : bindings) {
            Acl acl = acl(binding);
            var result = new AclCreationResult();
            security.checkNew(acl)
                    .ifPresentOrElse(
                            refusal -> result.setErrorCode(Errors.INVALID_REQUEST.code())
                                    .setErrorMessage(KafkaErrors.message(refusal)),
                            () -> valid.add(acl));
            results.add(result);
        }
        return security.addAcls(caller, valid).thenApply(done -> new CreateAclsResponseData().setResults(results));
    }

    private CompletableFuture<ApiMessage> delete(Caller caller, DeleteAclsRequest request) {
        List<AclBindingFilter> filters = request.filters();
        return security.read()
                .thenComposeAsync(
                        image -> {
                            if ((long) filters.size() * image.acls().size() > MAX_COMPARISONS) {
                                throw new PolicyViolationException(
                                        "the request has too many filters (send several requests)");
                            }
                            List<AclBinding> all = image.acls().stream()
                                    .map(AclRequests::binding)
                                    .toList();
                            List<AclBinding> matches = new ArrayList<>();
                            var response = new DeleteAclsResponseData();
                            for (AclBindingFilter filter : filters) {
                                List<AclBinding> matched =
                                        all.stream().filter(filter::matches).toList();
                                matches.addAll(matched);
                                if (matches.size() > MAX_MATCHES) {
                                    throw new PolicyViolationException("the filters have more than " + MAX_MATCHES
                                            + " matches (send several requests)");
                                }
                                response.filterResults()
                                        .add(new DeleteAclsFilterResult()
                                                .setMatchingAcls(matched.stream()
                                                        .map(acl -> DeleteAclsResponse.matchingAcl(acl, ApiError.NONE))
                                                        .toList()));
                            }
                            return security.removeAcls(
                                            caller,
                                            matches.stream()
                                                    .map(AclRequests::acl)
                                                    .distinct()
                                                    .toList())
                                    .thenApply(done -> response);
                        },
                        backend.executor());
    }

    /** Kafka's constructors have refused the values that only a filter can have, such as {@code ANY}. */
    private static Acl acl(AclBinding binding) {
        return new Acl(
                binding.entry().principal(),
                binding.entry().host(),
                Acl.Operation.valueOf(binding.entry().operation().name()),
                Acl.PermissionType.valueOf(binding.entry().permissionType().name()),
                Acl.ResourceType.valueOf(binding.pattern().resourceType().name()),
                binding.pattern().name(),
                Acl.PatternType.valueOf(binding.pattern().patternType().name()));
    }

    private static AclBinding binding(Acl acl) {
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.valueOf(acl.resourceType().name()),
                        acl.resourceName(),
                        PatternType.valueOf(acl.patternType().name())),
                new AccessControlEntry(
                        acl.principal(),
                        acl.host(),
                        AclOperation.valueOf(acl.operation().name()),
                        AclPermissionType.valueOf(acl.permissionType().name())));
    }
}
