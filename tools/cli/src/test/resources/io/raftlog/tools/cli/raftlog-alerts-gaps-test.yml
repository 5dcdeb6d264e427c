# Like raftlog-alerts-test.yml, for quiet topics and broken series. The cases are long, so rules run only once a minute.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
# A burst that a stuck member never reads, also if its oldest record is unreadable; and one stuck partition among busy ones.
- interval: 1m
  input_series:
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x60'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n1",node="1",group="stuck"}', values: '1x60'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n1",node="1",group="stuck",topic="t"}', values: '0 500000 1000000x58'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n1",node="1",group="stuck",topic="t"}', values: '0 60 120x58'}
  - {series: 'raftlog_group_oldest_offset{cluster="c",job="raftlog",instance="n1",node="1",group="stuck",topic="t"}', values: '_ 0x59'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n1",node="1",group="unreadable"}', values: '1x60'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n1",node="1",group="unreadable",topic="t"}', values: '0 500000 1000000x58'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n1",node="1",group="partly"}', values: '1x60'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n1",node="1",group="partly",topic="t"}', values: '900-1x30 0x30'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n1",node="1",group="partly",topic="t"}', values: '10x30 0x30'}
  - {series: 'raftlog_group_oldest_offset{cluster="c",job="raftlog",instance="n1",node="1",group="partly",topic="t"}', values: '7x30 stale'}
  promql_expr_test:
  - {eval_time: 10m, expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}
  - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogGroupStalled"}', value: 3}]}
  - {eval_time: 35m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogGroupStalled"}', value: 2}]}
# Records are deleted while the metadata leader changes, and a new queue has dead records at its first scrape.
- interval: 1m
  input_series:
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x9 0x50'}
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n2",node="2"}', values: '0x9 1x50'}
  - {series: 'raftlog_queue_deleted_records{cluster="c",job="raftlog",instance="n1",node="1",group="jobs",topic="t"}', values: '0x9 stale'}
  - {series: 'raftlog_queue_deleted_records{cluster="c",job="raftlog",instance="n2",node="2",group="jobs",topic="t"}', values: '_x11 5000x49'}
  - {series: 'raftlog_queue_records{cluster="c",job="raftlog",instance="n2",node="2",group="new",topic="t",state="dead"}', values: '_x15 2x39 0x5'}
  promql_expr_test:
  - {eval_time: 9m, expr: *firing, exp_samples: []}
  - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogQueueLosesRecords"}', value: 1}]}
  - {eval_time: 16m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogQueueLosesRecords"}', value: 1}, {labels: '{alertname="RaftlogQueueHasDeadRecords"}', value: 1}]}
  - {eval_time: 50m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogQueueHasDeadRecords"}', value: 1}]}
  - {eval_time: 57m, expr: *firing, exp_samples: []}
# The metadata leader dies at 21m, and the last node at 36m. Both are back at 51m, with every cause gone.
- interval: 1m
  input_series:
  - {series: 'up{job="raftlog",instance="n1"}', values: '1x20 0x29 1x15'}
  - {series: 'up{job="raftlog",instance="n2"}', values: '1x35 0x14 1x15'}
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x20 stale _x29 1x15'}
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n2",node="2"}', values: '0x35 stale _x14 0x15'}
  - {series: 'raftlog_mirror_stopped_partitions{cluster="c",job="raftlog",instance="n1",node="1",topic="t"}', values: '1x20 stale'}
  - {series: 'raftlog_mirror_lag_seconds{cluster="c",job="raftlog",instance="n1",node="1",topic="t"}', values: '900x20 stale'}
  - {series: 'raftlog_queue_retention_ratio{cluster="c",job="raftlog",instance="n1",node="1",group="jobs",topic="t"}', values: '0.9x20 stale'}
  - {series: 'raftlog_queue_limited{cluster="c",job="raftlog",instance="n1",node="1",group="jobs",topic="t"}', values: '1x20 stale'}
  - {series: 'raftlog_partitions_without_leader{cluster="c",job="raftlog",instance="n1",node="1"}', values: '2x20 stale'}
  - {series: 'raftlog_partitions_replica_missing{cluster="c",job="raftlog",instance="n1",node="1"}', values: '4x20 stale'}
  - {series: 'raftlog_replicas_quarantined{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x20 stale'}
  - {series: 'raftlog_node_notices{cluster="c",job="raftlog",instance="n1",node="1",code="RL-4010"}', values: '1x20 stale'}
  - {series: 'raftlog_disk_free_bytes{cluster="c",job="raftlog",instance="n1",node="1"}', values: '5x20 stale'}
  - {series: 'raftlog_disk_free_min_bytes{cluster="c",job="raftlog",instance="n1",node="1"}', values: '9x20 stale'}
  - {series: 'raftlog_certificates_expiring{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x20 stale'}
  - {series: 'raftlog_budget_pressure{cluster="c",job="raftlog",instance="n1",node="1",budget="groups",holder="User:ci"}', values: '0.9x20 stale'}
  - {series: 'raftlog_series_hidden{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x20 stale'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n1",node="1",group="g"}', values: '1x20 stale'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n1",node="1",group="g",topic="t"}', values: '9x20 stale'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n1",node="1",group="g",topic="t"}', values: '900x20 stale'}
  - {series: 'raftlog_group_oldest_offset{cluster="c",job="raftlog",instance="n1",node="1",group="g",topic="t"}', values: '3x20 stale'}
  - {series: 'raftlog_produce_seconds_bucket{cluster="c",job="raftlog",instance="n1",node="1",le="1"}', values: '0x20 stale _x29 0+99x15'}
  - {series: 'raftlog_produce_seconds_bucket{cluster="c",job="raftlog",instance="n1",node="1",le="5"}', values: '0+9x20 stale _x29 0+99x15'}
  - {series: 'raftlog_produce_seconds_bucket{cluster="c",job="raftlog",instance="n1",node="1",le="+Inf"}', values: '0+9x20 stale _x29 0+99x15'}
  promql_expr_test:
  - {eval_time: 20m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogMirrorStopped"}', value: 1}, {labels: '{alertname="RaftlogMirrorFallsBehind"}', value: 1}, {labels: '{alertname="RaftlogQueueNearsRetention"}', value: 1}, {labels: '{alertname="RaftlogQueueAtLimit"}', value: 1}, {labels: '{alertname="RaftlogPartitionsWithoutLeader"}', value: 1}, {labels: '{alertname="RaftlogReplicasMissing"}', value: 1}, {labels: '{alertname="RaftlogReplicaQuarantined"}', value: 1}, {labels: '{alertname="RaftlogNodeNeedsAttention"}', value: 1}, {labels: '{alertname="RaftlogDiskFull"}', value: 1}, {labels: '{alertname="RaftlogCertificateExpires"}', value: 1}, {labels: '{alertname="RaftlogBudgetScarce"}', value: 1}, {labels: '{alertname="RaftlogMetricsHidden"}', value: 1}, {labels: '{alertname="RaftlogGroupStalled"}', value: 1}, {labels: '{alertname="RaftlogGroupFallsBehind"}', value: 1}, {labels: '{alertname="RaftlogWritesSlow"}', value: 1}]}
  - {eval_time: 34m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogMirrorStopped"}', value: 1}, {labels: '{alertname="RaftlogMirrorFallsBehind"}', value: 1}, {labels: '{alertname="RaftlogQueueNearsRetention"}', value: 1}, {labels: '{alertname="RaftlogQueueAtLimit"}', value: 1}, {labels: '{alertname="RaftlogPartitionsWithoutLeader"}', value: 1}, {labels: '{alertname="RaftlogReplicasMissing"}', value: 1}, {labels: '{alertname="RaftlogReplicaQuarantined"}', value: 1}, {labels: '{alertname="RaftlogNodeNeedsAttention"}', value: 1}, {labels: '{alertname="RaftlogDiskFull"}', value: 1}, {labels: '{alertname="RaftlogCertificateExpires"}', value: 1}, {labels: '{alertname="RaftlogBudgetScarce"}', value: 1}, {labels: '{alertname="RaftlogMetricsHidden"}', value: 1}, {labels: '{alertname="RaftlogGroupStalled"}', value: 1}, {labels: '{alertname="RaftlogGroupFallsBehind"}', value: 1}, {labels: '{alertname="RaftlogWritesSlow"}', value: 1}, {labels: '{alertname="RaftlogDiskFullInADay"}', value: 1}, {labels: '{alertname="RaftlogNodeDown"}', value: 1}, {labels: '{alertname="RaftlogMetadataWithoutLeader"}', value: 1}]}
  - {eval_time: 50m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogMirrorStopped"}', value: 1}, {labels: '{alertname="RaftlogMirrorFallsBehind"}', value: 1}, {labels: '{alertname="RaftlogQueueNearsRetention"}', value: 1}, {labels: '{alertname="RaftlogQueueAtLimit"}', value: 1}, {labels: '{alertname="RaftlogPartitionsWithoutLeader"}', value: 1}, {labels: '{alertname="RaftlogReplicasMissing"}', value: 1}, {labels: '{alertname="RaftlogReplicaQuarantined"}', value: 1}, {labels: '{alertname="RaftlogNodeNeedsAttention"}', value: 1}, {labels: '{alertname="RaftlogDiskFull"}', value: 1}, {labels: '{alertname="RaftlogCertificateExpires"}', value: 1}, {labels: '{alertname="RaftlogBudgetScarce"}', value: 1}, {labels: '{alertname="RaftlogMetricsHidden"}', value: 1}, {labels: '{alertname="RaftlogGroupStalled"}', value: 1}, {labels: '{alertname="RaftlogGroupFallsBehind"}', value: 1}, {labels: '{alertname="RaftlogWritesSlow"}', value: 1}, {labels: '{alertname="RaftlogDiskFullInADay"}', value: 1}, {labels: '{alertname="RaftlogNodeDown"}', value: 2}, {labels: '{alertname="RaftlogMetadataWithoutLeader"}', value: 1}]}
  - {eval_time: 60m, expr: *firing, exp_samples: []}
# An alert outlasts a new metadata leader's first scrapes, and ends when its topic is promoted. A pod's target disappears.
- interval: 1m
  input_series:
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x9 0x20'}
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n2",node="2"}', values: '0x9 1x20'}
  - {series: 'raftlog_mirror_lag_seconds{cluster="c",job="raftlog",instance="n1",node="1",topic="t"}', values: '900x9 stale'}
  - {series: 'raftlog_mirror_lag_seconds{cluster="c",job="raftlog",instance="n2",node="2",topic="t"}', values: '_x12 900x8 stale'}
  - {series: 'raftlog_peer_silence_seconds{cluster="c",job="raftlog",instance="n1",node="1",peer="3"}', values: '0x20 60+60x9'}
  promql_expr_test:
  - {eval_time: 11m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogMirrorFallsBehind"}', value: 1}]}
  - {eval_time: 13m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogMirrorFallsBehind"}', value: 1}]}
  - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{alertname="RaftlogNodeDown"}', value: 1}]}
# A healthy cluster whose metadata leader changes: a busy group with a constant lag, a replay, an idle and a one-time group, and
# a queue whose records wait for their delay.
- interval: 1m
  input_series:
  - {series: 'up{job="raftlog",instance="n1"}', values: '1x40'}
  - {series: 'up{job="raftlog",instance="n2"}', values: '1x40'}
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n1",node="1"}', values: '1x4 0x35'}
  - {series: 'raftlog_metadata_leader{cluster="c",job="raftlog",instance="n2",node="2"}', values: '0x4 1x35'}
  - {series: 'raftlog_peer_silence_seconds{cluster="c",job="raftlog",instance="n1",node="1",peer="2"}', values: '0x40'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n2",node="2",group="busy"}', values: '_x5 1x35'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n2",node="2",group="busy",topic="t"}', values: '_x5 50x35'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n2",node="2",group="busy",topic="t"}', values: '_x5 1x35'}
  - {series: 'raftlog_group_oldest_offset{cluster="c",job="raftlog",instance="n2",node="2",group="busy",topic="t"}', values: '_x5 0+999x35'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n2",node="2",group="replay"}', values: '_x5 1x35'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n2",node="2",group="replay",topic="t"}', values: '_x5 9000-99x35'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n2",node="2",group="replay",topic="t"}', values: '_x5 9000-99x35'}
  - {series: 'raftlog_group_oldest_offset{cluster="c",job="raftlog",instance="n2",node="2",group="replay",topic="t"}', values: '_x5 0+99x35'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n2",node="2",group="idle"}', values: '_x5 1x35'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n2",node="2",group="idle",topic="t"}', values: '_x5 0x35'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n2",node="2",group="idle",topic="t"}', values: '_x5 0x35'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n2",node="2",group="once"}', values: '_x5 1x4 0x30'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n2",node="2",group="once",topic="t"}', values: '_x5 7x35'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n2",node="2",group="once",topic="t"}', values: '_x5 900x35'}
  - {series: 'raftlog_group_oldest_offset{cluster="c",job="raftlog",instance="n2",node="2",group="once",topic="t"}', values: '_x5 3x35'}
  - {series: 'raftlog_group_active{cluster="c",job="raftlog",instance="n2",node="2",group="later"}', values: '_x5 1x35'}
  - {series: 'raftlog_group_lag_records{cluster="c",job="raftlog",instance="n2",node="2",group="later",topic="t"}', values: '_x5 5x35'}
  - {series: 'raftlog_group_lag_seconds{cluster="c",job="raftlog",instance="n2",node="2",group="later",topic="t"}', values: '_x5 0+60x35'}
  - {series: 'raftlog_queue_records{cluster="c",job="raftlog",instance="n2",node="2",group="later",topic="t",state="waiting"}', values: '_x5 0x35'}
  - {series: 'raftlog_queue_records{cluster="c",job="raftlog",instance="n2",node="2",group="later",topic="t",state="delayed"}', values: '_x5 5x35'}
  - {series: 'raftlog_queue_records{cluster="c",job="raftlog",instance="n2",node="2",group="later",topic="t",state="dead"}', values: '_x5 0x35'}
  promql_expr_test:
  - {eval_time: 40m, expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])'}
