package io.raftlog.broker.listener.kafka;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/**
 * The resources of one type that have settings, such as topics. A method refuses with an {@link ApiException}, which it
 * throws or fails its result with. The client gets the exception's code and message.
 *
 * <p>Thread-safe.
 */
interface ConfigResources {
    /**
     * A setting as DescribeConfigs shows it.
     *
     * @param type null if the setting has none
     * @param synonyms the values that the setting has in each place, the one that wins first (KIP-226)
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
    CompletableFuture<List<Setting>> describe(String name);

    /** Makes the whole change or none of it. */
    CompletableFuture<?> alter(String name, ConfigChange change, boolean validateOnly);
}
