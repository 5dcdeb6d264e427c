<!-- Logging for a node that cannot write log files. Everything goes to standard error. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="io.raftlog.broker.runtime.NodeLogEncoder">
      <format>${raftlog.log.format:-text}</format>
      <configuredLevel>${raftlog.log.level:-INFO}</configuredLevel>
    </encoder>
  </appender>
  <logger name="io.raftlog.broker.NoticeLog" level="INFO"/>
  <logger name="org.apache.ratis" level="WARN"/>
  <logger name="org.apache.ratis.client.impl.OrderedAsync" level="OFF"/>
  <!-- Ratis names a group's MBean by six bytes of its id, so the names of partitions collide. Nothing reads the MBeans. -->
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="org.apache.kafka.coordinator.common.runtime" level="WARN"/>
  <logger name="org.apache.kafka.server.util.timer" level="WARN"/>
  <logger name="org.apache.kafka.common.metrics" level="WARN"/>
  <!-- At DEBUG, gRPC logs the headers of each call, which have passwords and tokens. -->
  <logger name="io.grpc.netty.NettyClientHandler" level="ERROR"/>
  <logger name="io.grpc.netty.NettyServerHandler" level="ERROR"/>
  <!-- At DEBUG, these log the requests to a bucket, with records, session tokens and the password of a proxy. -->
  <logger name="org.apache.hc" level="ERROR"/>
  <logger name="software.amazon.awssdk.http.auth" level="ERROR"/>
  <appender name="off-loop" class="io.raftlog.broker.runtime.OffLoopAppender">
    <appender-ref ref="stderr"/>
  </appender>
  <root level="${raftlog.log.level:-INFO}">
    <appender-ref ref="off-loop"/>
  </root>
</configuration>
