package io.raftlog.fuzz;

import io.raftlog.metadata.TopicConfigs;
import java.util.List;
import java.util.stream.Stream;

/** The strings that mean something in a field. Kafka's schemas and the protobuf messages have similar field names. */
final class Vocabulary {
    static final String GROUP = "group" + Variables.UNIQUE;
    static final String TRANSACTION = "tx" + Variables.UNIQUE;
    static final String NEW_TOPIC = "new";

    private static final List<String> NAMES = List.of(
            FuzzedNode.TOPIC, NEW_TOPIC, "", GROUP, TRANSACTION, Variables.MEMBER, "other" + Variables.UNIQUE, "1");
    private static final List<String> CONFIG_KEYS = Stream.concat(
                    TopicConfigs.definitions().names().stream().sorted(),
                    words(
                            "consumer.session.timeout.ms consumer.heartbeat.interval.ms streams.session.timeout.ms"
                                    + " streams.num.standby.replicas share.auto.offset.reset log.retention.ms root match")
                            .stream())
            .toList();
    private static final List<String> CONFIG_VALUES =
            words("0 1 2 -1 -2 0.5 50000 1048576 2147483647 2147483648 9223372036854775807 -9223372036854775808 NaN"
                    + " 1e999 true false compact delete compact,delete , gzip zstd lz4 snappy uncompressed"
                    + " LogAppendTime 0:1 * INFO by_duration:PT1H");
    private static final List<String> STATES =
            words("Stable Empty Dead Assigning Reconciling PreparingRebalance classic"
                    + " consumer streams share Ongoing PrepareCommit CompleteAbort");
    private static final List<String> PROTOCOLS = words("consumer connect range uniform roundrobin");
    private static final List<String> ADDRESSES =
            words("127.0.0.1:1 127.0.0.1:0 127.0.0.1 0.0.0.0 ::1 [::1]:1 h:65536");
    private static final List<String> FILES =
            words("checkpoint snapshot 00000000000000000000.log 99999999999999999999.log");

    private Vocabulary() {}

    /** @param parent the name of the field that contains this one */
    static String text(Choices choices, String parent, String field, String usual) {
        if (field.endsWith("regex") || field.endsWith("pattern")) {
            return choices.pattern(usual);
        }
        return choices.text(usual, related(parent, field));
    }

    static boolean isConfig(String parent, String field) {
        return parent.endsWith("configs") || field.equals("configuration_keys") || field.equals("unset_configs");
    }

    private static List<String> related(String parent, String field) {
        if (isConfig(parent, field)) {
            return field.equals("value") ? CONFIG_VALUES : CONFIG_KEYS;
        } else if (field.contains("filter")) {
            return STATES;
        } else if (field.startsWith("protocol") || parent.equals("protocols") || field.endsWith("assignor")) {
            return PROTOCOLS;
        } else if (field.endsWith("address") || field.equals("host")) {
            return ADDRESSES;
        }
        return switch (field) {
            case "feature" -> words("metadata.version transaction.version group.version streams.version");
            default -> parent.equals("read") ? FILES : NAMES;
        };
    }

    private static List<String> words(String text) {
        return List.of(text.split(" "));
    }
}
