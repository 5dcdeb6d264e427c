<!-- Hostile input causes many warnings, so there is no appender here. Laws adds one that looks for defects. -->
<configuration>
  <root level="WARN"/>
</configuration>
