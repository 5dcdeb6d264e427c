package io.raftlog.programs;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Declares its topics, and copies {@code input} to {@code output} exactly once. The argument is {@code bootstrap.servers}.
 */
@Configuration
@EnableKafka
public class SpringCopy {
    private final String servers;

    SpringCopy(String servers) {
        this.servers = servers;
    }

    public static void main(String[] arguments) {
        var context = new AnnotationConfigApplicationContext();
        context.registerBean(SpringCopy.class, arguments[0]);
        context.registerShutdownHook();
        context.refresh();
    }

    @KafkaListener(topics = "input", groupId = "spring", batch = "true")
    void copy(List<ConsumerRecord<String, String>> records) {
        records.forEach(record -> template().send("output", record.key(), record.value()));
    }

    /** Declares the three kinds of topics from Spring Kafka's manual: compacted, compressed, and manually assigned. */
    @Bean
    KafkaAdmin.NewTopics topics() {
        return new KafkaAdmin.NewTopics(
                TopicBuilder.name("compacted")
                        .partitions(3)
                        .replicas(3)
                        .compact()
                        .build(),
                TopicBuilder.name("input")
                        .partitions(3)
                        .replicas(3)
                        .config("compression.type", "zstd")
                        .build(),
                TopicBuilder.name("output")
                        .assignReplicas(0, List.of(3, 2, 1))
                        .assignReplicas(1, List.of(4, 3, 2))
                        .assignReplicas(2, List.of(1, 4, 3))
                        .config("compression.type", "zstd")
                        .build());
    }

    @Bean
    KafkaAdmin admin() {
        var admin = new KafkaAdmin(Map.of("bootstrap.servers", servers));
        admin.setFatalIfBrokerNotAvailable(true);
        return admin;
    }

    @Bean
    ProducerFactory<String, String> producers() {
        var producers = new DefaultKafkaProducerFactory<>(
                Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer());
        producers.setTransactionIdPrefix("spring-");
        return producers;
    }

    @Bean
    KafkaTemplate<String, String> template() {
        return new KafkaTemplate<>(producers());
    }

    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", servers, "auto.offset.reset", "earliest", "isolation.level", "read_committed");
        var listeners = new ConcurrentKafkaListenerContainerFactory<String, String>();
        listeners.setConsumerFactory(
                new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer()));
        listeners.getContainerProperties().setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers()));
        // Retry forever. By default Spring skips a record after ten failed transactions.
        listeners.setAfterRollbackProcessor(
                new DefaultAfterRollbackProcessor<>(new FixedBackOff(100, FixedBackOff.UNLIMITED_ATTEMPTS)));
        return listeners;
    }
}
