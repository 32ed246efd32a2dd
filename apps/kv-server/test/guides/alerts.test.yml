# Input for `promtool test rules`: 30 healthy minutes, followed by every failure condition.
rule_files: [../../deploy/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: up{job="coracle"}
        values: 1x30 0x30
      - series: etcd_server_is_leader{job="coracle"}
        values: 1x30 0x30
      - series: etcd_server_has_leader{job="coracle"}
        values: 1x30 0x30
      - series: coracle_raft_commit_index{job="coracle"}
        values: 0+9000x61
      - series: coracle_raft_applied_index{job="coracle"}
        values: 0+9000x30 270000x30
      - series: etcd_server_leader_changes_seen_total{job="coracle"}
        values: 1x30 1+1x30
      - series: etcd_debugging_server_alarms{job="coracle"}
        values: _x31 1x30
      - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="coracle"}
        values: 70x30 90x30
      - series: etcd_server_quota_backend_bytes{job="coracle"}
        values: 100x61
      - series: coracle_disk_full{job="coracle"}
        values: 0x30 1x30
      - series: coracle_disk_faults_total{job="coracle"}
        values: 0x55 1x5
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="coracle",le="0.128"}
        values: 0+9x30 270x30
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="coracle",le="0.256"}
        values: 0+9x61
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="coracle",le="+Inf"}
        values: 0+9x61
      - series: os_fd_used{job="coracle"}
        values: 70x30 90x30
      - series: os_fd_limit{job="coracle"}
        values: 100x61
      - series: coracle_certificate_expiry_seconds{job="coracle",side="members"}
        values: 9000000x30 86400x30
      - series: coracle_backup_age_seconds{job="coracle"}
        values: 4x30 60+60x30
      - series: coracle_backup_gap_timestamp_seconds{job="coracle"}
        values: 0x30 1860x30
      - series: coracle_backup_problems{job="coracle"}
        values: 0x30 1x30
      - series: coracle_audit_pending_bytes{job="coracle"}
        values: 900-9x30 900+900x30
      - series: coracle_audit_records_lost_total{job="coracle"}
        values: 0x55 1x5
    promql_expr_test:
      - expr: ALERTS
        eval_time: 30m
        exp_samples: []
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: [{ labels: '{}', value: 17 }]
