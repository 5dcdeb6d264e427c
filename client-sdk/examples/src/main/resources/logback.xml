<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Each message once: Kafka's clients repeat every second that a node is away. -->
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
  <!-- Whether the cluster can be reached. Kafka's clients recover from their other warnings by themselves. -->
  <logger name="org.apache.kafka" level="ERROR"/>
  <logger name="org.apache.kafka.clients.NetworkClient" level="WARN"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
