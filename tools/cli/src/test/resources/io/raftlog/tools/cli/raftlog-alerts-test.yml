# Unit tests for the output of "raftlog generate alerts", to be run with "promtool test rules".
rule_files: [rules.yml]
evaluation_interval: 15s
tests:
- interval: 15s
  input_series:
  - {series: 'up{job="raftlog",instance="n1"}', values: '1x8 0x20'}
  - {series: 'raftlog_partitions_without_leader{cluster="prod",node="2"}', values: '0x8 3 0x20'}
  - {series: 'raftlog_partitions_replica_missing{cluster="prod",node="2"}', values: '0x8 3x60'}
  - {series: 'raftlog_group_lag_seconds{group="ledger",topic="payments",node="2"}', values: '0x8 0+15x200 0'}
  - {series: 'raftlog_group_active{group="ledger",node="2"}', values: '1x208'}
  - {series: 'raftlog_group_lag_seconds{group="once",topic="payments",node="2"}', values: '0+15x400'}
  - {series: 'raftlog_group_active{group="once",node="2"}', values: '1x24 0x376'}
  - {series: 'raftlog_group_lag_seconds{group="crashed",topic="payments",node="2"}', values: '0x299 0+15x100'}
  - {series: 'raftlog_group_active{group="crashed",node="2"}', values: '1x320 0x80'}
  - {series: 'raftlog_metadata_leader{cluster="prod",node="1"}', values: '1x8 0x20'}
  - {series: 'raftlog_metadata_leader{cluster="prod",node="2"}', values: '0x9 1x20'}
  - {series: 'raftlog_budget_limit_bytes{budget="requests",node="2"}', values: '100x80'}
  - {series: 'raftlog_budget_used_bytes{budget="requests",node="2"}', values: '0x8 95x72'}
  - {series: 'raftlog_budget_limit_bytes{budget="offsets",node="2"}', values: '100x80'}
  - {series: 'raftlog_budget_used_bytes{budget="offsets",node="2"}', values: '100x80'}
  - {series: 'raftlog_budget_pressure{budget="offsets",node="2"}', values: '0.5x80'}
  - {series: 'raftlog_budget_pressure{budget="groups",holder="User:ci",node="2"}', values: '0.85x80'}
  - {series: 'raftlog_logins_total{result="failed",node="2"}', values: '0+15x80'}
  - {series: 'raftlog_logins_total{result="failed",node="3"}', values: '0x8 3x72'}
  - {series: 'raftlog_denials_total{enforced="false",node="2"}', values: '0+15x80'}
  - {series: 'raftlog_mirror_lag_seconds{cluster="prod",topic="orders",node="2"}', values: '0x8 0+15x72'}
  - {series: 'raftlog_mirror_stopped_partitions{cluster="prod",topic="orders",node="2"}', values: '0x8 2x72'}
  - {series: 'raftlog_queue_records{cluster="prod",group="jobs",topic="uploads",state="dead",node="2"}', values: '3x20 4x60'}
  - {series: 'raftlog_queue_deleted_records{cluster="prod",group="jobs",topic="uploads",node="2"}', values: '0x20 9x60'}
  - {series: 'raftlog_queue_retention_ratio{cluster="prod",group="jobs",topic="uploads",node="2"}', values: '0.5x20 0.8x60'}
  - {series: 'raftlog_queue_limited{cluster="prod",group="jobs",topic="uploads",node="2"}', values: '0x8 1x72'}
  alert_rule_test:
  - {eval_time: 4m, alertname: RaftlogQueueHasDeadRecords}
  - {eval_time: 4m, alertname: RaftlogQueueNearsRetention}
  - eval_time: 10m
    alertname: RaftlogQueueNearsRetention
    exp_alerts: [{exp_labels: {severity: critical, cluster: prod, group: jobs, topic: uploads}, exp_annotations: {summary: "retention will delete records of uploads that are unfinished or dead in the queue jobs", run: "raftlog group describe jobs"}}]
  - {eval_time: 10m, alertname: RaftlogQueueAtLimit}
  - eval_time: 19m
    alertname: RaftlogQueueAtLimit
    exp_alerts: [{exp_labels: {severity: warning, cluster: prod, group: jobs, topic: uploads}, exp_annotations: {summary: "a limit holds back records of uploads in the queue jobs", run: "raftlog group describe jobs"}}]
  - eval_time: 10m
    alertname: RaftlogQueueHasDeadRecords
    exp_alerts: [{exp_labels: {severity: warning, cluster: prod, group: jobs}, exp_annotations: {summary: "records of the queue jobs have died", run: "raftlog group describe jobs"}}]
  - eval_time: 10m
    alertname: RaftlogQueueLosesRecords
    exp_alerts: [{exp_labels: {severity: critical, cluster: prod, group: jobs, topic: uploads}, exp_annotations: {summary: "records of uploads were deleted before the queue jobs had finished them", run: "raftlog group describe jobs"}}]
  - {eval_time: 5m, alertname: RaftlogMirrorFallsBehind}
  - eval_time: 10m
    alertname: RaftlogMirrorFallsBehind
    exp_alerts: [{exp_labels: {severity: warning, cluster: prod, topic: orders}, exp_annotations: {summary: "the mirror of orders is 465 s behind", run: "raftlog mirror status"}}]
  - eval_time: 4m
    alertname: RaftlogMirrorStopped
    exp_alerts: [{exp_labels: {severity: critical, cluster: prod, topic: orders}, exp_annotations: {summary: "2 partitions of orders are no longer mirrored", run: "raftlog mirror status"}}]
  - {eval_time: 3m, alertname: RaftlogNodeDown}
  - eval_time: 4m
    alertname: RaftlogNodeDown
    exp_alerts: [{exp_labels: {severity: critical, instance: n1, job: raftlog}, exp_annotations: {summary: "n1 is unreachable", run: "raftlog cluster health"}}]
  # A failover that is visible in only one scrape.
  - {eval_time: 2m30s, alertname: RaftlogPartitionsWithoutLeader}
  - {eval_time: 2m30s, alertname: RaftlogMetadataWithoutLeader}
  - eval_time: 8m
    alertname: RaftlogReplicasMissing
    exp_alerts: [{exp_labels: {severity: warning, cluster: prod}, exp_annotations: {summary: "3 partitions are under-replicated", run: "raftlog cluster health"}}]
  - {eval_time: 10m, alertname: RaftlogGroupFallsBehind}
  - eval_time: 20m
    alertname: RaftlogGroupFallsBehind
    exp_alerts: [{exp_labels: {severity: warning, group: ledger, topic: payments}, exp_annotations: {summary: "ledger is 1065 s behind on payments", run: "raftlog group describe ledger"}}]
  - eval_time: 95m
    alertname: RaftlogGroupFallsBehind
    exp_alerts: [{exp_labels: {severity: warning, group: crashed, topic: payments}, exp_annotations: {summary: "crashed is 1200 s behind on payments", run: "raftlog group describe crashed"}}]
  - {eval_time: 10m, alertname: RaftlogHeapShareFull}
  - eval_time: 15m
    alertname: RaftlogHeapShareFull
    exp_alerts: [{exp_labels: {severity: warning, budget: requests, node: "2"}, exp_annotations: {summary: "node 2 has used over 90% of its heap for requests", run: "raftlog cluster info -o wide"}}]
  - eval_time: 2m
    alertname: RaftlogBudgetScarce
    exp_alerts: [{exp_labels: {severity: warning, budget: groups, node: "2"}, exp_annotations: {summary: "node 2 is running out of groups; User:ci holds most", run: "raftlog cluster health"}}]
  # A mistyped password on node 3 is no alert, and neither is what the mode observe lets pass.
  - eval_time: 15m
    alertname: RaftlogLoginsFail
    exp_alerts: [{exp_labels: {severity: warning, result: failed, node: "2"}, exp_annotations: {summary: "logins keep failing on node 2", run: "grep login_failed audit.log, in the node's data directory"}}]
  - {eval_time: 15m, alertname: RaftlogRequestsDenied}
- interval: 15s
  input_series:
  - {series: 'raftlog_remote_unavailable{cluster="prod",node="2"}', values: '1x40'}
  - {series: 'raftlog_disk_free_bytes{cluster="prod",node="2"}', values: '7900-15x40'}
  - {series: 'raftlog_disk_free_min_bytes{cluster="prod",node="2"}', values: '100x40'}
  alert_rule_test:
  - eval_time: 10m
    alertname: RaftlogBucketUnavailable
    exp_alerts:
    - exp_labels: {cluster: prod, node: "2", severity: critical}
      exp_annotations: {summary: "node 2 cannot use the bucket, or objects in it; its disk is full in 2h 0m 0s", run: "raftlog cluster health"}
