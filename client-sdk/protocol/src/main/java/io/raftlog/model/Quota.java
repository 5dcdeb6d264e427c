package io.raftlog.model;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The limits on the throughput of an entity. As in Kafka, they hold on each node separately (KIP-13).
 *
 * <p>Immutable.
 *
 * @param producerByteRate bytes per second; 0 if this quota does not set the limit
 * @param consumerByteRate bytes per second; 0 if this quota does not set the limit
 * @param unenforced the values of {@link #UNENFORCED_KEYS} that are set
 */
public record Quota(QuotaEntity entity, long producerByteRate, long consumerByteRate, Map<String, Double> unenforced) {
    /**
     * Kafka's quotas on thread time (KIP-124) and on topic changes (KIP-599). They are stored and listed, so that
     * declarations converge. They are not enforced, because each user has a share of a node's budgets instead.
     */
    public static final Set<String> UNENFORCED_KEYS = Set.of("request_percentage", "controller_mutation_rate");

    public Quota { // A JSON document may omit the field.
        unenforced = unenforced == null || unenforced.isEmpty()
                ? Map.of()
                : Collections.unmodifiableMap(new TreeMap<>(unenforced));
    }

    /** A quota with only byte rates. */
    public Quota(QuotaEntity entity, long producerByteRate, long consumerByteRate) {
        this(entity, producerByteRate, consumerByteRate, Map.of());
    }
}
