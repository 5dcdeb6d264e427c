package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.ConfigChange.OpType;
import io.raftlog.broker.api.ConfigChange.Operation;
import io.raftlog.broker.api.ConfigHandler;
import io.raftlog.broker.api.RequestMetadata;
import io.raftlog.broker.listener.kafka.ConfigResources.Setting;
import io.raftlog.common.Futures;
import io.raftlog.protocol.Refusal;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.ListConfigResourcesRequest;
import org.jspecify.annotations.Nullable;

/**
 * Handles the requests that list, describe and alter configs. Each resource type has its {@link ConfigResources}.
 *
 * <p>Thread-safe.
 */
final class ConfigRequests {
    private final Map<ConfigResource.Type, ConfigResources> types = new EnumMap<>(ConfigResource.Type.class);

    private final KafkaBackend backend;

    private record Resource(byte type, String name) {
        Permission permission(Permission.Operation operation) {
            return switch (ConfigResource.Type.forId(type)) {
                case TOPIC -> operation.topic(name);
                case GROUP -> operation.group(name);
                default -> operation.cluster();
            };
        }

        boolean isVisible(RequestAccess access) {
            Permission describe = permission(Permission.Operation.DESCRIBE);
            return describe.resource() instanceof Permission.Resource.Cluster || access.allows(describe);
        }
    }

    ConfigRequests(KafkaBackend backend) {
        this.backend = backend;
        types.put(ConfigResource.Type.TOPIC, new TopicSettings(backend));
        types.put(ConfigResource.Type.BROKER, new BrokerSettings(backend));
        types.put(ConfigResource.Type.BROKER_LOGGER, new LoggerSettings(backend));
        types.put(ConfigResource.Type.GROUP, new GroupConfigResources(backend));
        types.put(ConfigResource.Type.CLIENT_METRICS, new ClientMetricsSettings());
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeConfigsRequest>serve(
                ApiKeys.DESCRIBE_CONFIGS, (context, request) -> describe(request.data(), backend.access(context)));
        apis.<ListConfigResourcesRequest>serve(
                ApiKeys.LIST_CONFIG_RESOURCES, (context, request) -> list(request, backend.access(context)));
        apis.<IncrementalAlterConfigsRequest>serve(
                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                (context, request) -> alter(backend.access(context), request.data()));
        apis.<AlterConfigsRequest>serve(
                ApiKeys.ALTER_CONFIGS, (context, request) -> replace(backend.access(context), request.data()));
    }

    private ConfigResources ofType(byte type) {
        ConfigResources resources = types.get(ConfigResource.Type.forId(type));
        if (resources == null) {
            throw new InvalidRequestException("unknown resource type " + type);
        }
        return resources;
    }

    /** Returns the resources of the entry's type. Throws if the type is unknown or the caller lacks the permission. */
    private ConfigResources authorize(Resource resource, Permission.Operation operation, RequestAccess access) {
        ConfigResources resources = ofType(resource.type());
        access.require(resource.permission(operation));
        return resources;
    }

    private CompletableFuture<ListConfigResourcesResponseData> list(
            ListConfigResourcesRequest request, RequestAccess access) {
        Set<Byte> supported = request.supportedResourceTypes();
        List<Byte> requested = request.data().resourceTypes();
        if (!supported.containsAll(requested)) {
            return CompletableFuture.completedFuture(
                    new ListConfigResourcesResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code()));
        }
        return ApiResults.attempt(
                () -> Futures.all((requested.isEmpty() ? supported : Set.copyOf(requested))
                                .stream()
                                        .sorted(Comparator.reverseOrder())
                                        .map(type -> list(type, access))
                                        .toList())
                        .thenApply(lists -> new ListConfigResourcesResponseData()
                                .setConfigResources(
                                        lists.stream().flatMap(List::stream).toList())),
                error -> new ListConfigResourcesResponseData()
                        .setErrorCode(error.error().code()));
    }

    private CompletableFuture<List<ListConfigResourcesResponseData.ConfigResource>> list(
            byte type, RequestAccess access) {
        return ofType(type)
                .names()
                .thenApply(names -> names.stream()
                        .filter(name -> new Resource(type, name).isVisible(access))
                        .map(name -> new ListConfigResourcesResponseData.ConfigResource()
                                .setResourceType(type)
                                .setResourceName(name))
                        .toList());
    }

    private CompletableFuture<DescribeConfigsResponseData> describe(
            DescribeConfigsRequestData request, RequestAccess access) {
        if (request.resources().stream()
                .anyMatch(resource ->
                        ConfigResource.Type.forId(resource.resourceType()) == ConfigResource.Type.UNKNOWN)) {
            // As in Kafka, one unknown resource type fails the whole request.
            return refuseAll(request, Errors.INVALID_REQUEST, "the request has an unknown resource type");
        }
        List<DescribeConfigsResource> resources = Duplicates.limit(
                request.resources(), resource -> resource.resourceType() + "/" + resource.resourceName());
        Optional<Refusal> tooMany = ConfigHandler.checkDescribedGroups(resources.stream()
                .filter(resource -> resource.resourceType() == ConfigResource.Type.GROUP.id())
                .count());
        if (tooMany.isPresent()) {
            return refuseAll(request, KafkaErrors.of(tooMany.get().code()), KafkaErrors.message(tooMany.get()));
        }
        var metadata = backend.metadata().forRequest();
        return ApiResults.forEach(resources, resource -> describe(resource, request, metadata, access))
                .thenApply(results -> new DescribeConfigsResponseData().setResults(results));
    }

    private CompletableFuture<DescribeConfigsResult> describe(
            DescribeConfigsResource resource,
            DescribeConfigsRequestData request,
            RequestMetadata metadata,
            RequestAccess access) {
        Set<String> keys =
                resource.configurationKeys() == null ? Set.of() : new HashSet<>(resource.configurationKeys());
        return ApiResults.attempt(
                () -> authorize(
                                new Resource(resource.resourceType(), resource.resourceName()),
                                DESCRIBE_CONFIGS,
                                access)
                        .describe(resource.resourceName(), metadata)
                        .thenApply(settings -> result(resource)
                                .setConfigs(settings.stream()
                                        .filter(setting -> keys.isEmpty() || keys.contains(setting.name()))
                                        .map(setting -> entry(setting, request))
                                        .toList())),
                error -> result(resource).setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }

    private static CompletableFuture<DescribeConfigsResponseData> refuseAll(
            DescribeConfigsRequestData request, Errors error, String message) {
        return CompletableFuture.completedFuture(new DescribeConfigsResponseData()
                .setResults(request.resources().stream()
                        .map(resource ->
                                result(resource).setErrorCode(error.code()).setErrorMessage(message))
                        .toList()));
    }

    private static DescribeConfigsResult result(DescribeConfigsResource resource) {
        return new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
    }

    private static DescribeConfigsResourceResult entry(Setting setting, DescribeConfigsRequestData request) {
        ConfigType type = setting.type() == null
                ? ConfigType.UNKNOWN
                : ConfigType.valueOf(setting.type().name());
        var entry = new DescribeConfigsResourceResult()
                .setName(setting.name())
                .setValue(setting.value())
                .setConfigSource(setting.source().id())
                .setReadOnly(setting.readOnly())
                .setConfigType(type.id());
        if (setting.type() != null) {
            entry.setDocumentation(request.includeDocumentation() ? setting.documentation() : null);
        }
        if (request.includeSynonyms()) {
            entry.setSynonyms(setting.synonyms().stream()
                    .map(synonym -> new DescribeConfigsSynonym()
                            .setName(synonym.name())
                            .setValue(synonym.value())
                            .setSource(synonym.source().id()))
                    .toList());
        }
        return entry;
    }

    private CompletableFuture<IncrementalAlterConfigsResponseData> alter(
            RequestAccess access, IncrementalAlterConfigsRequestData request) {
        Set<Resource> duplicates =
                Duplicates.of(request.resources(), entry -> new Resource(entry.resourceType(), entry.resourceName()));
        var metadata = backend.metadata().forRequest();
        return ApiResults.forEach(
                        request.resources(),
                        entry -> alter(
                                        access,
                                        new Resource(entry.resourceType(), entry.resourceName()),
                                        duplicates,
                                        () -> change(entry),
                                        request.validateOnly(),
                                        metadata)
                                .thenApply(
                                        error -> new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                                .setResourceType(entry.resourceType())
                                                .setResourceName(entry.resourceName())
                                                .setErrorCode(error.error().code())
                                                .setErrorMessage(error.message())))
                .thenApply(results -> new IncrementalAlterConfigsResponseData().setResponses(results));
    }

    private static ConfigChange change(IncrementalAlterConfigsRequestData.AlterConfigsResource entry) {
        return new ConfigChange(
                entry.configs().stream()
                        .map(config -> operation(config.configOperation(), config.name(), config.value()))
                        .toList(),
                false);
    }

    private static Operation operation(byte type, String key, @Nullable String value) {
        AlterConfigOp.OpType known = AlterConfigOp.OpType.forId(type);
        if (known == null) {
            throw new InvalidRequestException("unknown operation " + type + " for " + key);
        }
        return new Operation(OpType.valueOf(known.name()), key, value);
    }

    private CompletableFuture<AlterConfigsResponseData> replace(RequestAccess access, AlterConfigsRequestData request) {
        Set<Resource> duplicates =
                Duplicates.of(request.resources(), entry -> new Resource(entry.resourceType(), entry.resourceName()));
        var metadata = backend.metadata().forRequest();
        return ApiResults.forEach(
                        request.resources(),
                        entry -> alter(
                                        access,
                                        new Resource(entry.resourceType(), entry.resourceName()),
                                        duplicates,
                                        () -> change(entry),
                                        request.validateOnly(),
                                        metadata)
                                .thenApply(error -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                        .setResourceType(entry.resourceType())
                                        .setResourceName(entry.resourceName())
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message())))
                .thenApply(results -> new AlterConfigsResponseData().setResponses(results));
    }

    private static ConfigChange change(AlterConfigsRequestData.AlterConfigsResource entry) {
        return new ConfigChange(
                entry.configs().stream()
                        .map(config -> new Operation(OpType.SET, config.name(), config.value()))
                        .toList(),
                true);
    }

    private CompletableFuture<ApiError> alter(
            RequestAccess access,
            Resource resource,
            Set<Resource> duplicates,
            Supplier<ConfigChange> change,
            boolean validateOnly,
            RequestMetadata metadata) {
        if (duplicates.contains(resource)) {
            return CompletableFuture.completedFuture(
                    new ApiError(Errors.INVALID_REQUEST, "the request names this resource more than once"));
        }
        return ApiResults.errorOf(() -> authorize(resource, ALTER_CONFIGS, access)
                .alter(access.caller(), resource.name(), change.get(), validateOnly, metadata));
    }
}
