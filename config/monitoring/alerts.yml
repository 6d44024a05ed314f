# Alert rules for Prometheus, for a job named "pygmy". docs/monitoring.md has the remedies.
groups:
  - name: pygmy
    rules:
      - alert: PygmyUnreachable
        expr: up{job="pygmy"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A node or facade does not answer"}
      - alert: PygmyNoQuorum
        expr: pygmy_has_quorum == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "A node knows no leader with a quorum"}
      - alert: PygmyReplicaDiverged
        expr: pygmy_replica_diverged == 1
        labels: {severity: critical}
        annotations: {summary: "The state of a replica differs from that of other members"}
      - alert: PygmyMemberDown
        expr: pygmy_member_up == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The leader does not reach a member"}
      - alert: PygmyMemberLags
        expr: pygmy_member_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "A member lacks over 10,000 entries"}
      - alert: PygmyFrequentElections
        expr: changes(pygmy_raft_term[15m]) > 5
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "More than 5 elections in 15 minutes"}
      - alert: PygmyDiskLow
        expr: pygmy_disk_free_bytes / pygmy_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Less than 10 % of a disk is free"}
      - alert: PygmySlowSyncs
        expr: rate(pygmy_log_sync_seconds_total[5m]) / rate(pygmy_log_syncs_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A sync takes over 50 ms on average"}
      - alert: PygmyClockOff
        expr: abs(pygmy_clock_offset_seconds) > 10
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "A clock is over 10 s off"}
      - alert: PygmyFilesLow
        expr: process_open_fds{job="pygmy"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 80 % of the file descriptors are in use"}
      - alert: PygmyRequestsFail
        expr: >-
          sum by (instance) (rate(pygmy_http_requests_total{status=~"5.."}[5m]))
          / sum by (instance) (rate(pygmy_http_requests_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Over 1 % of the requests fail"}
      - alert: PygmyBackupOld
        expr: time() - pygmy_last_backup_timestamp_seconds > 3 * 3600
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The newest scheduled backup is over 3 hours old"}
      - alert: PygmyWarning
        expr: pygmy_warnings > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A node needs an operator"}
