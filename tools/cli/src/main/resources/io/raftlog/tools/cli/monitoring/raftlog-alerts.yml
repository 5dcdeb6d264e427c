# Alerts for raftlog. Prometheus must scrape the HTTP port (http.listen) of every node in a job named raftlog.
# The annotation "run" names the command that explains the alert. The rules depend on their order.
# Clients choose group ids and holders, so a summary replaces their control characters, and a command quotes them.
groups:
- name: raftlog
  rules:
  # An alert must not resolve because the node that reported its cause is gone. So alerts read the two records raftlog:node and
  # raftlog:cluster, which keep a gauge's last value until it is known again. The label "metric" has the gauge's name.
  #
  # A node's own gauges are kept while its target is down.
  - record: raftlog:node
    expr: >-
      max without (holder) (label_replace(
      {__name__=~"raftlog_(metadata_leader|replicas_quarantined|node_notices|disk_free_bytes|disk_free_min_bytes|budget_pressure|certificates_expiring|series_hidden|remote_unavailable)"},
      "metric", "$1", "__name__", "raftlog_(.*)"))
      or (raftlog:node and on (job, instance) up == 0)
  # A cluster is forgotten a day after its last target was removed.
  - record: raftlog:known
    expr: group by (cluster) (last_over_time(raftlog:node{metric="metadata_leader"}[1d]))
  # What a cluster does not report is gone only if it has had one metadata leader for a while, and a leader for each partition.
  - record: raftlog:settled
    expr: >-
      group by (cluster) (min_over_time(raftlog_metadata_leader[3m]) == 1 and raftlog_metadata_leader and raftlog_metadata_leader offset 3m)
      unless on (cluster) max_over_time(raftlog_partitions_without_leader[3m]) > 0
      or (raftlog:known offset 5m unless raftlog:known)
  # The gauges that only the metadata leader reports, as one series whichever node that is.
  - record: raftlog:cluster
    expr: >-
      max by (cluster, metric, group, topic, state) (label_replace(
      {__name__=~"raftlog_(partitions_without_leader|group_(active|lag_records|lag_seconds|oldest_offset)|queue_.+|mirror_.+)"},
      "metric", "$1", "__name__", "raftlog_(.*)"))
      or (raftlog:cluster unless on (cluster) raftlog:settled)
      or (raftlog:cluster and on (cluster, metric, group, topic, state) label_replace(
      last_over_time({__name__=~"raftlog_(group_(active|lag_records|lag_seconds|oldest_offset)|queue_.+|mirror_.+)"}[2m]),
      "metric", "$1", "__name__", "raftlog_(.*)"))
  # A group that has stopped is in use if it was active for an hour of the last day. A one-time group was not.
  - record: raftlog:group_in_use
    expr: >-
      group by (cluster, group) (raftlog:cluster{metric="group_active", group!="raftlog-mirror"} > 0
      or sum_over_time(raftlog:cluster{metric="group_active", group!="raftlog-mirror"}[1d:5m]) > 12)
  # The growth of a queue's dead and deleted records since they were last seen. A new queue of a known cluster begins at 0.
  - record: raftlog:queue_growth
    expr: >-
      raftlog:cluster{metric=~"queue_(deleted_)?records", state=~"dead|"}
      - last_over_time(raftlog:cluster{metric=~"queue_(deleted_)?records", state=~"dead|"}[1d] offset 1ms)
      or (raftlog:cluster{metric=~"queue_(deleted_)?records", state=~"dead|"} and on (cluster) raftlog:known offset 5m)

  # Service discovery drops the target of a pod that is gone. Then only the other nodes miss it.
  - alert: RaftlogNodeDown
    expr: >-
      up{job="raftlog"} == 0
      or (max by (cluster, node) (label_replace(raftlog_peer_silence_seconds, "node", "$1", "peer", "(.*)")) > 60 unless on (cluster, node) raftlog:node)
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ with $labels.instance }}{{ . }}{{ else }}node {{ $labels.node }}{{ end }} is unreachable", run: "raftlog cluster health"}
  - alert: RaftlogMetricsHidden
    expr: max by (cluster) (raftlog:node{metric="series_hidden"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "no alert watches some topics or groups, because the user of Prometheus may not describe them", run: "raftlog acl list"}
  - alert: RaftlogMetadataWithoutLeader
    expr: (sum by (cluster) (raftlog_metadata_leader) or 0 * raftlog:known) == 0
    for: 30s
    labels: {severity: critical}
    annotations: {summary: "the metadata group has no leader: no topic, node or group can be changed", run: "raftlog cluster health"}
  - alert: RaftlogPartitionsWithoutLeader
    expr: max by (cluster) (raftlog:cluster{metric="partitions_without_leader"}) > 0
    for: 15s
    labels: {severity: critical}
    annotations: {summary: "{{ $value }} partitions have no leader", run: "raftlog partition list"}
  # A partition without a leader is counted by no node.
  - alert: RaftlogReplicasMissing
    expr: >-
      sum by (cluster) (raftlog_partitions_replica_missing) > 0
      or (0 * group by (cluster) (ALERTS{alertname="RaftlogReplicasMissing", alertstate="firing"}) unless raftlog:settled)
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ if $value }}{{ $value }} {{ end }}partitions are under-replicated", run: "raftlog cluster health"}
  - alert: RaftlogReplicaQuarantined
    expr: max without (metric) (raftlog:node{metric="replicas_quarantined"}) > 0
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} has quarantined replicas that have not been rebuilt", run: "raftlog cluster health"}
  - alert: RaftlogNodeNeedsAttention
    expr: max without (metric) (raftlog:node{metric="node_notices"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} reports {{ $labels.code }}", run: "raftlog cluster health; raftlog explain {{ $labels.code }}"}
  - alert: RaftlogDiskFull
    expr: raftlog:node{metric="disk_free_bytes"} < ignoring (metric) raftlog:node{metric="disk_free_min_bytes"}
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "node {{ $labels.node }} refuses new records: its disk is full", run: "raftlog explain RL-4010"}
  - alert: RaftlogDiskFullInADay
    expr: predict_linear(raftlog:node{metric="disk_free_bytes"}[6h], 86400) < ignoring (metric) raftlog:node{metric="disk_free_min_bytes"}
    for: 30m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} will run out of disk space within a day, at the rate of the last 6 hours", run: "raftlog topic list -o wide"}
  # Tiered topics keep their records on the disk meanwhile.
  - alert: RaftlogBucketUnavailable
    expr: max without (metric) (raftlog:node{metric="remote_unavailable"}) > 0
    for: 5m
    labels: {severity: critical}
    annotations: {summary: "node {{ $labels.node }} cannot use the bucket, or objects in it{{ range printf `(raftlog_disk_free_bytes{cluster=%q, node=%q} - raftlog_disk_free_min_bytes) / (-deriv(raftlog_disk_free_bytes[5m]) > 0)` $labels.cluster $labels.node | query }}; its disk is full in {{ .Value | humanizeDuration }}{{ end }}", run: "raftlog cluster health"}
  # The holder is no label of the alert, which would otherwise resolve when another takes the lead.
  - alert: RaftlogBudgetScarce
    expr: max without (metric) (raftlog:node{metric="budget_pressure"}) > 0.8
    for: 1m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} is running out of {{ $labels.budget }}{{ range printf `raftlog_budget_pressure{cluster=%q, node=%q, budget=%q, holder=~'.+'}` $labels.cluster $labels.node $labels.budget | query }}; {{ .Labels.holder | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }} holds most{{ end }}", run: "raftlog cluster health"}
  # Any burst fills the memory for requests in flight, so only a lasting shortage is an alert.
  - alert: RaftlogHeapShareFull
    expr: raftlog_budget_used_bytes{budget=~"requests|responses|peer_frames|recompression|proposals"} / raftlog_budget_limit_bytes > 0.9
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} has used over 90% of its heap for {{ $labels.budget }}", run: "raftlog cluster info -o wide"}
  # It begins while the lag does not shrink, and lasts until the group has caught up. A queue with only delayed records is not behind.
  - alert: RaftlogGroupFallsBehind
    expr: >-
      max by (cluster, group, topic) (raftlog:cluster{metric="group_lag_seconds"}) > 300
      and on (cluster, group, topic) (delta(raftlog:cluster{metric="group_lag_seconds"}[10m]) >= 0 and on (cluster, group) raftlog:group_in_use
      or ALERTS{alertname="RaftlogGroupFallsBehind", alertstate="firing"})
      unless on (cluster, group, topic) sum by (cluster, group, topic) (raftlog:cluster{metric="queue_records", state=~"waiting|in_flight"}) == 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.group | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }} is {{ $value }} s behind on {{ $labels.topic }}"
      # The id is one word of the shell, and no option. The label of a very long id ends in a hash, and names no group.
      run: &describe |-
        {{ $id := $labels.group -}}
        {{ if match `(?s)^.{200}\.{3}[0-9a-f-]{36}$` $id }}raftlog group lag
        {{- else }}raftlog group describe {{ if match `^-` $id }}-- {{ end }}
          {{- if match `^[\w.:/@%+,-]+$` $id }}{{ $id }}
          {{- else if match `[\pC\p{Zl}\p{Zp}]` $id }}$'{{ $id | reReplaceAll `\x00` "\ufffd" | printf `%x` | reReplaceAll `..` `\x$0` }}'
          {{- else }}'{{ $id | reReplaceAll `['\\]` `'\$0'` }}'
          {{- end }}
        {{- end }}
  # The time lag ends at the newest record, so it does not grow in a quiet topic. That of a queue does. If the oldest record
  # cannot be read, its offset is not reported, and a constant lag stands for it.
  - alert: RaftlogGroupStalled
    expr: >-
      max by (cluster, group, topic) (raftlog:cluster{metric="group_lag_records"}) > 0
      and on (cluster, group, topic) (changes(raftlog:cluster{metric="group_oldest_offset"}[2m])
      or on (cluster, group, topic) changes(raftlog:cluster{metric="group_lag_records"}[2m])) == 0
      and on (cluster, group, topic) (last_over_time(raftlog_group_lag_records[3m]) and on (cluster, group) raftlog:group_in_use
      or ALERTS{alertname="RaftlogGroupStalled", alertstate="firing"})
      unless on (cluster, group, topic) raftlog:cluster{metric=~"queue_.+"}
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.group | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }} makes no progress in {{ $labels.topic }}, where {{ printf `%.0f` $value }} records wait", run: *describe}
  # It begins when a record dies, and lasts until none is dead.
  - alert: RaftlogQueueHasDeadRecords
    expr: >-
      sum by (cluster, group) (raftlog:cluster{metric="queue_records", state="dead"}) > 0
      and on (cluster, group) (max_over_time(raftlog:queue_growth{state="dead"}[30m]) > 0 or ALERTS{alertname="RaftlogQueueHasDeadRecords", alertstate="firing"})
    labels: {severity: warning}
    annotations: {summary: "records of the queue {{ $labels.group | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }} have died", run: *describe}
  - alert: RaftlogQueueNearsRetention
    expr: max by (cluster, group, topic) (raftlog:cluster{metric="queue_retention_ratio"}) >= 0.75
    labels: {severity: critical}
    annotations: {summary: "retention will delete records of {{ $labels.topic }} that are unfinished or dead in the queue {{ $labels.group | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }}", run: *describe}
  - alert: RaftlogQueueAtLimit
    expr: max by (cluster, group, topic) (raftlog:cluster{metric="queue_limited"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "a limit holds back records of {{ $labels.topic }} in the queue {{ $labels.group | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }}", run: *describe}
  - alert: RaftlogQueueLosesRecords
    expr: max by (cluster, group, topic) (max_over_time(raftlog:queue_growth{metric="queue_deleted_records"}[30m])) > 0
    labels: {severity: critical}
    annotations: {summary: "records of {{ $labels.topic }} were deleted before the queue {{ $labels.group | reReplaceAll `[\\pC\\p{Zl}\\p{Zp}]` `?` }} had finished them", run: *describe}
  # The lag also grows while no mirror runs, and while the source is down.
  - alert: RaftlogMirrorFallsBehind
    expr: max by (cluster, topic) (raftlog:cluster{metric="mirror_lag_seconds"}) > 60
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "the mirror of {{ $labels.topic }} is {{ $value }} s behind", run: "raftlog mirror status"}
  - alert: RaftlogMirrorStopped
    expr: max by (cluster, topic) (raftlog:cluster{metric="mirror_stopped_partitions"}) > 0
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $value }} partitions of {{ $labels.topic }} are no longer mirrored", run: "raftlog mirror status"}
  # Only faster writes end it, and not the lack of any.
  - alert: RaftlogWritesSlow
    expr: >-
      histogram_quantile(0.99, sum by (cluster, le) (rate(raftlog_produce_seconds_bucket[5m]))) > 1
      or (0 * group by (cluster) (ALERTS{alertname="RaftlogWritesSlow", alertstate="firing"}) and raftlog:known
      unless histogram_quantile(0.99, sum by (cluster, le) (rate(raftlog_produce_seconds_bucket[5m]))) >= 0)
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ if $value }}p99 produce latency is {{ $value }} s{{ else }}writes were slow, and have stopped{{ end }}", run: "raftlog cluster info -o wide"}
  - alert: RaftlogLoginsFail
    expr: rate(raftlog_logins_total{result="failed"}[5m]) > 0.1
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "logins keep failing on node {{ $labels.node }}", run: "grep login_failed audit.log, in the node's data directory"}
  - alert: RaftlogRequestsDenied
    expr: rate(raftlog_denials_total{enforced="true"}[5m]) > 0.1
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} keeps denying requests", run: "grep denied audit.log, in the node's data directory"}
  - alert: RaftlogAuditEventsLost
    expr: increase(raftlog_audit_lost_total[15m]) > 0
    labels: {severity: warning}
    annotations: {summary: "the audit log of node {{ $labels.node }} lacks events", run: "raftlog cluster health"}
  - alert: RaftlogCertificateExpires
    expr: max without (metric) (raftlog:node{metric="certificates_expiring"}) > 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "a certificate of node {{ $labels.node }} expires soon", run: "raftlog cluster health"}
