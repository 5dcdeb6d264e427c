<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Suppress duplicate messages, because Kafka's clients warn every second while a node is down. -->
  <turboFilter class="ch.qos.logback.classic.turbo.DuplicateMessageFilter">
    <allowedRepetitions>0</allowedRepetitions>
    <cacheSize>10000</cacheSize>
  </turboFilter>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <!-- Kafka Streams looks up its internal topics before it creates them. -->
      <pattern>%replace(%level %logger{0}: %msg%n){'^.*UNKNOWN_TOPIC_OR_PARTITION.*\R',''}%nopex</pattern>
    </encoder>
  </appender>
  <!-- Show connection problems. Other warnings are hidden, because Kafka's clients recover from them. -->
  <logger name="org.apache.kafka" level="ERROR"/>
  <logger name="org.apache.kafka.clients.NetworkClient" level="WARN"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
