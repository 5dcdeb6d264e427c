package io.raftlog.programs;

import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;

/** Works on the topic {@code jobs} with a share listener, which fails for {@code poison}. The argument is {@code bootstrap.servers}. */
@Configuration
@EnableKafka
public class SpringJobs {
private final String servers;

SpringJobs(String servers) {
this.servers = servers;
}

public static void main(String[] arguments) {
var context = new AnnotationConfigApplicationContext();
context.registerBean(SpringJobs.class, arguments[0]);
context.registerShutdownHook();
context.refresh();
}

@KafkaListener(topics = "jobs", groupId = "workers", containerFactory = "shareListeners", concurrency = "3")
void work(ConsumerRecord<String, String> record) {
if (record.value().equals("poison")) {
throw new IllegalArgumentException("on purpose");
}
}

@Bean
ShareKafkaListenerContainerFactory<String, String> shareListeners() {
return new ShareKafkaListenerContainerFactory<>(new DefaultShareConsumerFactory<>(Map.of("bootstrap.servers", servers), StringDeserializer::new, StringDeserializer::new));
}
}
