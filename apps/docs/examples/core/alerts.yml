groups:
  - name: coracle
    rules:
      - alert: NoLeader # This member cannot serve.
        expr: coracle_raft_has_leader == 0
        for: 1m
      - alert: FollowerDownOrBehind # The next failure may lose the quorum.
        expr: >
          coracle_raft_peer_caught_up == 0
          and on (job, instance) coracle_raft_role{role="leader"} == 1
        for: 5m
      - alert: FrequentLeaderChanges # Check disks, links and the event loop.
        expr: >
          increase(coracle_raft_leader_changes_total[15m])
          > 2 * coracle_raft_voters
      - alert: MemberDown # Use the name of your scrape job.
        expr: up{job="coracle"} == 0 or absent(up{job="coracle"})
        for: 5m
      - alert: NoProgress # The disk or apply hangs.
        expr: >
          coracle_raft_last_index > coracle_raft_applied_index
          and changes(coracle_raft_applied_index[2m]) == 0
          and coracle_raft_has_leader == 1
        for: 3m
      - alert: SlowApply # Requests at this member time out.
        expr: coracle_raft_commit_index - coracle_raft_applied_index > 1000
        for: 5m
      - alert: SnapshotsFailing # The log may fill the disk.
        expr: increase(coracle_raft_snapshots_failed_total[15m]) > 0
        for: 20m
      - alert: CertificateExpiring # Lower this for short-lived certificates.
        expr: coracle_raft_certificate_expiry_seconds < 14 * 86400
        for: 5m
      - alert: StoreCorrupted # Replace this member.
        expr: coracle_kv_corrupted == 1
      - alert: ManyLeases # At a million, locks and writes with a ttl fail.
        expr: coracle_kv_leases > 500000
        for: 10m
      - alert: QuotaNearlyFull # Writes will fail with NO_SPACE.
        expr: coracle_kv_size_bytes / (coracle_kv_quota_bytes > 0) > 0.8
        for: 10m
