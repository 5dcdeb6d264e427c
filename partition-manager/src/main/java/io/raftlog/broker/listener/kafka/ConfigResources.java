package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ConfigChange;
import io.raftlog.broker.api.RequestMetadata;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * The resources of one type that have settings, such as topics. To refuse a request, a method throws an
 * {@link ApiException} or fails its future with one. The client gets the exception's code and message.
 *
 * <p>Thread-safe.
 */
interface ConfigResources {
    /**
     * A setting as DescribeConfigs shows it.
     *
     * @param type null if the setting has none
     * @param synonyms the setting's value in each config source, in order of precedence (KIP-226)
     */
    record Setting(
            String name,
            @Nullable String value,
            ConfigSource source,
            boolean readOnly,
            ConfigDef.@Nullable Type type,
            @Nullable String documentation,
            List<Synonym> synonyms) {}

    record Synonym(String name, @Nullable String value, ConfigSource source) {}

    /** The names for ListConfigResources. */
    CompletableFuture<? extends Collection<String>> names();

    /** All settings of a resource, defaults included. */
    CompletableFuture<List<Setting>> describe(String name, RequestMetadata metadata);

    /** Applies the change atomically. */
    CompletableFuture<?> alter(
            Caller caller, String name, ConfigChange change, boolean validateOnly, RequestMetadata metadata);
}
