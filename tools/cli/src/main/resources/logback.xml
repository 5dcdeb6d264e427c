<!-- Logging for commands, which is silent unless there is a problem. The option -v lowers the level. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <conversionRule conversionWord="escaped" class="io.raftlog.tools.cli.EscapedConverter"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%level %logger{0}: %escaped(%msg){}%n%escaped(%ex{short}){}%nopex</pattern>
    </encoder>
  </appender>
  <!-- Libraries log only errors, because commands report failures themselves. -->
  <logger name="io.raftlog" level="${raftlog.log.level:-WARN}"/>
  <!-- At DEBUG, gRPC logs the headers of each call, which have passwords and tokens. -->
  <logger name="io.grpc.netty.NettyClientHandler" level="ERROR"/>
  <logger name="io.grpc.netty.NettyServerHandler" level="ERROR"/>
  <!-- At DEBUG, these log the requests to a bucket, with records, session tokens and the password of a proxy. -->
  <logger name="org.apache.hc" level="ERROR"/>
  <logger name="software.amazon.awssdk.http.auth" level="ERROR"/>
  <!-- Ratis names a group's MBean by six bytes of its id, so the names of partitions collide. Nothing reads the MBeans. -->
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
  <root level="${raftlog.log.level:-ERROR}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
