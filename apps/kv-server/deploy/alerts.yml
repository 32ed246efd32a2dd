# Alert rules for Prometheus. Each cluster is one job, whose name begins with "coracle".
groups:
  - name: coracle
    rules:
      - alert: CoracleNoQuorum
        expr: count by (job) (up{job=~"coracle.*"}) unless on (job) etcd_server_is_leader == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has no leader, and accepts no writes.'

      - alert: CoracleMemberDown
        expr: up{job=~"coracle.*"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer.'

      - alert: CoracleMemberCutOff
        expr: etcd_server_has_leader{job=~"coracle.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} knows no leader.'

      - alert: CoracleMemberLags
        # Members are scraped at different times, so compare with earlier samples from the other members.
        expr: max by (job) (coracle_raft_commit_index{job=~"coracle.*"} offset 1m) - on (job) group_right coracle_raft_applied_index > 5000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is at least {{ $value }} entries behind.'

      - alert: CoracleFrequentElections
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~"coracle.*"}[15m])) >= 5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} keeps changing its leader.'

      - alert: CoracleAlarm
        expr: max by (job, alarm_type) (etcd_debugging_server_alarms{job=~"coracle.*"}) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} refuses writes: {{ $labels.alarm_type }}.'

      - alert: CoracleNearlyFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~"coracle.*"} / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota.'

      - alert: CoracleDiskFull
        expr: coracle_disk_full{job=~"coracle.*"} == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} rejects puts until its disk has space.'

      - alert: CoracleDiskFault
        expr: increase(coracle_disk_faults_total{job=~"coracle.*"}[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} had a {{ $labels.kind }} fault. Its log names the file.'

      - alert: CoracleSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"coracle.*"}[5m])) > 0.128
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} takes {{ $value | humanizeDuration }} to write its log.'

      - alert: CoracleFewDescriptors
        expr: os_fd_used{job=~"coracle.*"} / os_fd_limit > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} will soon refuse connections.'

      - alert: CoracleCertificateExpires
        # Lower the threshold for short-lived certificates.
        expr: coracle_certificate_expiry_seconds{job=~"coracle.*"} < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.instance }} for {{ $labels.side }} expires within 14 days.'

      - alert: CoracleBackupOld
        expr: min by (job) (coracle_backup_age_seconds{job=~"coracle.*"}) > 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The continuous backup of {{ $labels.job }} is {{ $value | humanizeDuration }} old.'

      - alert: CoracleBackupGap
        expr: time() - max by (job) (coracle_backup_gap_timestamp_seconds{job=~"coracle.*"} > 0) < 3600
        labels: { severity: warning }
        annotations:
          summary: 'Some revisions of {{ $labels.job }} are missing from its backup.'

      - alert: CoracleBackupProblem
        expr: max by (job) (coracle_backup_problems{job=~"coracle.*"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A backup agent of {{ $labels.job }} reports a problem.'

      - alert: CoracleAuditLogBehind
        # A backlog is normal under load, so alert only if it never shrinks.
        expr: coracle_audit_pending_bytes{job=~"coracle.*"} > 0 and resets(coracle_audit_pending_bytes[5m]) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not get its audit log written.'

      - alert: CoracleAuditLogLoses
        expr: increase(coracle_audit_records_lost_total{job=~"coracle.*"}[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has lost lines of its audit log.'
