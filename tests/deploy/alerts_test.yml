# promtool test rules: a case for each alert, named after it, in which it has to fire, and one in which none may.
rule_files:
  - ../../deploy/prometheus/catamaran.rules.yml

evaluation_interval: 1m

tests:
  - name: CatamaranDown
    interval: 1m
    input_series:
      - series: 'up{instance="a:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranDown", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranDown", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranDown", alertstate="firing", severity="critical"}'
            value: 1
  - name: CatamaranBrokerDown
    interval: 1m
    input_series:
      - series: 'up{instance="a:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranBrokerDown", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranBrokerDown", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranBrokerDown", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranBrokerFenced
    interval: 1m
    input_series:
      - series: 'catamaran_brokers{instance="a:7401", job="catamaran", state="fenced"}'
        values: 1x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranBrokerFenced", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranBrokerFenced", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranBrokerFenced", alertstate="firing", severity="warning", job="catamaran"}'
            value: 1
  - name: CatamaranBrokerRestarts
    interval: 1m
    input_series:
      - series: 'catamaran_node_incarnation_start_timestamp_seconds{instance="a:7401", job="catamaran"}'
        values: 0+60x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranBrokerRestarts", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranBrokerRestarts", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranNoController
    interval: 1m
    input_series:
      - series: 'catamaran_controller_is_active{instance="a:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranNoController", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranNoController", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranNoController", alertstate="firing", severity="critical", job="catamaran"}'
            value: 1
  - name: CatamaranQuorumUnstable
    interval: 1m
    input_series:
      - series: 'catamaran_quorum_leader_changes_total{instance="a:7401", job="catamaran"}'
        values: 0+1x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQuorumUnstable", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQuorumUnstable", alertstate="firing", severity="warning", job="catamaran"}'
            value: 1
  - name: CatamaranQuorumMemberLags
    interval: 1m
    input_series:
      - series: 'catamaran_quorum_follower_lag_entries{instance="a:7401", job="catamaran", peer="3"}'
        values: 20000x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQuorumMemberLags", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranQuorumMemberLags", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQuorumMemberLags", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", peer="3"}'
            value: 1
  - name: CatamaranMetadataStopped
    interval: 1m
    input_series:
      - series: 'catamaran_metadata_healthy{instance="a:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranMetadataStopped", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranMetadataStopped", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranMetadataDiffers
    interval: 1m
    input_series:
      - series: 'catamaran_metadata_state_differs{instance="a:7401", job="catamaran"}'
        values: 1x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranMetadataDiffers", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranMetadataDiffers", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranMetadataChangesFail
    interval: 1m
    input_series:
      - series: 'catamaran_metadata_commands_total{instance="a:7401", job="catamaran", outcome="failed"}'
        values: 0+600x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranMetadataChangesFail", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranMetadataChangesFail", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranMetadataChangesFail", alertstate="firing", severity="warning", job="catamaran"}'
            value: 1
  - name: CatamaranPartitionLeaderless
    interval: 1m
    input_series:
      - series: 'catamaran_partition_leaderless{instance="a:7401", job="catamaran"}'
        values: 2x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranPartitionLeaderless", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranPartitionLeaderless", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranPartitionLeaderless", alertstate="firing", severity="critical", job="catamaran"}'
            value: 1
  - name: CatamaranPartitionBelowMinInSync
    interval: 1m
    input_series:
      - series: 'catamaran_partition_under_min_isr{instance="a:7401", job="catamaran"}'
        values: 2x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranPartitionBelowMinInSync", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranPartitionBelowMinInSync", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranPartitionBelowMinInSync", alertstate="firing", severity="critical", job="catamaran"}'
            value: 1
  - name: CatamaranPartitionUnderReplicated
    interval: 1m
    input_series:
      - series: 'catamaran_partition_under_replicated{instance="a:7401", job="catamaran"}'
        values: 2x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranPartitionUnderReplicated", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranPartitionUnderReplicated", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranPartitionUnderReplicated", alertstate="firing", severity="warning", job="catamaran"}'
            value: 1
  - name: CatamaranLogFailed
    interval: 1m
    input_series:
      - series: 'catamaran_logs_failed{instance="a:7401", job="catamaran"}'
        values: 1x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranLogFailed", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranLogFailed", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranRecordsUnreadable
    interval: 1m
    input_series:
      - series: 'catamaran_partitions_unreadable{instance="a:7401", job="catamaran"}'
        values: 1x60
      - series: 'catamaran_partitions_unreadable{instance="b:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranRecordsUnreadable", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranRecordsUnreadable", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranCommittedDataMissing
    interval: 1m
    input_series:
      - series: 'catamaran_committed_data_aside{instance="a:7401", job="catamaran"}'
        values: 1x60
      - series: 'catamaran_committed_data_aside{instance="b:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranCommittedDataMissing", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranCommittedDataMissing", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranScrubOverdue
    interval: 1m
    input_series:
      - series: 'catamaran_scrub_oldest_check_age_seconds{instance="a:7401", job="catamaran"}'
        values: 691200x120
      - series: 'catamaran_scrub_oldest_check_age_seconds{instance="b:7401", job="catamaran"}'
        values: 518400x120
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranScrubOverdue", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranScrubOverdue", alertstate="firing"}
        eval_time: 90m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranScrubOverdue", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranDiskSlow
    interval: 1m
    input_series:
      - series: 'catamaran_disk_slow{instance="a:7401", job="catamaran"}'
        values: 1x60
      - series: 'catamaran_disk_slow{instance="b:7401", job="catamaran"}'
        values: 0x60
      - series: 'catamaran_disk_sync_seconds{instance="a:7401", job="catamaran"}'
        values: 2x60
      - series: 'catamaran_disk_sync_seconds{instance="b:7401", job="catamaran"}'
        values: 0.01x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranDiskSlow", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranDiskSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranDiskSlow", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
    alert_rule_test:
      - eval_time: 30m
        alertname: CatamaranDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: 'a:7401', job: catamaran}
            exp_annotations:
              summary: 'The disk of broker a:7401 is slow: a sync takes 2s'
              description: 'Partitions continue without this disk if they have min.insync.replicas other in-sync replicas. Otherwise their writes wait for it.'
              runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarandiskslow
  - name: CatamaranClockContradicted
    interval: 1m
    input_series:
      - series: 'catamaran_clock_contradicted{instance="a:7401", job="catamaran"}'
        values: 1x60
      - series: 'catamaran_clock_contradicted{instance="b:7401", job="catamaran"}'
        values: 0x60
      - series: 'catamaran_clock_ahead_seconds{instance="a:7401", job="catamaran"}'
        values: 2592000x60
      - series: 'catamaran_clock_ahead_seconds{instance="b:7401", job="catamaran"}'
        values: 0x60
      - series: 'catamaran_storage_full_in_seconds{instance="a:7401", job="catamaran"}'
        values: 7200x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranClockContradicted", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranClockContradicted", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranClockContradicted", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
    alert_rule_test:
      - eval_time: 30m
        alertname: CatamaranClockContradicted
        exp_alerts:
          - exp_labels: {severity: warning, instance: 'a:7401', job: catamaran}
            exp_annotations:
              summary: 'The clock of broker a:7401 seems wrong, so the broker deletes no records by age'
              description: 'It is 30d 0h 0m 0s ahead of the other brokers'' clocks (negative: behind). At the current rate, the disk will be full in 2h 0m 0s.'
              runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranclockcontradicted
  - name: CatamaranStorageFull
    interval: 1m
    input_series:
      - series: 'catamaran_storage_full{instance="a:7401", job="catamaran"}'
        values: 1x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranStorageFull", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranStorageFull", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranStorageLow
    interval: 1m
    input_series:
      - series: 'catamaran_storage_free_bytes{instance="a:7401", job="catamaran"}'
        values: 10x60
      - series: 'catamaran_storage_total_bytes{instance="a:7401", job="catamaran"}'
        values: 100x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranStorageLow", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranStorageLow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranStorageLow", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranStorageFillsSoon
    interval: 1m
    input_series:
      - series: 'catamaran_storage_free_bytes{instance="a:7401", job="catamaran"}'
        values: 4000-20x100
      - series: 'catamaran_storage_total_bytes{instance="a:7401", job="catamaran"}'
        values: 10000x100
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranStorageFillsSoon", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranStorageFillsSoon", alertstate="firing"}
        eval_time: 60m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranStorageFillsSoon", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranSyncSlow
    interval: 1m
    input_series:
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.5"}'
        values: 0x60
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="1"}'
        values: 0+60x60
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="+Inf"}'
        values: 0+60x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranSyncSlow", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranSyncSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranSyncSlow", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranProduceSlow
    interval: 1m
    input_series:
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.25"}'
        values: 0x60
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.5"}'
        values: 0+60x60
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="+Inf"}'
        values: 0+60x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranProduceSlow", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranProduceSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranProduceSlow", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranRequestsFail
    interval: 1m
    input_series:
      - series: 'catamaran_rpc_requests_total{instance="a:7401", job="catamaran", method="BatchService/AppendBatches", code="OK"}'
        values: 0+90x60
      - series: 'catamaran_rpc_requests_total{instance="a:7401", job="catamaran", method="BatchService/AppendBatches", code="UNAVAILABLE"}'
        values: 0+10x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranRequestsFail", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranRequestsFail", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranRequestsFail", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranOverloaded
    interval: 1m
    input_series:
      - series: 'catamaran_rpc_refused_overload_total{instance="a:7401", job="catamaran"}'
        values: 0+600x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranOverloaded", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranOverloaded", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranOverloaded", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranFilesRunOut
    interval: 1m
    input_series:
      - series: 'catamaran_open_files{instance="a:7401", job="catamaran"}'
        values: 90x60
      - series: 'catamaran_open_files_max{instance="a:7401", job="catamaran"}'
        values: 100x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranFilesRunOut", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranFilesRunOut", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranFilesRunOut", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranGroupFallsBehind
    interval: 1m
    input_series:
      - series: 'catamaran_group_lag_seconds{instance="a:7401", job="catamaran", group="bills"}'
        values: 0+60x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranGroupFallsBehind", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranGroupFallsBehind", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranGroupFallsBehind", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", group="bills"}'
            value: 1
  - name: CatamaranGroupMissedRecords
    interval: 1m
    input_series:
      - series: 'catamaran_group_missed_records{instance="a:7401", job="catamaran", group="bills"}'
        values: _x4 90x10
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranGroupMissedRecords", alertstate="firing"}
        eval_time: 0m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranGroupMissedRecords", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranGroupMissedRecords", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", group="bills"}'
            value: 1
  - name: CatamaranTableFull
    interval: 1m
    input_series:
      - series: 'catamaran_table_partitions_full{instance="a:7401", job="catamaran", topic="config"}'
        values: 0x4 1x4 0x20
      - series: 'catamaran_table_partitions_full{instance="b:7401", job="catamaran", topic="config"}'
        values: 0x4 2x4 0x20
      - series: 'catamaran_table_partitions_full{instance="a:7401", job="catamaran", topic="other"}'
        values: 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranTableFull", alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranTableFull", alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranTableFull", alertstate="firing", severity="warning", job="catamaran", topic="config"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranTableFull", alertstate="firing"}
        eval_time: 12m
        exp_samples: []
  - name: CatamaranTablesNearBrokerLimit
    interval: 1m
    input_series:
      - series: 'catamaran_table_memory_bytes{instance="a:7401", job="catamaran"}'
        values: 81x20 50x20
      - series: 'catamaran_table_memory_limit_bytes{instance="a:7401", job="catamaran"}'
        values: 100x40
      - series: 'catamaran_table_memory_bytes{instance="b:7401", job="catamaran"}'
        values: 79x40
      - series: 'catamaran_table_memory_limit_bytes{instance="b:7401", job="catamaran"}'
        values: 100x40
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranTablesNearBrokerLimit", alertstate="firing"}
        eval_time: 10m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranTablesNearBrokerLimit", alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranTablesNearBrokerLimit", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranTablesNearBrokerLimit", alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: CatamaranQueueFallsBehind
    interval: 1m
    input_series:
      - series: 'catamaran_queue_oldest_age_seconds{instance="a:7401", job="catamaran", queue="mail"}'
        values: 0+60x60
      - series: 'catamaran_queue_waiting_records{instance="a:7401", job="catamaran", queue="mail"}'
        values: 500x60
      - series: 'catamaran_queue_behind_transactions_records{instance="a:7401", job="catamaran", queue="mail"}'
        values: 0x60
      - series: 'catamaran_queue_locked_records{instance="a:7401", job="catamaran", queue="mail"}'
        values: 4x60
      - series: 'catamaran_queue_delayed_records{instance="a:7401", job="catamaran", queue="mail"}'
        values: 0x60
      - series: 'catamaran_queue_accepted_last_minute{instance="a:7401", job="catamaran", queue="mail"}'
        values: 100x60
      - series: 'catamaran_queue_scheduled_records{instance="a:7401", job="catamaran", queue="mail"}'
        values: 100000x60  # they hide no backlog
      - series: 'catamaran_queue_oldest_age_seconds{instance="a:7401", job="catamaran", queue="catching-up"}'
        values: 9000-60x60
      - series: 'catamaran_queue_waiting_records{instance="a:7401", job="catamaran", queue="catching-up"}'
        values: 500x60
      - series: 'catamaran_queue_behind_transactions_records{instance="a:7401", job="catamaran", queue="catching-up"}'
        values: 0x60
      - series: 'catamaran_queue_locked_records{instance="a:7401", job="catamaran", queue="catching-up"}'
        values: 0x60
      - series: 'catamaran_queue_delayed_records{instance="a:7401", job="catamaran", queue="catching-up"}'
        values: 0x60
      - series: 'catamaran_queue_accepted_last_minute{instance="a:7401", job="catamaran", queue="catching-up"}'
        values: 0x60
      - series: 'catamaran_queue_oldest_age_seconds{instance="a:7401", job="catamaran", queue="one-in-backoff"}'
        values: 0+60x60
      - series: 'catamaran_queue_waiting_records{instance="a:7401", job="catamaran", queue="one-in-backoff"}'
        values: 0x60
      - series: 'catamaran_queue_behind_transactions_records{instance="a:7401", job="catamaran", queue="one-in-backoff"}'
        values: 0x60
      - series: 'catamaran_queue_locked_records{instance="a:7401", job="catamaran", queue="one-in-backoff"}'
        values: 0x60
      - series: 'catamaran_queue_delayed_records{instance="a:7401", job="catamaran", queue="one-in-backoff"}'
        values: 1x60
      - series: 'catamaran_queue_accepted_last_minute{instance="a:7401", job="catamaran", queue="one-in-backoff"}'
        values: 0x60
      - series: 'catamaran_queue_oldest_age_seconds{instance="a:7401", job="catamaran", queue="busy-with-a-long-job"}'
        values: 0+60x60
      - series: 'catamaran_queue_waiting_records{instance="a:7401", job="catamaran", queue="busy-with-a-long-job"}'
        values: 30x60
      - series: 'catamaran_queue_behind_transactions_records{instance="a:7401", job="catamaran", queue="busy-with-a-long-job"}'
        values: 0x60
      - series: 'catamaran_queue_locked_records{instance="a:7401", job="catamaran", queue="busy-with-a-long-job"}'
        values: 4x60
      - series: 'catamaran_queue_delayed_records{instance="a:7401", job="catamaran", queue="busy-with-a-long-job"}'
        values: 0x60
      - series: 'catamaran_queue_accepted_last_minute{instance="a:7401", job="catamaran", queue="busy-with-a-long-job"}'
        values: 100x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQueueFallsBehind", alertstate="firing"}
        eval_time: 25m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranQueueFallsBehind", alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQueueFallsBehind", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", queue="mail"}'
            value: 1
  - name: CatamaranQueueHeldUp
    interval: 1m
    input_series:
      - series: 'catamaran_queue_held_up{instance="a:7401", job="catamaran", queue="mail"}'
        values: 1x20 0x20
      - series: 'catamaran_queue_held_up{instance="a:7401", job="catamaran", queue="other"}'
        values: 0x7 1x3 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQueueHeldUp", alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranQueueHeldUp", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQueueHeldUp", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", queue="mail"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranQueueHeldUp", alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: CatamaranQueueJobsAtRisk
    interval: 1m
    input_series:
      - series: 'catamaran_queue_jobs_at_risk{instance="a:7401", job="catamaran", queue="mail"}'
        values: 1x20 0x20
      - series: 'catamaran_queue_jobs_at_risk{instance="a:7401", job="catamaran", queue="other"}'
        values: 0x7 1x3 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQueueJobsAtRisk", alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranQueueJobsAtRisk", alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQueueJobsAtRisk", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", queue="mail"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranQueueJobsAtRisk", alertstate="firing"}
        eval_time: 25m
        exp_samples: []
  - name: CatamaranQueueRecordsDied
    interval: 1m
    input_series:
      - series: 'catamaran_queue_died_last_minute{instance="a:7401", job="catamaran", queue="mail"}'
        values: 0x9 1 0x30
      - series: 'catamaran_queue_died_last_minute{instance="a:7401", job="catamaran", queue="other"}'
        values: 0x40
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQueueRecordsDied", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranQueueRecordsDied", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQueueRecordsDied", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", queue="mail"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranQueueRecordsDied", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: CatamaranDeadLettersStuck
    interval: 1m
    input_series:
      - series: 'catamaran_queue_dead_letter_errors_total{instance="a:7401", job="catamaran"}'
        values: 0+6x60
      - series: 'catamaran_queue_dead_letter_errors_total{instance="b:7401", job="catamaran"}'
        values: 0x12 3x48
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranDeadLettersStuck", alertstate="firing"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranDeadLettersStuck", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranDeadLettersStuck", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranQueueRecordsDeleted
    interval: 1m
    input_series:
      - series: 'catamaran_queue_deleted_total{instance="a:7401", job="catamaran"}'
        values: 0x10 7x50
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranQueueRecordsDeleted", alertstate="firing"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranQueueRecordsDeleted", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranQueueRecordsDeleted", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranTransactionStaysOpen
    interval: 1m
    input_series:
      - series: 'catamaran_transaction_oldest_open_seconds{instance="a:7401", job="catamaran"}'
        values: 0+60x30 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranTransactionStaysOpen", alertstate="firing"}
        eval_time: 15m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranTransactionStaysOpen", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranTransactionStaysOpen", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranTransactionStaysOpen", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranTierUploadsLag
    interval: 1m
    input_series:
      - series: 'catamaran_tier_upload_lag_seconds{instance="a:7401", job="catamaran"}'
        values: 0+60x90 0x30
      - series: 'catamaran_tier_upload_lag_seconds{instance="b:7401", job="catamaran"}'
        values: 960x120
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranTierUploadsLag", alertstate="firing"}
        eval_time: 65m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranTierUploadsLag", alertstate="firing"}
        eval_time: 75m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranTierUploadsLag", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranTierUploadsLag", alertstate="firing"}
        eval_time: 92m
        exp_samples: []
  - name: CatamaranTierStalled
    interval: 1m
    input_series:
      - series: 'catamaran_tier_partitions_stalled{instance="a:7401", job="catamaran"}'
        values: 0x4 2x25 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranTierStalled", alertstate="firing"}
        eval_time: 12m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranTierStalled", alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranTierStalled", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranTierStalled", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranTierDamaged
    interval: 1m
    input_series:
      - series: 'catamaran_tier_partitions_damaged{instance="a:7401", job="catamaran"}'
        values: 0x4 1x25 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranTierDamaged", alertstate="firing"}
        eval_time: 6m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranTierDamaged", alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranTierDamaged", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranTierDamaged", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranBucketContested
    interval: 1m
    input_series:
      - series: 'catamaran_tier_bucket_contested{instance="a:7401", job="catamaran"}'
        values: 0x4 1x25 0x30
      - series: 'catamaran_tier_bucket_contested{instance="b:7401", job="catamaran"}'
        values: 0x4 1x25 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranBucketContested", alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranBucketContested", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranBucketContested", alertstate="firing", severity="warning", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranBucketContested", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranMirrorStopped
    interval: 1m
    input_series:
      - series: 'catamaran_mirror_partitions_stopped{instance="a:7401", job="catamaran"}'
        values: 0x4 1x25 0x30
      - series: 'catamaran_mirror_partitions_stopped{instance="b:7401", job="catamaran"}'
        values: 0x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranMirrorStopped", alertstate="firing"}
        eval_time: 6m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranMirrorStopped", alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranMirrorStopped", alertstate="firing", severity="critical", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranMirrorStopped", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranMirrorBehind
    interval: 1m
    input_series:
      - series: 'catamaran_mirror_lag_seconds{instance="a:7401", job="catamaran"}'
        values: 0x4 301x25 0x30
      - series: 'catamaran_mirror_lag_seconds{instance="b:7401", job="catamaran"}'
        values: 300x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranMirrorBehind", alertstate="firing"}
        eval_time: 14m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranMirrorBehind", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranMirrorBehind", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranMirrorBehind", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranMirrorDiffers
    interval: 1m
    input_series:
      - series: 'catamaran_mirrors_differing{instance="a:7401", job="catamaran"}'
        values: 0x4 1x4 0x50  # the controller changes
      - series: 'catamaran_mirrors_differing{instance="b:7401", job="catamaran"}'
        values: 0x9 1x20 0x30
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranMirrorDiffers", alertstate="firing"}
        eval_time: 14m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranMirrorDiffers", alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranMirrorDiffers", alertstate="firing", severity="warning", job="catamaran"}'
            value: 1
      - expr: ALERTS{alertname="CatamaranMirrorDiffers", alertstate="firing"}
        eval_time: 32m
        exp_samples: []
  - name: CatamaranCertificateExpiring
    interval: 1m
    input_series:
      - series: 'catamaran_tls_certificate_expiry_timestamp_seconds{instance="a:7401", job="catamaran", use="clients"}'
        values: 86400x60
      - series: 'catamaran_tls_certificate_warning_timestamp_seconds{instance="a:7401", job="catamaran", use="clients"}'
        values: 600x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranCertificateExpiring", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranCertificateExpiring", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranCertificateExpiring", alertstate="firing", severity="warning", instance="a:7401", job="catamaran", use="clients"}'
            value: 1
  - name: CatamaranCertificateExpired
    interval: 1m
    input_series:
      - series: 'catamaran_tls_certificate_expiry_timestamp_seconds{instance="a:7401", job="catamaran", use="brokers"}'
        values: 600x10
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranCertificateExpired", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranCertificateExpired", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranCertificateExpired", alertstate="firing", severity="critical", instance="a:7401", job="catamaran", use="brokers"}'
            value: 1
  - name: CatamaranCertificateRefused
    interval: 1m
    input_series:
      - series: 'catamaran_tls_certificates_refused_total{instance="a:7401", job="catamaran"}'
        values: 0x10 1x50
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranCertificateRefused", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranCertificateRefused", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranCertificateRefused", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranLoginsFail
    interval: 1m
    input_series:
      - series: 'catamaran_login_failures_total{instance="a:7401", job="catamaran"}'
        values: 0+30x60
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranLoginsFail", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranLoginsFail", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranLoginsFail", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: CatamaranAuditIncomplete
    interval: 1m
    input_series:
      - series: 'catamaran_audit_dropped_total{instance="a:7401", job="catamaran"}'
        values: 0x10 5x50
    promql_expr_test:
      - expr: ALERTS{alertname="CatamaranAuditIncomplete", alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertname="CatamaranAuditIncomplete", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="CatamaranAuditIncomplete", alertstate="firing", severity="warning", instance="a:7401", job="catamaran"}'
            value: 1
  - name: a healthy cluster
    interval: 1m
    input_series:
      # A certificate that lives for a day, and a mistyped password now and then.
      - series: 'catamaran_tls_certificate_expiry_timestamp_seconds{instance="a:7401", job="catamaran", use="clients"}'
        values: 86400x120
      - series: 'catamaran_tls_certificate_warning_timestamp_seconds{instance="a:7401", job="catamaran", use="clients"}'
        values: 69120x120
      - series: 'catamaran_login_failures_total{instance="a:7401", job="catamaran"}'
        values: 0+1x120
      # Behind, but catching up.
      - series: 'catamaran_group_lag_seconds{instance="a:7401", job="catamaran", group="bills"}'
        values: 9000-60x120
      - series: 'up{instance="a:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_brokers{instance="a:7401", job="catamaran", state="fenced"}'
        values: 0x120
      - series: 'catamaran_node_incarnation_start_timestamp_seconds{instance="a:7401", job="catamaran"}'
        values: 1700000000x120
      - series: 'catamaran_controller_is_active{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_quorum_leader_changes_total{instance="a:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_metadata_healthy{instance="a:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_metadata_state_differs{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_metadata_commands_total{instance="a:7401", job="catamaran", outcome="failed"}'
        values: 0+1x120
      - series: 'catamaran_partition_leaderless{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_partition_under_min_isr{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_partition_under_replicated{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_logs_failed{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_log_sync_errors_total{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_storage_full{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_rpc_refused_overload_total{instance="a:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_storage_free_bytes{instance="a:7401", job="catamaran"}'
        values: 8000-1x120
      - series: 'catamaran_storage_total_bytes{instance="a:7401", job="catamaran"}'
        values: 10000x120
      - series: 'catamaran_open_files{instance="a:7401", job="catamaran"}'
        values: 300x120
      - series: 'catamaran_open_files_max{instance="a:7401", job="catamaran"}'
        values: 1048576x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.1"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.25"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.5"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="a:7401", job="catamaran", le="+Inf"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.1"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.25"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="0.5"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="a:7401", job="catamaran", le="+Inf"}'
        values: 0+600x120
      - series: 'catamaran_rpc_requests_total{instance="a:7401", job="catamaran", method="BatchService/AppendStream", code="OK"}'
        values: 0+6000x120
      - series: 'catamaran_rpc_requests_total{instance="a:7401", job="catamaran", method="BatchService/AppendStream", code="UNAVAILABLE"}'
        values: 0+6x120
      - series: 'up{instance="b:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_brokers{instance="b:7401", job="catamaran", state="fenced"}'
        values: 0x120
      - series: 'catamaran_node_incarnation_start_timestamp_seconds{instance="b:7401", job="catamaran"}'
        values: 1700000000x120
      - series: 'catamaran_controller_is_active{instance="b:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_quorum_leader_changes_total{instance="b:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_metadata_healthy{instance="b:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_metadata_state_differs{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_metadata_commands_total{instance="b:7401", job="catamaran", outcome="failed"}'
        values: 0+1x120
      - series: 'catamaran_partition_leaderless{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_partition_under_min_isr{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_partition_under_replicated{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_logs_failed{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_log_sync_errors_total{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_storage_full{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_rpc_refused_overload_total{instance="b:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_storage_free_bytes{instance="b:7401", job="catamaran"}'
        values: 8000-1x120
      - series: 'catamaran_storage_total_bytes{instance="b:7401", job="catamaran"}'
        values: 10000x120
      - series: 'catamaran_open_files{instance="b:7401", job="catamaran"}'
        values: 300x120
      - series: 'catamaran_open_files_max{instance="b:7401", job="catamaran"}'
        values: 1048576x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="b:7401", job="catamaran", le="0.1"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="b:7401", job="catamaran", le="0.25"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="b:7401", job="catamaran", le="0.5"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="b:7401", job="catamaran", le="+Inf"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="b:7401", job="catamaran", le="0.1"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="b:7401", job="catamaran", le="0.25"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="b:7401", job="catamaran", le="0.5"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="b:7401", job="catamaran", le="+Inf"}'
        values: 0+600x120
      - series: 'catamaran_rpc_requests_total{instance="b:7401", job="catamaran", method="BatchService/AppendStream", code="OK"}'
        values: 0+6000x120
      - series: 'catamaran_rpc_requests_total{instance="b:7401", job="catamaran", method="BatchService/AppendStream", code="UNAVAILABLE"}'
        values: 0+6x120
      - series: 'up{instance="c:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_brokers{instance="c:7401", job="catamaran", state="fenced"}'
        values: 0x120
      - series: 'catamaran_node_incarnation_start_timestamp_seconds{instance="c:7401", job="catamaran"}'
        values: 1700000000x120
      - series: 'catamaran_controller_is_active{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_quorum_leader_changes_total{instance="c:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_metadata_healthy{instance="c:7401", job="catamaran"}'
        values: 1x120
      - series: 'catamaran_metadata_state_differs{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_metadata_commands_total{instance="c:7401", job="catamaran", outcome="failed"}'
        values: 0+1x120
      - series: 'catamaran_partition_leaderless{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_partition_under_min_isr{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_partition_under_replicated{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_logs_failed{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_log_sync_errors_total{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_storage_full{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_rpc_refused_overload_total{instance="c:7401", job="catamaran"}'
        values: 0x120
      - series: 'catamaran_storage_free_bytes{instance="c:7401", job="catamaran"}'
        values: 8000-1x120
      - series: 'catamaran_storage_total_bytes{instance="c:7401", job="catamaran"}'
        values: 10000x120
      - series: 'catamaran_open_files{instance="c:7401", job="catamaran"}'
        values: 300x120
      - series: 'catamaran_open_files_max{instance="c:7401", job="catamaran"}'
        values: 1048576x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="c:7401", job="catamaran", le="0.1"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="c:7401", job="catamaran", le="0.25"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="c:7401", job="catamaran", le="0.5"}'
        values: 0+600x120
      - series: 'catamaran_produce_duration_seconds_bucket{instance="c:7401", job="catamaran", le="+Inf"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="c:7401", job="catamaran", le="0.1"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="c:7401", job="catamaran", le="0.25"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="c:7401", job="catamaran", le="0.5"}'
        values: 0+600x120
      - series: 'catamaran_log_fsync_duration_seconds_bucket{instance="c:7401", job="catamaran", le="+Inf"}'
        values: 0+600x120
      - series: 'catamaran_rpc_requests_total{instance="c:7401", job="catamaran", method="BatchService/AppendStream", code="OK"}'
        values: 0+6000x120
      - series: 'catamaran_rpc_requests_total{instance="c:7401", job="catamaran", method="BatchService/AppendStream", code="UNAVAILABLE"}'
        values: 0+6x120
    promql_expr_test:
      - expr: ALERTS
        eval_time: 30m
        exp_samples: []
      - expr: ALERTS
        eval_time: 120m
        exp_samples: []
