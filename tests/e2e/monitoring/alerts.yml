# For `promtool test rules`: each alert fires for the instance "bad", and none for "good".
rule_files: [../../../config/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="bad",job="pygmy"}', values: 0+0x30}
      - {series: 'up{instance="good",job="pygmy"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyUnreachable",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_has_quorum{instance="bad"}', values: 0+0x30}
      - {series: 'pygmy_has_quorum{instance="good"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyNoQuorum",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_relay_position_lost{instance="bad"}', values: 0+0x29 1}
      - {series: 'pygmy_relay_position_lost{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyRelayPositionLost",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_relay_refused_items{instance="bad"}', values: 1+0x30}
      - {series: 'pygmy_relay_refused_items{instance="good"}', values: 0+0x27 1+0x2}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyRelayItemsRefused",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_relay_lag_seconds{instance="bad"}', values: 0+60x30}
      - {series: 'pygmy_relay_lag_seconds{instance="good"}', values: 2+0x26 60+60x3}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyRelayBehind",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_replica_diverged{instance="bad"}', values: 0+0x29 1}
      - {series: 'pygmy_replica_diverged{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyReplicaDiverged",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_member_up{instance="bad"}', values: 0+0x30}
      - {series: 'pygmy_member_up{instance="good"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyMemberDown",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_member_lag_entries{instance="bad"}', values: 20000+0x30}
      - {series: 'pygmy_member_lag_entries{instance="good"}', values: 50+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyMemberLags",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_raft_term{instance="bad"}', values: 1+1x30}
      - {series: 'pygmy_raft_term{instance="good"}', values: 1+0x20 2 3 4+0x7}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyFrequentElections",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_disk_free_bytes{instance="bad"}', values: 5+0x30}
      - {series: 'pygmy_disk_free_bytes{instance="good"}', values: 50+0x30}
      - {series: 'pygmy_disk_size_bytes{instance="bad"}', values: 100+0x30}
      - {series: 'pygmy_disk_size_bytes{instance="good"}', values: 100+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyDiskLow",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_log_sync_seconds_total{instance="bad"}', values: 0+10x30}
      - {series: 'pygmy_log_sync_seconds_total{instance="good"}', values: 0+1x30}
      - {series: 'pygmy_log_syncs_total{instance="bad"}', values: 0+100x30}
      - {series: 'pygmy_log_syncs_total{instance="good"}', values: 0+100x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmySlowSyncs",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_clock_offset_seconds{instance="bad"}', values: -60+0x30}
      - {series: 'pygmy_clock_offset_seconds{instance="good"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyClockOff",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{instance="bad",job="pygmy"}', values: 900+0x30}
      - {series: 'process_open_fds{instance="good",job="pygmy"}', values: 90+0x30}
      - {series: 'process_max_fds{instance="bad",job="pygmy"}', values: 1024+0x30}
      - {series: 'process_max_fds{instance="good",job="pygmy"}', values: 1024+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyFilesLow",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'pygmy_http_requests_total{instance="bad",status="503"}', values: 0+10x30}
      - {series: 'pygmy_http_requests_total{instance="good",status="503"}', values: 0+0x30}
      - {series: 'pygmy_http_requests_total{instance="bad",status="409"}', values: 0+100x30}
      - {series: 'pygmy_http_requests_total{instance="good",status="409"}', values: 0+100x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyRequestsFail",instance="bad"}', value: 1}]
  # An outage of three minutes raises no alert after its end.
  - interval: 15s
    input_series:
      - {series: 'pygmy_http_requests_total{instance="a",status="503"}', values: 0+100x12 1200+0x60}
      - {series: 'pygmy_http_requests_total{instance="a",status="200"}', values: 0+0x12 100+100x60}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="PygmyRequestsFail",alertstate="firing"}[15m])
        eval_time: 15m
        exp_samples: []
  # A node fails requests for three minutes and then dies, which is a matter for other alerts.
  - interval: 15s
    input_series:
      - {series: 'pygmy_http_requests_total{instance="a",status="503"}', values: 0+100x12 stale}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="PygmyRequestsFail",alertstate="firing"}[15m])
        eval_time: 15m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'pygmy_last_backup_timestamp_seconds{instance="bad"}', values: -20000+0x30}
      - {series: 'pygmy_last_backup_timestamp_seconds{instance="good"}', values: 0+0x30}
      - {series: 'pygmy_backup_interval_seconds{instance="bad"}', values: 3600+0x30}
      - {series: 'pygmy_last_backup_timestamp_seconds{instance="daily"}', values: -20000+0x30}
      - {series: 'pygmy_backup_interval_seconds{instance="daily"}', values: 86400+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyBackupOld",instance="bad"}', value: 1}]
  # Three nodes raise one alert, which ends when the store gets a backup.
  - interval: 1m
    input_series:
      - {series: 'pygmy_backup_missing{instance="a"}', values: 1+0x20 0+0x9}
      - {series: 'pygmy_backup_missing{instance="b"}', values: 1+0x20 0+0x9}
      - {series: 'pygmy_backup_missing{instance="c"}', values: 1+0x20 0+0x9}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing",alertname="PygmyBackupMissing"})
        eval_time: 20m
        exp_samples: [{labels: "{}", value: 1}]
      - expr: count(ALERTS{alertname="PygmyBackupMissing"})
        eval_time: 25m
        exp_samples: []
  # An idle store has an old restorable time, and a first base can take minutes.
  - interval: 1m
    input_series:
      - {series: 'pygmy_archive_lag_seconds{instance="bad"}', values: 0+60x30}
      - {series: 'pygmy_archive_restorable_timestamp_seconds{instance="bad"}', values: 1+0x30}
      - {series: 'pygmy_archive_lag_seconds{instance="empty"}', values: 0+60x30}
      - {series: 'pygmy_archive_restorable_timestamp_seconds{instance="empty"}', values: 0+0x30}
      - {series: 'pygmy_archive_lag_seconds{instance="idle"}', values: 1+0x30}
      - {series: 'pygmy_archive_restorable_timestamp_seconds{instance="idle"}', values: 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="PygmyArchiveBehind",instance="bad"}', value: 1}]
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyArchiveBehind",instance="bad"}', value: 1}
          - {labels: '{alertname="PygmyArchiveEmpty",instance="empty"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_warnings{instance="bad"}', values: 1+0x30}
      - {series: 'pygmy_warnings{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="PygmyWarning",instance="bad"}', value: 1}]
  # The last member stops, or its pod vanishes.
  - interval: 1m
    input_series:
      - {series: 'pygmy_has_quorum{instance="a"}', values: 1+0x10 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyClusterDown"}', value: 1}
  # Certificates that renew themselves have a third of their lifetime left, or more.
  - interval: 1m
    input_series:
      - series: 'pygmy_certificate_start_timestamp_seconds{instance="bad"}'
        values: -29028600+0x30
      - {series: 'pygmy_certificate_expiry_timestamp_seconds{instance="bad"}', values: 2507400+0x30}
      - series: 'pygmy_certificate_start_timestamp_seconds{instance="good"}'
        values: -2676600+0x30
      - series: 'pygmy_certificate_expiry_timestamp_seconds{instance="good"}'
        values: 5099400+0x30
      - series: 'pygmy_certificate_start_timestamp_seconds{instance="good-hour"}'
        values: -600+0x30
      - series: 'pygmy_certificate_expiry_timestamp_seconds{instance="good-hour"}'
        values: 3000+0x30
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyCertificateExpires",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - series: 'pygmy_certificate_start_timestamp_seconds{instance="bad"}'
        values: -31015800+0x30
      - {series: 'pygmy_certificate_expiry_timestamp_seconds{instance="bad"}', values: 520200+0x30}
      - series: 'pygmy_certificate_start_timestamp_seconds{instance="good"}'
        values: -28855800+0x30
      - series: 'pygmy_certificate_expiry_timestamp_seconds{instance="good"}'
        values: 2680200+0x30
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyCertificateExpires",instance="bad"}', value: 1}
          - {labels: '{alertname="PygmyCertificateEnding",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_certificate_start_timestamp_seconds{instance="bad"}', values: -81000+0x30}
      - {series: 'pygmy_certificate_expiry_timestamp_seconds{instance="bad"}', values: 5400+0x30}
      - {series: 'pygmy_certificate_start_timestamp_seconds{instance="good"}', values: -30600+0x30}
      - {series: 'pygmy_certificate_expiry_timestamp_seconds{instance="good"}', values: 55800+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyCertificateExpires",instance="bad"}', value: 1}
          - {labels: '{alertname="PygmyCertificateEnding",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_tls_handshake_failures_total{instance="bad"}', values: 0+60x30}
      - {series: 'pygmy_tls_handshake_failures_total{instance="good"}', values: 0+1x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyHandshakesFail",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_token_expiry_timestamp_seconds{token="bad"}', values: 518400+0x30}
      - {series: 'pygmy_token_expiry_timestamp_seconds{token="good"}', values: 691200+0x30}
    promql_expr_test:
      - expr: count by (alertname, token) (ALERTS{alertstate="firing",token!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyTokenExpires",token="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_facade_token_refused{instance="bad"}', values: 1+0x30}
      - {series: 'pygmy_facade_token_refused{instance="good"}', values: 0+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyFacadeRefused",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_drained{instance="bad"}', values: 1+0x130}
      - {series: 'pygmy_drained{instance="good"}', values: 0+0x69 1+0x60}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 130m
        exp_samples:
          - {labels: '{alertname="PygmyDrainForgotten",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_maintenance{instance="bad"}', values: 1+0x70}
      - {series: 'pygmy_maintenance{instance="good"}', values: 0+0x39 1+0x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="PygmyMaintenanceForgotten",instance="bad"}', value: 1}
  # A restored cluster that the others have not joined, beside a single node.
  - interval: 1m
    input_series:
      - {series: 'pygmy_voters{instance="bad"}', values: 1+0x70}
      - {series: 'pygmy_voters{instance="good"}', values: 1+0x70}
      - {series: 'pygmy_configured_members{instance="bad"}', values: 3+0x70}
      - {series: 'pygmy_configured_members{instance="good"}', values: 1+0x70}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="PygmyFewVoters",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'pygmy_voters{instance="bad"}', values: 2+0x70}
      - {series: 'pygmy_voters{instance="good"}', values: 3+0x70}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="PygmyFewVoters",instance="bad"}', value: 1}
  # Planned work: a is drained and then stopped, and a load balancer polls the drained c.
  - interval: 1m
    input_series:
      - {series: 'pygmy_drained{instance="a",member="a"}', values: 1+0x10 stale}
      - {series: 'up{instance="a",job="pygmy"}', values: 1+0x10 0+0x40}
      - {series: 'pygmy_member_up{instance="b",member="a"}', values: 1+0x10 0+0x40}
      - {series: 'pygmy_has_quorum{instance="b"}', values: 1+0x50}
      - series: 'pygmy_http_requests_total{instance="c",route="/readyz",status="503"}'
        values: 0+30x30
      - series: 'pygmy_http_requests_total{instance="c",route="/v1/items",status="200"}'
        values: 0+30x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []
  # The drained member does not return.
  - interval: 1m
    input_series:
      - {series: 'pygmy_drained{instance="a",member="a"}', values: 1+0x10 stale}
      - {series: 'up{instance="a",job="pygmy"}', values: 1+0x10 0+0x40}
      - {series: 'pygmy_member_up{instance="b",member="a"}', values: 1+0x10 0+0x40}
      - {series: 'pygmy_has_quorum{instance="b"}', values: 1+0x50}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{alertname="PygmyUnreachable"}', value: 1}
          - {labels: '{alertname="PygmyMemberDown"}', value: 1}
  # Planned work: maintenance refuses orders.
  - interval: 1m
    input_series:
      - {series: 'pygmy_maintenance{instance="b"}', values: 1+0x30}
      - {series: 'pygmy_has_quorum{instance="b"}', values: 1+0x30}
      - series: 'pygmy_http_requests_total{instance="c",route="/v1/orders",status="503"}'
        values: 0+30x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []
  # One till is refused each minute, and the other one once.
  - interval: 1m
    input_series:
      - {series: 'pygmy_channel_refusals_total{channel="a",token="bad"}', values: 0+1x30}
      - {series: 'pygmy_channel_refusals_total{channel="a",token="good"}', values: 0+0x14 1+0x15}
      - {series: 'pygmy_channel_unknown_orders{channel="a",token="bad"}', values: 1+0x30}
      - {series: 'pygmy_channel_unknown_orders{channel="a",token="good"}', values: 1+0x9 0+0x20}
      - series: 'pygmy_channel_last_left_out_timestamp_seconds{channel="a",token="bad"}'
        values: 0+0x30
      - series: 'pygmy_channel_last_left_out_timestamp_seconds{channel="a",token="good"}'
        values: -86400+0x30
    promql_expr_test:
      - expr: count by (alertname, token) (ALERTS{alertstate="firing",token!=""})
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="PygmyChannelRefused",token="bad"}', value: 1}
          - {labels: '{alertname="PygmySalesLeftOut",token="bad"}', value: 1}
          - {labels: '{alertname="PygmyUnknownSkus",token="bad"}', value: 1}
  # Two tills are refused every 20 minutes, and only one of them has other reports accepted.
  - interval: 1m
    input_series:
      - series: 'pygmy_channel_refusals_total{channel="a",token="bad"}'
        values: 0+0x19 1+0x19 2+0x19 3+0x19
      - series: 'pygmy_channel_refusals_total{channel="a",token="good"}'
        values: 0+0x19 1+0x19 2+0x19 3+0x19
      - series: 'pygmy_channel_last_report_timestamp_seconds{channel="a",token="good"}'
        values: 0+60x79
    promql_expr_test:
      - expr: count by (alertname, token) (ALERTS{alertstate="firing",token!=""})
        eval_time: 78m
        exp_samples: [{labels: '{alertname="PygmyChannelRefused",token="bad"}', value: 1}]
  # Only the web shop has a limit of its own. A till is silent for 4 days, and the others for 2.
  - interval: 1m
    input_series:
      - {series: 'channel:silence_limit_seconds{channel="web"}', values: 3600+0x30}
      - series: 'pygmy_channel_last_report_timestamp_seconds{channel="web",token="shop"}'
        values: -172800+0x30
      - series: 'pygmy_channel_last_report_timestamp_seconds{channel="town",token="closed"}'
        values: -172800+0x30
      - series: 'pygmy_channel_last_report_timestamp_seconds{channel="town",token="broken"}'
        values: -345600+0x30
    promql_expr_test:
      - expr: count by (alertname, token) (ALERTS{alertstate="firing",token!=""})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="PygmyChannelSilent",token="shop"}', value: 1}
          - {labels: '{alertname="PygmyChannelSilent",token="broken"}', value: 1}
  - interval: 1m
    input_series:
      - {series: pygmy_items_below_zero, values: 1+0x370}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing",alertname="PygmyShelvesBelowZero"})
        eval_time: 5h
        exp_samples: []
      - expr: count(ALERTS{alertstate="firing",alertname="PygmyShelvesBelowZero"})
        eval_time: 365m
        exp_samples: [{labels: "{}", value: 1}]
