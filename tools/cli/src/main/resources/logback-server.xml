<!-- Logging of a node: everything goes to files that roll by size, 100 MB in total at most. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="file" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${raftlog.log.dir:-logs}/node.log</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.FixedWindowRollingPolicy">
      <fileNamePattern>${raftlog.log.dir:-logs}/node.%i.log.gz</fileNamePattern>
      <minIndex>1</minIndex>
      <maxIndex>9</maxIndex>
    </rollingPolicy>
    <triggeringPolicy class="ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy">
      <maxFileSize>10MB</maxFileSize>
    </triggeringPolicy>
    <filter class="io.raftlog.broker.runtime.ElectionLogFilter"/>
    <encoder class="io.raftlog.broker.runtime.NodeLogEncoder">
      <format>${raftlog.log.format:-text}</format>
      <configuredLevel>${raftlog.log.level:-INFO}</configuredLevel>
    </encoder>
  </appender>
  <!-- Notices for operators also go to standard error, whatever the root level is. -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="io.raftlog.broker.runtime.NodeLogEncoder">
      <prefix>%d{"yyyy-MM-dd'T'HH:mm:ss'Z'",UTC}</prefix>
    </encoder>
  </appender>
  <logger name="io.raftlog.broker.NoticeLog" level="INFO">
    <appender-ref ref="stderr"/>
  </logger>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- Logs every retry of a proposal, 20 per second while a group has no leader. The proposer logs the outcome. -->
  <logger name="org.apache.ratis.client.impl.OrderedAsync" level="OFF"/>
  <!-- Warns with a stack trace if the successor does not respond, as when its topic is being deleted. The caller gets the outcome, and tries again. -->
  <logger name="org.apache.ratis.server.impl.TransferLeadership" level="ERROR"/>
  <!-- Ratis names a group's MBean by six bytes of its id, so the names of partitions collide. Nothing reads the MBeans. -->
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
  <!-- Warns if there is only a loopback interface. Netty then uses random bytes for channel ids, which is harmless. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <!-- Kafka's library logs a dozen lines whenever the group coordinator starts or stops. The node logs one. -->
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
    <appender-ref ref="file"/>
  </appender>
  <root level="${raftlog.log.level:-INFO}">
    <appender-ref ref="off-loop"/>
  </root>
</configuration>
