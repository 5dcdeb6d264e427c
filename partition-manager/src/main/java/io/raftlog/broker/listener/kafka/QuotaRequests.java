package io.raftlog.broker.listener.kafka;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.IP;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.SecurityHandler;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeClientQuotas and AlterClientQuotas (KIP-546). In Kafka's protocol, an entity's null name stands for the
 * default.
 *
 * <p>Thread-safe.
 */
final class QuotaRequests {
    private static final String PRODUCE = "producer_byte_rate";
    private static final String CONSUME = "consumer_byte_rate";

    private final SecurityHandler security;

    QuotaRequests(KafkaBackend backend) {
        this.security = backend.handlers().security();
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeClientQuotasRequest>serve(
                ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                (context, request) -> ApiResults.attempt(request, () -> describe(request.data())));
        apis.<AlterClientQuotasRequest>serve(
                ApiKeys.ALTER_CLIENT_QUOTAS,
                (context, request) -> alter(KafkaGroups.callerOf(context), request.data()));
    }

    private CompletableFuture<ApiMessage> describe(DescribeClientQuotasRequestData request) {
        validate(request.components());
        return security.read()
                .thenApply(image -> new DescribeClientQuotasResponseData()
                        .setEntries(image.quotas().values().stream()
                                .map(QuotaRequests::entry)
                                .filter(entry -> matches(entry.entity(), request))
                                .toList()));
    }

    private static void validate(List<ComponentData> components) {
        Set<String> types = new HashSet<>();
        for (ComponentData component : components) {
            String type = component.entityType();
            require(!type.isEmpty() && types.add(type), "an entity type is empty or repeated");
            if (!ClientQuotaEntity.isValidEntityType(type)) {
                throw new UnsupportedVersionException("unknown entity type " + type);
            }
            require(
                    switch (component.matchType()) {
                        case DescribeClientQuotasRequest.MATCH_TYPE_EXACT -> component.match() != null;
                        case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT,
                                DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED -> component.match() == null;
                        default -> false;
                    },
                    "the match type is unknown, or does not fit the name to match");
        }
        require(!types.contains(IP) || types.size() == 1, "an IP address cannot be combined with a user or client id");
    }

    private static boolean matches(
            List<DescribeClientQuotasResponseData.EntityData> entity, DescribeClientQuotasRequestData request) {
        return (!request.strict() || entity.size() == request.components().size())
                && request.components().stream()
                        .allMatch(component -> entity.stream()
                                .anyMatch(part -> part.entityType().equals(component.entityType())
                                        && (component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED
                                                || Objects.equals(part.entityName(), component.match()))));
    }

    private static DescribeClientQuotasResponseData.EntryData entry(Quota quota) {
        return new DescribeClientQuotasResponseData.EntryData()
                .setEntity(Stream.concat(
                                part(USER, quota.entity().user()),
                                part(CLIENT_ID, quota.entity().clientId()))
                        .toList())
                .setValues(Stream.concat(
                                Stream.of(
                                        new ValueData().setKey(PRODUCE).setValue((double) quota.producerByteRate()),
                                        new ValueData().setKey(CONSUME).setValue((double) quota.consumerByteRate())),
                                quota.unenforced().entrySet().stream()
                                        .map(rate -> new ValueData()
                                                .setKey(rate.getKey())
                                                .setValue(rate.getValue())))
                        .filter(rate -> rate.value() > 0)
                        .toList());
    }

    private static Stream<DescribeClientQuotasResponseData.EntityData> part(String type, @Nullable String name) {
        return Stream.ofNullable(name)
                .map(present -> new DescribeClientQuotasResponseData.EntityData()
                        .setEntityType(type)
                        .setEntityName(present.equals(QuotaEntity.DEFAULT) ? null : present));
    }

    /** As in Kafka, a repeated entity has one result, which is an error, although its first entry is applied. */
    private CompletableFuture<AlterClientQuotasResponseData> alter(
            Caller caller, AlterClientQuotasRequestData request) {
        Map<String, List<AlterClientQuotasRequestData.EntryData>> byEntity = request.entries().stream()
                .collect(Collectors.groupingBy(
                        entry -> entry.entity().stream()
                                .map(Object::toString)
                                .sorted()
                                .collect(Collectors.joining()),
                        LinkedHashMap::new,
                        Collectors.toList()));
        return ApiResults.forEach(
                        byEntity.values(),
                        entries -> ApiResults.errorOf(
                                        () -> alter(caller, entries.get(0), request.validateOnly())
                                                .thenRun(
                                                        () -> require(
                                                                entries.size() == 1,
                                                                "the request repeats this entity, and all its entries after the first were ignored")))
                                .thenApply(error -> new AlterClientQuotasResponseData.EntryData()
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message())
                                        .setEntity(entries.get(0).entity().stream()
                                                .map(part -> new AlterClientQuotasResponseData.EntityData()
                                                        .setEntityType(part.entityType())
                                                        .setEntityName(part.entityName()))
                                                .toList())))
                .thenApply(new AlterClientQuotasResponseData()::setEntries);
    }

    private CompletableFuture<?> alter(Caller caller, AlterClientQuotasRequestData.EntryData entry, boolean dryRun) {
        Map<String, Double> rates = rates(entry.ops());
        OptionalLong produce = byteRate(rates.get(PRODUCE));
        OptionalLong consume = byteRate(rates.get(CONSUME));
        rates.keySet().retainAll(Quota.UNENFORCED_KEYS);
        return security.alterQuota(caller, entity(entry.entity()), produce, consume, rates, dryRun);
    }

    private static OptionalLong byteRate(@Nullable Double rate) {
        return rate == null ? OptionalLong.empty() : OptionalLong.of(rate.longValue());
    }

    private static QuotaEntity entity(List<AlterClientQuotasRequestData.EntityData> parts) {
        Map<String, String> names = new HashMap<>();
        for (AlterClientQuotasRequestData.EntityData part : parts) {
            String type = part.entityType();
            require(
                    type.equals(USER) || type.equals(CLIENT_ID),
                    "raftlog has quotas for users and client ids, not for " + type);
            require(!QuotaEntity.DEFAULT.equals(part.entityName()), "the name of the " + type + " is empty");
            names.put(type, Objects.requireNonNullElse(part.entityName(), QuotaEntity.DEFAULT));
        }
        return new QuotaEntity(names.get(USER), names.get(CLIENT_ID));
    }

    /** Returns the new rates by key, with 0 for one that is removed. */
    private static Map<String, Double> rates(List<OpData> operations) {
        Map<String, Double> rates = new HashMap<>();
        for (OpData operation : operations) {
            String key = operation.key();
            double value = operation.value();
            if (Quota.UNENFORCED_KEYS.contains(key)) {
                require(operation.remove() || value > 0, key + " must be above 0");
            } else if (!operation.remove()) {
                require(key.equals(PRODUCE) || key.equals(CONSUME), "users and client ids have no quota " + key);
                require(
                        value > 0 && value <= (double) Long.MAX_VALUE && value == Math.rint(value),
                        key + " must be a whole number above 0");
            }
            require(rates.put(key, operation.remove() ? 0 : value) == null, key + " is repeated");
        }
        return rates;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new InvalidRequestException(message);
        }
    }
}
