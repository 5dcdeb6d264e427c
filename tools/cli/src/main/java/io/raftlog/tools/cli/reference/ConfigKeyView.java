package io.raftlog.tools.cli.reference;

import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;

/**
 * The JSON representation of a configuration key.
 *
 * @param defaultValue the default; null if the key must be set
 * @param allowed the rule for values; empty if any value of the type is allowed
 */
record ConfigKeyView(
        String key, String type, @Nullable String defaultValue, String allowed, String importance, String meaning) {

    static List<ConfigKeyView> all(ConfigDef definitions) {
        return definitions.configKeys().values().stream()
                .map(ConfigKeyView::of)
                .sorted((left, right) -> left.key().compareTo(right.key()))
                .toList();
    }

    private static ConfigKeyView of(ConfigDef.ConfigKey key) {
        return new ConfigKeyView(
                key.name,
                key.type.name().toLowerCase(Locale.ROOT),
                key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null,
                key.validator == null ? "" : key.validator.toString(),
                key.importance.name().toLowerCase(Locale.ROOT),
                key.documentation);
    }

    /** The default as shown in tables. */
    String defaultText() {
        if (defaultValue == null) {
            return "(required)";
        }
        return defaultValue.isEmpty() ? "(empty)" : defaultValue;
    }
}
