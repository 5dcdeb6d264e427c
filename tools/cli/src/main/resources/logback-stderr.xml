<!-- Logging for a node that cannot write log files. Everything goes to standard error. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <!-- Messages contain ids that clients choose, so the pattern keeps an id from forging a log line or controlling a
           terminal. -->
      <pattern>%d{"yyyy-MM-dd'T'HH:mm:ss.SSS'Z'",UTC} %-5level [%thread] %logger{30}: %replace(%replace(%msg){'\n','$0    '}%n%ex){'[\p{Cc}\u202a-\u202e\u2066-\u2069&amp;&amp;[^\n\t]]|\n(?=\d+-\d+-\d+T)','?'}%nopex</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="WARN"/>
  <logger name="org.apache.ratis.client.impl.OrderedAsync" level="OFF"/>
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="org.apache.kafka.coordinator.common.runtime" level="WARN"/>
  <logger name="org.apache.kafka.server.util.timer" level="WARN"/>
  <logger name="org.apache.kafka.common.metrics" level="WARN"/>
  <root level="${raftlog.log.level:-INFO}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
