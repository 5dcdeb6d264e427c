package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Gauges that are computed for each scrape. Each call replaces all series of a gauge, so stale ones disappear.
 *
 * <p>Confined to one scrape at a time.
 */
final class Gauges {
    private final MeterRegistry registry;
    private final Map<String, MultiGauge> gauges = new HashMap<>();

    Gauges(MeterRegistry registry) {
        this.registry = registry;
    }

    void set(String name, String help, Number value) {
        set(name, help, Map.of(Tags.empty(), value));
    }

    void set(String name, String help, Map<Tags, ? extends Number> values) {
        List<Row<?>> rows = values.entrySet().stream()
                .map(value -> Row.of(value.getKey(), value.getValue()))
                .collect(Collectors.toList());
        gauges.computeIfAbsent(
                        name, key -> MultiGauge.builder(name).description(help).register(registry))
                .register(rows, true);
    }
}
