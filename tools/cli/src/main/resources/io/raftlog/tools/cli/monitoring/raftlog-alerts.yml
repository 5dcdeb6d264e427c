# Alerts for raftlog. Prometheus must scrape the HTTP port (http.listen) of every node in a job named raftlog.
# The annotation "run" names the command that explains the alert.
groups:
- name: raftlog
  rules:
  - alert: RaftlogNodeDown
    expr: up{job="raftlog"} == 0
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $labels.instance }} is unreachable", run: "raftlog cluster health"}
  - alert: RaftlogMetadataWithoutLeader
    expr: sum by (cluster) (raftlog_metadata_leader) == 0
    for: 30s
    labels: {severity: critical}
    annotations: {summary: "the metadata group has no leader: no topic, node or group can be changed", run: "raftlog cluster health"}
  - alert: RaftlogPartitionsWithoutLeader
    expr: max by (cluster) (raftlog_partitions_without_leader) > 0
    for: 15s
    labels: {severity: critical}
    annotations: {summary: "{{ $value }} partitions have no leader", run: "raftlog partition list"}
  - alert: RaftlogReplicasMissing
    expr: sum by (cluster) (raftlog_partitions_replica_missing) > 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "{{ $value }} partitions are under-replicated", run: "raftlog cluster health"}
  - alert: RaftlogReplicaQuarantined
    expr: raftlog_replicas_quarantined > 0
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} has quarantined replicas that have not been rebuilt", run: "raftlog cluster health"}
  - alert: RaftlogNodeNeedsAttention
    expr: raftlog_node_notices > 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} reports {{ $labels.code }}", run: "raftlog cluster health; raftlog explain {{ $labels.code }}"}
  - alert: RaftlogDiskFull
    expr: raftlog_disk_free_bytes < raftlog_disk_free_min_bytes
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "node {{ $labels.node }} refuses new records: its disk is full", run: "raftlog explain RL-4010"}
  - alert: RaftlogDiskFullInADay
    expr: predict_linear(raftlog_disk_free_bytes[6h], 86400) < raftlog_disk_free_min_bytes
    for: 30m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} will run out of disk space within a day, at the rate of the last 6 hours", run: "raftlog topic list -o wide"}
  - alert: RaftlogBudgetScarce
    expr: raftlog_budget_pressure > 0.8
    for: 1m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} is running out of {{ $labels.budget }}{{ with $labels.holder }}; {{ . }} holds most{{ end }}", run: "raftlog cluster health"}
  # Any burst fills the memory for requests in flight, so only a lasting shortage is an alert.
  - alert: RaftlogHeapShareFull
    expr: raftlog_budget_used_bytes{budget=~"requests|responses|peer_frames|recompression|proposals"} / raftlog_budget_limit_bytes > 0.9
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "node {{ $labels.node }} has used over 90% of its heap for {{ $labels.budget }}", run: "raftlog cluster info -o wide"}
  # A group that has stopped counts if it was active for an hour of the last day. A one-time group was not.
  - alert: RaftlogGroupFallsBehind
    expr: raftlog_group_lag_seconds{group!="raftlog-mirror"} > 300 and delta(raftlog_group_lag_seconds[10m]) > 0 and on (cluster, group) (raftlog_group_active > 0 or sum_over_time(raftlog_group_active[1d:1m]) > 60)
    for: 10m
    labels: {severity: warning}
    annotations: {summary: "{{ $labels.group }} is {{ $value }} s behind on {{ $labels.topic }}, and the lag grows", run: "raftlog group describe {{ $labels.group }}"}
  - alert: RaftlogQueueHasDeadRecords
    expr: max by (cluster, group) (delta(raftlog_queue_records{state="dead"}[30m])) > 0
    labels: {severity: warning}
    annotations: {summary: "records of the queue {{ $labels.group }} have died", run: "raftlog group dead {{ $labels.group }}"}
  - alert: RaftlogQueueNearsRetention
    expr: max by (cluster, group, topic) (raftlog_queue_retention_ratio) >= 0.75
    labels: {severity: critical}
    annotations: {summary: "retention will delete records of {{ $labels.topic }} that are unfinished or dead in the queue {{ $labels.group }}", run: "raftlog group describe {{ $labels.group }}"}
  - alert: RaftlogQueueAtLimit
    expr: max by (cluster, group, topic) (raftlog_queue_limited) > 0
    for: 15m
    labels: {severity: warning}
    annotations: {summary: "a limit holds back records of {{ $labels.topic }} in the queue {{ $labels.group }}", run: "raftlog group describe {{ $labels.group }}"}
  - alert: RaftlogQueueLosesRecords
    expr: max by (cluster, group, topic) (delta(raftlog_queue_deleted_records[30m])) > 0
    labels: {severity: critical}
    annotations: {summary: "records of {{ $labels.topic }} were deleted before the queue {{ $labels.group }} had finished them", run: "raftlog group describe {{ $labels.group }}"}
  # The lag also grows while no mirror runs, and while the source is down.
  - alert: RaftlogMirrorFallsBehind
    expr: max by (cluster, topic) (raftlog_mirror_lag_seconds) > 60
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "the mirror of {{ $labels.topic }} is {{ $value }} s behind", run: "raftlog mirror status"}
  - alert: RaftlogMirrorStopped
    expr: max by (cluster, topic) (raftlog_mirror_stopped_partitions) > 0
    for: 1m
    labels: {severity: critical}
    annotations: {summary: "{{ $value }} partitions of {{ $labels.topic }} are no longer mirrored", run: "raftlog mirror status"}
  - alert: RaftlogWritesSlow
    expr: histogram_quantile(0.99, sum by (cluster, le) (rate(raftlog_produce_seconds_bucket[5m]))) > 1
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "p99 produce latency is {{ $value }} s", run: "raftlog cluster info -o wide"}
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
    expr: raftlog_certificates_expiring > 0
    for: 5m
    labels: {severity: warning}
    annotations: {summary: "a certificate of node {{ $labels.node }} expires soon", run: "raftlog cluster health"}
