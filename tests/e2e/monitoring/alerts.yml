# For `promtool test rules`: each alert fires for the instance "bad", and none for "good".
rule_files: [../../../config/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="bad",job="pygmy"}', values: 0+0x30}
      - {series: 'up{instance="good",job="pygmy"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyUnreachable",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_has_quorum{instance="bad"}', values: 0+0x30}
      - {series: 'pygmy_has_quorum{instance="good"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyNoQuorum",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_replica_diverged{instance="bad"}', values: 0+0x29 1}
      - {series: 'pygmy_replica_diverged{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyReplicaDiverged",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_member_up{instance="bad"}', values: 0+0x30}
      - {series: 'pygmy_member_up{instance="good"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyMemberDown",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_member_lag_entries{instance="bad"}', values: 20000+0x30}
      - {series: 'pygmy_member_lag_entries{instance="good"}', values: 50+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyMemberLags",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_raft_term{instance="bad"}', values: 1+1x30}
      - {series: 'pygmy_raft_term{instance="good"}', values: 1+0x20 2 3 4+0x7}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyFrequentElections",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_disk_free_bytes{instance="bad"}', values: 5+0x30}
      - {series: 'pygmy_disk_free_bytes{instance="good"}', values: 50+0x30}
      - {series: 'pygmy_disk_size_bytes{instance="bad"}', values: 100+0x30}
      - {series: 'pygmy_disk_size_bytes{instance="good"}', values: 100+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyDiskLow",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_log_sync_seconds_total{instance="bad"}', values: 0+10x30}
      - {series: 'pygmy_log_sync_seconds_total{instance="good"}', values: 0+1x30}
      - {series: 'pygmy_log_syncs_total{instance="bad"}', values: 0+100x30}
      - {series: 'pygmy_log_syncs_total{instance="good"}', values: 0+100x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmySlowSyncs",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_clock_offset_seconds{instance="bad"}', values: -60+0x30}
      - {series: 'pygmy_clock_offset_seconds{instance="good"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyClockOff",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{instance="bad",job="pygmy"}', values: 900+0x30}
      - {series: 'process_open_fds{instance="good",job="pygmy"}', values: 90+0x30}
      - {series: 'process_max_fds{instance="bad",job="pygmy"}', values: 1024+0x30}
      - {series: 'process_max_fds{instance="good",job="pygmy"}', values: 1024+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyFilesLow",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_http_requests_total{instance="bad",status="503"}', values: 0+10x30}
      - {series: 'pygmy_http_requests_total{instance="good",status="503"}', values: 0+0x30}
      - {series: 'pygmy_http_requests_total{instance="bad",status="409"}', values: 0+100x30}
      - {series: 'pygmy_http_requests_total{instance="good",status="409"}', values: 0+100x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyRequestsFail",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_last_backup_timestamp_seconds{instance="bad"}', values: -20000+0x30}
      - {series: 'pygmy_last_backup_timestamp_seconds{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyBackupOld",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_warnings{instance="bad"}', values: 1+0x30}
      - {series: 'pygmy_warnings{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyWarning",instance="bad"}', value: 1}]
