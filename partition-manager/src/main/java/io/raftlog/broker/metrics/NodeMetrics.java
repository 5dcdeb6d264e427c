package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.raftlog.broker.cluster.placement.CatchUpMonitor;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The metrics registry of a node, and its traffic counters. No metric has a partition label, because a node has
 * thousands of partitions.
 *
 * <p>Thread-safe.
 */
public final class NodeMetrics implements NodeMeter, AutoCloseable {
    /** The upper bounds of the histogram buckets, from the fsync of an SSD to a stalled disk. */
    private static final Duration[] BUCKETS = Stream.of(
                    0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 50.0, 100.0, 200.0, 500.0, 1_000.0, 5_000.0)
            .map(ms -> Duration.ofNanos(Math.round(ms * 1_000_000)))
            .toArray(Duration[]::new);

    /** The counters of one topic. */
    private record Traffic(Counter producedBytes, Counter producedRecords, Counter fetchedBytes) {}

    private record RequestKey(String method, String code) {}

    private final LatestMetadata images;
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics collections = new JvmGcMetrics();
    private final Timer appends;
    private final Timer forces;
    private final Map<String, Traffic> topics = new ConcurrentHashMap<>();
    private final Map<String, Counter> throttledSeconds = new ConcurrentHashMap<>();
    private final Map<RequestKey, Counter> requests = new ConcurrentHashMap<>();

    /** @param images provides the names of topics */
    public NodeMetrics(String clusterId, int nodeId, LatestMetadata images) {
        this.images = images;
        registry.config().commonTags("cluster", clusterId, "node", Integer.toString(nodeId));
        // Disable the metric of threads by state, because it reads every thread several times. That takes 45 s for
        // 5,000 threads.
        registry.config().meterFilter(MeterFilter.denyNameStartsWith("jvm.threads.states"));
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        collections.bindTo(registry);
        appends = timer("raftlog.produce", "Produce latency: from a batch's arrival until it is on disk on a quorum");
        forces = timer("raftlog.fsync", "Latency of an fsync of a partition's file");
    }

    private Timer timer(String name, String help) {
        return Timer.builder(name)
                .description(help)
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
    }

    @Override
    public void appended(PartitionId partition, int bytes, int records, long nanos) {
        appends.record(nanos, TimeUnit.NANOSECONDS);
        traffic(partition).ifPresent(topic -> {
            topic.producedBytes().increment(bytes);
            topic.producedRecords().increment(records);
        });
    }

    @Override
    public void fetched(PartitionId partition, int bytes) {
        traffic(partition).ifPresent(topic -> topic.fetchedBytes().increment(bytes));
    }

    @Override
    public void throttled(String direction, long nanos) {
        throttledSeconds
                .computeIfAbsent(
                        direction,
                        absent -> Counter.builder("raftlog.quota.throttled.seconds")
                                .description("Time for which quotas have paused connections")
                                .tag("direction", direction)
                                .register(registry))
                .increment(nanos / 1e9);
    }

    @Override
    public void forced(long nanos) {
        forces.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void recordResponse(String method, String code) {
        requests.computeIfAbsent(
                        new RequestKey(method, code),
                        key -> Counter.builder("raftlog.requests")
                                .description("Completed requests; code is ok or the first error in the response")
                                .tags("method", method, "code", code)
                                .register(registry))
                .increment();
    }

    @Override
    public void elected(String cause) {
        Counter.builder("raftlog.leader.changes")
                .description("Leader elections won by replicas on this node; failover: the former leader was suspected")
                .tag("cause", cause)
                .register(registry)
                .increment();
    }

    private Optional<Traffic> traffic(PartitionId partition) {
        return images.latest()
                .topic(partition.topicId())
                .map(RegisteredTopic::name)
                .map(this::trafficOf);
    }

    private Traffic trafficOf(String topic) {
        Traffic known = topics.get(topic);
        if (known != null) {
            return known;
        }
        // Also drop the counters of deleted topics here. Otherwise a node that is never scraped would keep them
        // forever.
        forgetDeletedTopics(images.latest());
        return topics.computeIfAbsent(topic, this::newTraffic);
    }

    private Traffic newTraffic(String topic) {
        return new Traffic(
                counter("raftlog.produce.bytes", "Bytes of record batches written", topic),
                counter("raftlog.produce.records", "Records written", topic),
                counter("raftlog.fetch.bytes", "Bytes of record batches read by consumers", topic));
    }

    private Counter counter(String name, String help, String topic) {
        return Counter.builder(name).description(help).tag("topic", topic).register(registry);
    }

    /** The registry, for adding the metrics that are computed for each scrape. */
    MeterRegistry registry() {
        return registry;
    }

    /** All metrics, in the text format of Prometheus. */
    String text() {
        forgetDeletedTopics(images.latest());
        return registry.scrape();
    }

    private void forgetDeletedTopics(MetadataImage image) {
        topics.entrySet().removeIf(topic -> {
            boolean deleted = image.topic(topic.getKey()).isEmpty();
            if (deleted) {
                Traffic traffic = topic.getValue();
                Stream.of(traffic.producedBytes(), traffic.producedRecords(), traffic.fetchedBytes())
                        .forEach(registry::remove);
            }
            return deleted;
        });
    }

    @Override
    public void close() {
        collections.close();
        registry.close();
    }

    public void register(LogMaintenance logs) {
        Gauge.builder("raftlog.scrub.age.seconds", () -> logs.oldestUnchecked().toSeconds())
                .description("Time since the scrub has checked the data on this node that has waited longest")
                .register(registry);
        FunctionCounter.builder("raftlog.remote.downloaded.bytes", logs, LogMaintenance::downloadedBytes)
                .description("Bytes that this node has downloaded from the bucket for consumers")
                .register(registry);
        Gauge.builder("raftlog.replicas.damaged", logs::damagedCount)
                .description("Open replicas on this node with damaged batches that are not repaired yet")
                .register(registry);
    }

    public void register(CatchUpMonitor catchUp) {
        Gauge.builder("raftlog.catch.up.bytes", () -> catchUp.backlog().bytes())
                .description("Bytes that this node's out-of-sync replicas lack")
                .register(registry);
        Gauge.builder("raftlog.catch.up.seconds", () -> catchUp.backlog().seconds())
                .description("Estimated time until this node's replicas are in sync; -1 without progress")
                .register(registry);
    }
}
