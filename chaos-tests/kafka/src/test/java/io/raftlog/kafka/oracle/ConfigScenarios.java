package io.raftlog.kafka.oracle;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Lists, describes and changes the settings of topics, brokers and loggers. */
final class ConfigScenarios {
    private static final byte TOPIC = ConfigResource.Type.TOPIC.id();
    private static final byte BROKER = ConfigResource.Type.BROKER.id();
    private static final byte LOGGER = ConfigResource.Type.BROKER_LOGGER.id();
    private static final byte CLIENT_METRICS = ConfigResource.Type.CLIENT_METRICS.id();

    private ConfigScenarios() {}

    /** The name of any topic setting of Kafka, or sometimes an invalid name. */
    static String key(Session s) {
        return s.mostly(s.anyOf(LogConfig.nonInternalConfigNames()), "cleanup.policy", "retention.ms", "nope", "");
    }

    static String value(Session s, String key) {
        String usual = switch (LogConfig.configType(key).orElse(ConfigDef.Type.STRING)) {
            case BOOLEAN -> s.anyOf("true", "false", " TRUE");
            case DOUBLE -> s.anyOf("0", "1", "0.25", "1.5", "-0.1");
            case LIST -> s.anyOf("compact", "delete", "delete, compact", "compact,compact", "", "*", "0:1,1:1", "0:");
            case STRING -> s.anyOf("lz4", "producer", "uncompressed", "CreateTime", " LogAppendTime");
            default -> s.anyOf("-3", "-2", "-1", "0", "1", "4", " 09", "1048576", "2147483647", "2147483648");
        };
        return s.mostly(usual, usual, "", "x", null);
    }

    static void topicSettings(Session s) {
        String topic = s.createTopic("a", 1, Map.of());
        for (int i = 0; i < 5; i++) {
            Supplier<String> name = () -> s.mostly(topic, topic, TopicScenarios.name(s));
            if (s.oneIn(3)) {
                var request = new AlterConfigsRequestData().setValidateOnly(s.oneIn(5));
                // Remove duplicates, because Kafka never responds to a request that lists a resource twice.
                s.listOf(1, s.mostly(1, 2), name).stream()
                        .distinct()
                        .forEach(each -> request.resources().add(replacement(s, each)));
                s.send(request);
            } else {
                var request = new IncrementalAlterConfigsRequestData().setValidateOnly(s.oneIn(5));
                request.resources().addAll(s.listOf(1, s.mostly(1, 2), () -> change(s, name.get())));
                s.send(request);
            }
            var described = new DescribeConfigsResource()
                    .setResourceType(TOPIC)
                    .setResourceName(name.get())
                    .setConfigurationKeys(s.mostly(null, List.of(), List.of(key(s), key(s))));
            s.send(new DescribeConfigsRequestData()
                    .setResources(List.of(described))
                    .setIncludeSynonyms(s.oneIn(2))
                    .setIncludeDocumentation(s.oneIn(5)));
        }
    }

    private static AlterConfigsRequestData.AlterConfigsResource replacement(Session s, String topic) {
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(TOPIC)
                .setResourceName(topic);
        for (String key : s.listOf(0, 2, () -> key(s))) {
            resource.configs()
                    .add(new AlterConfigsRequestData.AlterableConfig()
                            .setName(key)
                            .setValue(value(s, key)));
        }
        return resource;
    }

    private static AlterConfigsResource change(Session s, String topic) {
        var resource = new AlterConfigsResource().setResourceType(TOPIC).setResourceName(topic);
        for (String key : s.listOf(0, 2, () -> key(s))) {
            boolean list = LogConfig.configType(key).equals(Optional.of(ConfigDef.Type.LIST));
            OpType type = list || s.oneIn(5) ? s.anyOf(OpType.values()) : OpType.SET;
            resource.configs()
                    .add(new AlterableConfig()
                            .setName(key)
                            .setValue(value(s, key))
                            .setConfigOperation(type.id()));
        }
        return resource;
    }

    /**
     * Tests the settings of resources other than topics. Changes are sent with {@code validateOnly}, because they would
     * otherwise affect later runs.
     */
    static void otherSettings(Session s) {
        s.createTopic("a", 1, Map.of());
        for (int i = 0; i < 3; i++) {
            s.send(new ListConfigResourcesRequestData()
                    .setResourceTypes(s.listOf(0, 2, () -> s.anyOf(TOPIC, BROKER, LOGGER, CLIENT_METRICS, (byte) 99))));
            List<String> keys = List.of(
                    "root",
                    "node.id",
                    "num.partitions",
                    "log.retention.hours",
                    "message.max.bytes",
                    "delete.topic.enable");
            s.send(new DescribeConfigsRequestData()
                    .setResources(s.listOf(
                            0,
                            2,
                            () -> new DescribeConfigsResource()
                                    .setResourceType(type(s))
                                    .setResourceName(node(s))
                                    .setConfigurationKeys(keys))));
            var resource = new AlterConfigsResource().setResourceType(type(s)).setResourceName(node(s));
            var change = new AlterableConfig();
            if (resource.resourceType() == LOGGER) {
                change.setName(s.mostly("root", "nope")).setValue(s.mostly("WARN", "warn", null));
                change.setConfigOperation(s.anyOf(OpType.values()).id());
            } else {
                change.setName(s.anyOf("num.partitions", "leader.replication.throttled.rate"))
                        .setValue("5");
                change.setConfigOperation(s.anyOf(OpType.SET, OpType.DELETE).id());
            }
            resource.configs().add(change);
            var request = new IncrementalAlterConfigsRequestData().setValidateOnly(true);
            request.resources().add(resource);
            s.send(request);
        }
    }

    /** Sets a cluster-wide default and deletes it again. Its value deletes no record of another run. */
    static void topicDefaults(Session s) {
        String topic = s.createTopic("a", 1, s.oneIn(3) ? Map.of("retention.ms", "9000000") : Map.of());
        for (OpType type : List.of(OpType.SET, OpType.DELETE)) {
            var cluster = new AlterConfigsResource().setResourceType(BROKER).setResourceName("");
            cluster.configs()
                    .add(new AlterableConfig()
                            .setName("log.retention.ms")
                            .setValue("-1")
                            .setConfigOperation(type.id()));
            var request = new IncrementalAlterConfigsRequestData();
            request.resources().add(cluster);
            s.send(request);
            s.send(new DescribeConfigsRequestData()
                    .setIncludeSynonyms(true)
                    .setResources(List.of(
                            new DescribeConfigsResource()
                                    .setResourceType(TOPIC)
                                    .setResourceName(topic)
                                    .setConfigurationKeys(List.of("retention.ms")),
                            new DescribeConfigsResource()
                                    .setResourceType(BROKER)
                                    .setResourceName("")
                                    .setConfigurationKeys(List.of("log.retention.ms")))));
        }
    }

    private static byte type(Session s) {
        return s.mostly(s.anyOf(BROKER, LOGGER), CLIENT_METRICS, (byte) 99);
    }

    private static String node(Session s) {
        return s.mostly("1", "", "2", "x");
    }
}
