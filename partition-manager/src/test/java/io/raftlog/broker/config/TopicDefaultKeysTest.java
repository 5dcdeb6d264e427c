package io.raftlog.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.TopicConfigs;
import java.util.Optional;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.junit.jupiter.api.Test;

class TopicDefaultKeysTest {
    @Test
    void everyDefaultHasKafkasName() {
        assertThat(TopicConfigs.definitions().names()).allSatisfy(key -> {
            Optional<String> name = Optional.ofNullable(ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.get(key));
            assertThat(TopicDefaultKeys.brokerKey(key)).isEqualTo(name);
            name.ifPresent(it -> assertThat(TopicDefaultKeys.topicKey(it)).contains(key));
        });
    }

    @Test
    void tieringHasDefaultsUnderTheNamesOfTopics() {
        assertThat(TopicDefaultKeys.topicKey("remote.storage.enable")).contains("remote.storage.enable");
    }

    @Test
    void aNameInHoursIsRefusedWithTheOneInMilliseconds() {
        assertThat(TopicDefaultKeys.topicKey("log.retention.hours")).isEmpty();
        assertThat(TopicDefaultKeys.refusal("log.retention.hours").hint())
                .endsWith("topic defaults -c log.retention.ms=VALUE");
    }
}
