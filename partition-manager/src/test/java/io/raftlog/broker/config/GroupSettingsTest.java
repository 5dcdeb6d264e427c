package io.raftlog.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.queue.QueuePolicy;
import io.raftlog.protocol.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.junit.jupiter.api.Test;

class GroupSettingsTest {
    private static final Pattern BOUND = Pattern.compile("equal to (group\\.[a-z.]+)(.*)");

    @Test
    void everyBoundThatARefusalNamesIsStatedAndCanBeMoved() throws NodeStartException {
        GroupSettings defaults = settings(Map.of());
        int bounds = 0;
        for (ConfigKey key : GroupSettings.definitions().configKeys().values()) {
            for (int value : List.of(0, 1, 1_000, Integer.MAX_VALUE)) {
                Optional<Refusal> refusal = defaults.check(Map.of(key.name, String.valueOf(value)));
                Matcher named = BOUND.matcher(refusal.map(Refusal::message).orElse(""));
                if (!named.find()) {
                    continue;
                }
                bounds++;
                String bound = named.group(1);
                assertThat(NodeConfig.definitions().names()).contains(bound);
                int limit = defaults.coordinatorConfig().getInt(bound);
                String beyond = String.valueOf(value > limit ? limit + 1 : limit - 1);

                assertThat(named.group(2)).isEqualTo(", which is " + limit);
                assertThat(refusal.orElseThrow().hint()).startsWith((value > limit ? "raise " : "lower ") + bound);
                assertThat(defaults.check(Map.of(key.name, beyond))).isPresent();
                assertThat(settings(Map.of(bound, beyond)).check(Map.of(key.name, beyond)))
                        .isEmpty();
            }
        }
        assertThat(bounds).isGreaterThan(GroupSettings.definitions().names().size());
    }

    @Test
    void everyDefaultThatADescriptionNamesCanBeSet() {
        assertThat(NodeConfig.definitions().names())
                .containsAll(GroupSettings.definitions().names().stream()
                        .flatMap(name -> GroupConfig.brokerSynonym(name).stream())
                        .toList());
    }

    /** A node of 0.10.0 does not know a setting that a later Kafka adds, so serving one needs a cluster level. */
    @Test
    void everySettingOfKafkasGroupsIsServedOrRefusedByName() throws NodeStartException {
        GroupSettings settings = settings(Map.of());
        Set<String> served = GroupSettings.definitions().names();

        assertThat(served).hasSize(18);
        assertThat(GroupConfig.configNames())
                .filteredOn(key -> !served.contains(key))
                .isNotEmpty()
                .allSatisfy(key -> assertThat(settings.check(Map.of(key, "1")).map(Refusal::message))
                        .hasValueSatisfying(message -> assertThat(message).startsWith(key + " is not supported: ")));
    }

    @Test
    void theDocumentedRangesAreThoseThatTheLibraryAccepts() {
        ConfigDef library = Utils.mergeConfigs(List.of(GroupCoordinatorConfig.CONFIG_DEF, ShareGroupConfig.CONFIG_DEF));

        assertThat(library.names()).containsAll(GroupConfigKeys.DEFINITIONS.names());
        GroupConfigKeys.DEFINITIONS.configKeys().forEach((name, key) -> {
            ConfigDef.Validator range =
                    Objects.requireNonNull(library.configKeys().get(name)).validator;
            if (range != null) {
                assertThat(key.validator).as(name).hasToString(range.toString());
            }
        });
    }

    @Test
    void aQueueHasTheDefaultsOfTheNode() throws NodeStartException {
        GroupSettings node = settings(
                Map.of("group.share.delivery.count.limit", "7", "group.share.partition.max.record.locks", "300"));

        assertThat(node.queue(Map.of()).policy())
                .extracting(QueuePolicy::deliveryLimit, QueuePolicy::maxLocks)
                .containsExactly(7, 300);
    }

    private static GroupSettings settings(Map<String, String> set) throws NodeStartException {
        Map<String, String> values = new HashMap<>(set);
        values.putAll(Map.of("cluster.id", "c", "node.id", "1", "data.dir", "d", "cluster.nodes", "1@127.0.0.1:9501"));
        return NodeConfig.of(values).timing().groups();
    }
}
