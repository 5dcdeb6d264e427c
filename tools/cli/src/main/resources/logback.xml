<!-- Logging for commands, which is silent unless there is a problem. The option -v lowers the level. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%level %logger{0}: %msg%n%ex{short}</pattern>
    </encoder>
  </appender>
  <!-- Libraries log only errors, because commands report failures themselves. -->
  <logger name="io.raftlog" level="${raftlog.log.level:-WARN}"/>
  <root level="${raftlog.log.level:-ERROR}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
