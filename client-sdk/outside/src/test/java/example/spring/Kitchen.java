package example.spring;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;

/** A Spring Boot application that knows only Kafka. */
@SpringBootApplication
public class Kitchen {
    private final BlockingQueue<String> orders = new LinkedBlockingQueue<>();

    @Bean
    NewTopic ordersTopic() {
        return TopicBuilder.name("orders").partitions(1).build();
    }

    @KafkaListener(topics = "orders", groupId = "kitchen")
    void receive(String order) {
        orders.add(order);
    }

    /** Returns the next order, or null if none arrives within a minute. */
    String nextOrder() throws InterruptedException {
        return orders.poll(1, TimeUnit.MINUTES);
    }
}
