package io.raftlog.metadata;

import io.raftlog.metadata.v1.Command;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;

/** Generates the logs that create, alter and delete topics. */
final class TopicLogs {
    private static final Pattern NUMBER = Pattern.compile("-?\\d+");

    /** Every setting is tried with each of these, and with the values around its bounds. */
    static final List<String> VALUES = Stream.concat(
                    Stream.of("""
                            |-3|-2|-1|0|1|2| 3 |4|0.5|1.01|-0.01|NaN|1e3|0x10|+1|2147483647|2147483648|-2147483649\
                            |9223372036854775807|9223372036854775808|-9223372036854775808|true|false| TRUE |yes\
                            |delete|compact|compact, delete|delete,delete|compact,|Compact|CreateTime|LogAppendTime\
                            |createtime|producer|uncompressed|none|gzip|snappy|lz4|zstd|*|*,0:1|0:1, 2:3|0:1,|0:|a:b\
                            |east,west|a  b""".split("\\|", -1)), Stream.of(" ".repeat(32_766) + "1", " ".repeat(32_767) + "1"))
            .toList();

    private final MetadataRecorder log;
    private final Random random;
    private long lastTopic;

    TopicLogs(MetadataRecorder log) {
        this.log = log;
        this.random = log.random;
    }

    void topics() {
        for (int cluster = 0; cluster < 120; cluster++) {
            log.newCluster(0);
            lastTopic = 0;
            int racks = log.oneOf(1, 1, 2, 3, 3, 4, 6);
            int capacity = log.oneOf(0, 0, 12, 30, 100);
            for (int node = log.oneOf(1, 3, 4, 4, 5, 6, 7, 9, 12, 17, 25, 40); node > 0; node--) {
                String rack = racks == 1 ? "" : "r" + random.nextInt(racks);
                log.apply(log.register(node, capacity / log.oneOf(1, 1, 1, 3), rack));
            }
            for (int i = 0; i < 25; i++) {
                log.apply(
                        switch (random.nextInt(12)) {
                            case 0 -> Commands.deleteTopic(log.topicId());
                            case 1 -> log.oneIn(2) ? Commands.drainNode(log.node()) : Commands.undrainNode(log.node());
                            case 2, 3, 4, 5 -> placed(alter());
                            default -> placed(create());
                        });
            }
        }
        names();
        limits();
    }

    private Command create() {
        int partitions = log.oneOf(-1, 0, 1, 1, 1, 2, 3, 4, 6, 6, 7, 12, 25);
        int replicationFactor = log.oneIn(8) ? random.nextInt(-1, 10) : log.oneOf(1, 3, 3, 3, 5);
        UUID id = log.oneIn(10) ? log.topicId() : log.oneIn(40) ? new UUID(1, 1) : nextId();
        return Commands.createTopic(
                id,
                "t" + random.nextInt(40),
                partitions,
                replicationFactor,
                log.oneIn(6) ? Map.of("min.insync.replicas", String.valueOf(random.nextInt(7))) : Map.of(),
                random.nextInt(100),
                assignments(partitions, replicationFactor));
    }

    private Command alter() {
        UUID id = log.topicId();
        int before =
                log.image().topic(id).map(topic -> topic.partitions().size()).orElse(1);
        int added = random.nextInt(-1, 9);
        int replicationFactor =
                log.image().topic(id).map(RegisteredTopic::replicationFactor).orElse(3);
        return Commands.alterTopic(
                id,
                log.oneIn(4) ? Map.of("min.insync.replicas", String.valueOf(random.nextInt(5))) : Map.of(),
                Set.of(),
                log.oneIn(10) ? 0 : before + added,
                !log.oneIn(10),
                assignments(added, replicationFactor));
    }

    private List<List<Integer>> assignments(int partitions, int replicationFactor) {
        return log.oneIn(5)
                ? IntStream.range(log.oneIn(8) ? 1 : 0, partitions)
                        .mapToObj(partition -> log.nodes(replicationFactor + (log.oneIn(20) ? -1 : 0)))
                        .toList()
                : List.of();
    }

    private Command placed(Command change) {
        return Commands.placedFor(
                log.oneOf("", "", "User:ann", "User:bob"), log.nodes(log.oneOf(0, 0, 0, 1, 2, 5)), change);
    }

    private void names() {
        log.newCluster(1);
        List<String> names = new ArrayList<>(List.of("", ".", "..", "...", "a.b", "a_b", "_schemas", "__other"));
        names.addAll(List.of("__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata"));
        names.addAll(List.of("n".repeat(249), "n".repeat(250)));
        IntStream.concat(IntStream.range(0, 128), IntStream.of('é', '中')).forEach(c -> names.add("n" + (char) c));
        names.forEach(name -> log.apply(create(name, 1, 1)));
    }

    private void limits() {
        for (int partitions : List.of(1_000, 1_001)) {
            log.newCluster(1);
            log.apply(create("assumed-capacity", partitions, 1));
        }
        log.newCluster(0);
        log.apply(log.register(1, 30_000, ""));
        log.apply(create("large", 10_001, 1));
        log.apply(create("small", 1, 1));
        UUID small = MetadataFixture.topicId(lastTopic);
        log.apply(Commands.alterTopic(small, Map.of(), Set.of(), 10_002, true, List.of()));
        log.apply(Commands.alterTopic(small, Map.of(), Set.of(), 10_001, true, List.of()));
        log.apply(Commands.deleteTopic(small));
        log.apply(create("large", 10_000, 1));

        log.newCluster(1);
        lastTopic = 0;
        log.skipOver(
                IntStream.range(0, MetadataDraft.MAX_DELETED_TOPICS - 1).boxed().flatMap(i -> createAndDelete()));
        IntStream.range(0, 2).boxed().flatMap(i -> createAndDelete()).forEach(log::apply);
        lastTopic = 0;
        log.apply(create("forgotten", 1, 1));
        log.apply(create("remembered", 1, 1));
    }

    private Stream<Command> createAndDelete() {
        return Stream.of(create("t", 1, 1), Commands.deleteTopic(MetadataFixture.topicId(lastTopic)));
    }

    private Command create(String name, int partitions, int replicationFactor) {
        return Commands.createTopic(nextId(), name, partitions, replicationFactor, Map.of(), 0, List.of());
    }

    private UUID nextId() {
        return MetadataFixture.topicId(++lastTopic);
    }

    void settings() {
        log.newCluster(5);
        log.apply(create("t", 1, 3));
        UUID topic = MetadataFixture.topicId(lastTopic);
        Map<String, ConfigDef.ConfigKey> keys =
                new TreeMap<>(TopicConfigs.definitions().configKeys());
        keys.forEach((key, definition) -> trySetting(topic, key, Stream.concat(VALUES.stream(), bounds(definition))));
        for (String unknown : List.of("", "retention", "Retention.ms", "message.format.version", "tiering.enable")) {
            trySetting(topic, unknown, Stream.of("1"));
        }
        Stream<String> racks = Stream.of(
                String.join(",", Collections.nCopies(16, "a")),
                String.join(",", Collections.nCopies(17, "a")),
                "a".repeat(64),
                "a".repeat(65));
        trySetting(
                topic,
                TopicConfigs.LEADER_RACKS,
                Stream.concat(racks, IntStream.range(0, 128).mapToObj(c -> "a" + (char) c + "b")));
        for (int i = 0; i < 40; i++) {
            combinations(List.copyOf(keys.keySet()));
        }
    }

    private void trySetting(UUID topic, String key, Stream<String> values) {
        values.forEach(
                value -> log.apply(Commands.alterTopic(topic, Map.of(key, value), Set.of(), 0, false, List.of())));
        log.apply(Commands.alterTopic(topic, Map.of(), Set.of(key), 0, false, List.of()));
    }

    private static Stream<String> bounds(ConfigDef.ConfigKey definition) {
        return NUMBER
                .matcher(definition.validator + " " + definition.defaultValue)
                .results()
                .map(match -> Long.parseLong(match.group()))
                .flatMap(bound -> Stream.of(bound - 1, bound, bound + 1))
                .map(String::valueOf)
                .collect(Collectors.toCollection(LinkedHashSet::new))
                .stream();
    }

    /** Settings that depend on each other, on the cluster's defaults, and on the replication factor. */
    private void combinations(List<String> allKeys) {
        log.newCluster(5);
        lastTopic = 0;
        List<String> related = List.of("min.compaction.lag.ms", "max.compaction.lag.ms", "min.insync.replicas");
        for (int i = 0; i < 40; i++) {
            Map<String, String> set = new TreeMap<>();
            Set<String> unset = new TreeSet<>();
            for (int changes = random.nextInt(4); changes > 0; changes--) {
                String key = log.oneIn(30) ? "unknown" : log.pick(log.oneIn(3) ? allKeys : related);
                if (log.oneIn(4)) {
                    unset.add(key);
                } else {
                    set.put(key, String.valueOf(random.nextInt(1, 6)));
                }
            }
            log.apply(
                    switch (random.nextInt(5)) {
                        case 0 -> Commands.createTopic(nextId(), "t" + i, 1, log.oneOf(1, 3, 5), set, 0, List.of());
                        case 1, 2 -> Commands.alterTopic(log.topicId(), set, unset, 0, false, List.of());
                        default -> Commands.alterTopicDefaults(set, unset);
                    });
        }
    }
}
