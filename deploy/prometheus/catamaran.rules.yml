# Alerts and recording rules for a cluster that Prometheus scrapes as the job "catamaran" (prometheus.yml).
# Severity: critical needs action immediately, also at night. warning can wait for the next working day.
groups:
  - name: catamaran.recording
    rules:
      - record: instance:catamaran_produce_duration_seconds:p99_5m
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(catamaran_produce_duration_seconds_bucket[5m])))
      - record: instance:catamaran_log_fsync_duration_seconds:p99_5m
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(catamaran_log_fsync_duration_seconds_bucket[5m])))
      - record: instance:catamaran_rpc_errors:ratio_5m
        expr: >-
          sum by (job, instance) (rate(catamaran_rpc_requests_total{code=~"UNKNOWN|DEADLINE_EXCEEDED|RESOURCE_EXHAUSTED|INTERNAL|UNAVAILABLE|DATA_LOSS"}[5m]))
          / sum by (job, instance) (rate(catamaran_rpc_requests_total[5m]))

  - name: catamaran.alerts
    rules:
      - alert: CatamaranDown
        expr: absent(up{job="catamaran"} == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'No broker answers'
          description: 'Prometheus can''t reach any broker of the job catamaran.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarandown
      - alert: CatamaranBrokerDown
        expr: up{job="catamaran"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} doesn''t answer'
          description: 'Prometheus can''t scrape its HTTP port. If the broker is down, other brokers lead its partitions where they can.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranbrokerdown
      - alert: CatamaranBrokerFenced
        expr: max by (job, namespace) (catamaran_brokers{state="fenced"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} brokers are fenced'
          description: 'They are down, unreachable, hanging or still starting, and lead no partitions.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranbrokerfenced
      - alert: CatamaranBrokerRestarts
        expr: changes(catamaran_node_incarnation_start_timestamp_seconds[30m]) > 3
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} restarts repeatedly'
          description: 'It was started {{ $value }} times in the last 30 minutes.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranbrokerrestarts
      - alert: CatamaranNoController
        expr: sum by (job, namespace) (catamaran_controller_is_active) != 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The cluster has {{ $value }} active controllers instead of 1'
          description: 'Without a controller, topics and settings can''t be changed, and partitions of a failed broker get no new leader.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarannocontroller
      - alert: CatamaranQuorumUnstable
        expr: max by (job, namespace) (increase(catamaran_quorum_leader_changes_total[15m])) >= 4
        labels:
          severity: warning
        annotations:
          summary: 'The leader of the metadata quorum changes repeatedly'
          description: 'It changed {{ $value | humanize }} times in the last 15 minutes.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranquorumunstable
      - alert: CatamaranQuorumMemberLags
        expr: catamaran_quorum_follower_lag_entries > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.peer }} lags far behind in the metadata log'
          description: 'It lags by {{ $value }} entries, so its information about leaders and topics is out of date.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranquorummemberlags
      - alert: CatamaranMetadataStopped
        expr: catamaran_metadata_healthy == 0
        labels:
          severity: critical
        annotations:
          summary: 'Broker {{ $labels.instance }} no longer receives metadata updates'
          description: 'It stopped taking part in the metadata quorum, because its disk failed or its metadata log is damaged.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranmetadatastopped
      - alert: CatamaranMetadataDiffers
        expr: catamaran_metadata_state_differs > 0
        labels:
          severity: critical
        annotations:
          summary: 'The metadata of broker {{ $labels.instance }} differs from the controller''s'
          description: 'One of the two copies is damaged.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranmetadatadiffers
      - alert: CatamaranMetadataChangesFail
        expr: sum by (job, namespace) (rate(catamaran_metadata_commands_total{outcome="failed"}[5m])) > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Changes of topics and settings fail'
          description: '{{ $value | humanize }} changes per second fail, because the metadata quorum has no leader, no majority or no disk space.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranmetadatachangesfail
      - alert: CatamaranPartitionLeaderless
        expr: max by (job, namespace) (catamaran_partition_leaderless) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} partitions have no leader'
          description: 'These partitions can''t be read or written.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranpartitionleaderless
      - alert: CatamaranPartitionBelowMinInSync
        expr: max by (job, namespace) (catamaran_partition_under_min_isr) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} partitions reject writes with acks=all'
          description: 'They have fewer in-sync replicas than min.insync.replicas. Reads still work.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranpartitionbelowmininsync
      - alert: CatamaranPartitionUnderReplicated
        expr: max by (job, namespace) (catamaran_partition_under_replicated) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} partitions have a replica that isn''t in sync'
          description: 'One more failure might make these partitions unavailable.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranpartitionunderreplicated
      - alert: CatamaranLogFailed
        expr: catamaran_logs_failed > 0 or increase(catamaran_log_sync_errors_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: 'Broker {{ $labels.instance }} can''t write to its disk'
          description: '{{ $value }} partition logs or syncs failed. These partitions accept no writes on this broker until it is restarted.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranlogfailed
      - alert: CatamaranRecordsUnreadable
        expr: catamaran_partitions_unreadable > 0
        labels:
          severity: critical
        annotations:
          summary: 'Broker {{ $labels.instance }} has damaged records that no other replica has'
          description: 'Consumers of {{ $value }} partitions stop at these records.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranrecordsunreadable
      - alert: CatamaranCommittedDataMissing
        expr: catamaran_committed_data_aside > 0
        labels:
          severity: critical
        annotations:
          summary: 'Broker {{ $labels.instance }} keeps data aside that the cluster might lack'
          description: 'The broker has set the data aside. Read it out, then confirm the loss.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarancommitteddatamissing
      - alert: CatamaranScrubOverdue
        expr: catamaran_scrub_oldest_check_age_seconds > 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} hasn''t verified all its records for {{ $value | humanizeDuration }}'
          description: 'The daily check falls behind, so damaged records can stay unnoticed and unrepaired.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranscruboverdue
      - alert: CatamaranDiskSlow
        expr: catamaran_disk_sync_seconds and catamaran_disk_slow == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of broker {{ $labels.instance }} is slow: a sync takes {{ $value | humanizeDuration }}'
          description: 'Partitions continue without this disk if they have min.insync.replicas other in-sync replicas. Otherwise their writes wait for it.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarandiskslow
      - alert: CatamaranClockContradicted
        expr: catamaran_clock_ahead_seconds and catamaran_clock_contradicted == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The clock of broker {{ $labels.instance }} seems wrong, so the broker deletes no records by age'
          description: 'It is {{ $value | humanizeDuration }} ahead of the other brokers'' clocks (negative: behind). {{ with printf "catamaran_storage_full_in_seconds{instance=%q} < Inf" $labels.instance | query }}At the current rate, the disk will be full in {{ . | first | value | humanizeDuration }}.{{ end }}'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranclockcontradicted
      - alert: CatamaranStorageFull
        expr: catamaran_storage_full > 0
        labels:
          severity: critical
        annotations:
          summary: 'Broker {{ $labels.instance }} rejects writes: its disk is full'
          description: 'Free disk space is down to storage.free_bytes_reserve. Reads, deletion and metadata changes still work.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranstoragefull
      - alert: CatamaranStorageLow
        expr: catamaran_storage_free_bytes / catamaran_storage_total_bytes < 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of broker {{ $labels.instance }} is nearly full'
          description: 'Only {{ $value | humanizePercentage }} of it is free.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranstoragelow
      - alert: CatamaranStorageFillsSoon
        expr: predict_linear(catamaran_storage_free_bytes[1h], 4 * 3600) < 0 and catamaran_storage_free_bytes / catamaran_storage_total_bytes < 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of broker {{ $labels.instance }} will be full in four hours'
          description: 'This is a forecast from the growth in the last hour.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranstoragefillssoon
      - alert: CatamaranSyncSlow
        expr: instance:catamaran_log_fsync_duration_seconds:p99_5m > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of broker {{ $labels.instance }} is slow'
          description: '1 % of its syncs take more than {{ $value | humanizeDuration }}. Writes to topics with durability=sync wait for them.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaransyncslow
      - alert: CatamaranProduceSlow
        expr: instance:catamaran_produce_duration_seconds:p99_5m > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} acknowledges writes slowly'
          description: '1 % of the batches wait for more than {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranproduceslow
      - alert: CatamaranRequestsFail
        expr: instance:catamaran_rpc_errors:ratio_5m > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Requests to broker {{ $labels.instance }} fail'
          description: '{{ $value | humanizePercentage }} of the requests fail for reasons that the clients didn''t cause.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranrequestsfail
      - alert: CatamaranOverloaded
        expr: rate(catamaran_rpc_refused_overload_total[5m]) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} rejects requests because of its limits'
          description: 'It rejects {{ $value | humanize }} requests per second.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranoverloaded
      - alert: CatamaranFilesRunOut
        expr: catamaran_open_files / catamaran_open_files_max > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} is reaching its limit of open files'
          description: '{{ $value | humanizePercentage }} of the limit is in use.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranfilesrunout
      - alert: CatamaranGroupFallsBehind
        expr: catamaran_group_lag_seconds > 300 and delta(catamaran_group_lag_seconds[15m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The lag of consumer group {{ $labels.group }} keeps growing'
          description: 'The oldest record that it hasn''t read yet is {{ $value | humanizeDuration }} old.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarangroupfallsbehind
      - alert: CatamaranGroupMissedRecords
        expr: catamaran_group_missed_records > 0
        labels:
          severity: warning
        annotations:
          summary: 'Consumer group {{ $labels.group }} has missed records'
          description: 'About {{ $value }} records were deleted before it had committed them.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarangroupmissedrecords
      - alert: CatamaranTableFull
        # A write table reports a refusal for 5 minutes, so a longer wait would hide single ones.
        expr: sum by (job, topic) (catamaran_table_partitions_full) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Table {{ $labels.topic }} has reached a limit of its memory'
          description: 'It refuses growth or look-ups. catamaran cluster health names the partitions and the limit.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarantablefull
      - alert: CatamaranTablesNearBrokerLimit
        expr: catamaran_table_memory_bytes / catamaran_table_memory_limit_bytes > 0.8
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The tables of broker {{ $labels.instance }} take {{ $value | humanizePercentage }} of limits.table_bytes'
          description: 'At that limit, all tables that the broker leads refuse growth or look-ups.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarantablesnearbrokerlimit
      - alert: CatamaranQueueFallsBehind
        # As in the cluster's health, an old record in a long job or backoff is no backlog. A scheduled record
        # doesn't count as waiting, and its age begins when it's due.
        expr: >-
          catamaran_queue_oldest_age_seconds > 900 and delta(catamaran_queue_oldest_age_seconds[15m]) > 0
          and catamaran_queue_waiting_records - catamaran_queue_behind_transactions_records
          > catamaran_queue_locked_records + catamaran_queue_delayed_records + catamaran_queue_accepted_last_minute
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The oldest record of queue {{ $labels.queue }} keeps getting older'
          description: 'It isn''t finished after {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranqueuefallsbehind
      - alert: CatamaranQueueHeldUp
        expr: catamaran_queue_held_up == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The work of queue {{ $labels.queue }} is held up'
          description: 'catamaran queue describe shows the cause and what to do.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranqueueheldup
      - alert: CatamaranQueueJobsAtRisk
        expr: catamaran_queue_jobs_at_risk == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Queue {{ $labels.queue }} has jobs that might be late or lost'
          description: 'catamaran queue describe shows the cause and what to do.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranqueuejobsatrisk
      - alert: CatamaranQueueRecordsDied
        expr: max_over_time(catamaran_queue_died_last_minute[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'Queue {{ $labels.queue }} has new dead records'
          description: 'In the last 15 minutes, up to {{ $value | humanize }} a minute were rejected, failed their last attempt, expired or had an invalid time.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranqueuerecordsdied
      - alert: CatamaranDeadLettersStuck
        expr: increase(catamaran_queue_dead_letter_errors_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} can''t write dead letters'
          description: 'A partition of a queue delivers nothing once it has 10,000 unwritten dead letters.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarandeadlettersstuck
      - alert: CatamaranQueueRecordsDeleted
        expr: increase(catamaran_queue_deleted_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'Records at broker {{ $labels.instance }} were deleted before a queue had finished them'
          description: 'Up to about {{ $value | humanize }} records were affected in an hour.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranqueuerecordsdeleted
      - alert: CatamaranTransactionStaysOpen
        expr: catamaran_transaction_oldest_open_seconds > 900
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A transaction holds back readers at broker {{ $labels.instance }}'
          description: 'It has been open for {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarantransactionstaysopen
      - alert: CatamaranTierUploadsLag
        expr: catamaran_tier_upload_lag_seconds > 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} uploads records to the bucket too late'
          description: 'A record has waited for {{ $value | humanizeDuration }}. Local retention deletes only uploaded records, so the disks can fill up.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarantieruploadslag
      - alert: CatamaranTierStalled
        expr: catamaran_tier_partitions_stalled > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} can''t use the bucket'
          description: 'Tiering of {{ $value }} partitions is stalled. Their records stay on the disks, and reads from the bucket might fail.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarantierstalled
      - alert: CatamaranTierDamaged
        expr: catamaran_tier_partitions_damaged > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Objects in the bucket are missing or damaged'
          description: '{{ $value }} partitions that broker {{ $labels.instance }} leads are affected. The objects might have been the only copy of their records.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarantierdamaged
      - alert: CatamaranBucketContested
        expr: max by (job) (catamaran_tier_bucket_contested) == 1
        labels:
          severity: warning
        annotations:
          summary: 'A copy of this cluster has used the bucket, or this cluster was rolled back'
          description: 'Retention deletes no tiered records until the bucket is confirmed, so the disks can fill up.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranbucketcontested
      - alert: CatamaranMirrorStopped
        expr: catamaran_mirror_partitions_stopped > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Mirrored partitions have stopped at broker {{ $labels.instance }}'
          description: '{{ $value }} partitions copy nothing until an operator acts. The committed offsets of their mirror''s groups wait, too.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranmirrorstopped
      - alert: CatamaranMirrorBehind
        expr: catamaran_mirror_lag_seconds > 300
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A mirror lags behind its source at broker {{ $labels.instance }}'
          description: 'A partition hasn''t been complete for {{ $value | humanizeDuration }}. A forced promotion would lose the records that weren''t copied.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranmirrorbehind
      - alert: CatamaranMirrorDiffers
        expr: max by (job) (catamaran_mirrors_differing) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A mirror differs from its source'
          description: '{{ $value }} mirrors can''t copy some topics, committed offsets, ACLs or schemas.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranmirrordiffers
      - alert: CatamaranCertificateExpiring
        expr: >-
          catamaran_tls_certificate_expiry_timestamp_seconds - time() > 0
          and catamaran_tls_certificate_warning_timestamp_seconds < time()
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The certificate of broker {{ $labels.instance }} for {{ $labels.use }} expires soon'
          description: 'It expires in {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarancertificateexpiring
      - alert: CatamaranCertificateExpired
        expr: last_over_time(catamaran_tls_certificate_expiry_timestamp_seconds[1h]) < time()
        labels:
          severity: critical
        annotations:
          summary: 'The certificate of broker {{ $labels.instance }} for {{ $labels.use }} has expired'
          description: 'New connections fail.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarancertificateexpired
      - alert: CatamaranCertificateRefused
        expr: increase(catamaran_tls_certificates_refused_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'Broker {{ $labels.instance }} refused a new certificate'
          description: 'It continues with the old one, and wouldn''t start with these files.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamarancertificaterefused
      - alert: CatamaranLoginsFail
        expr: rate(catamaran_login_failures_total[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Logins at broker {{ $labels.instance }} fail'
          description: '{{ $value | humanize }} logins fail per second.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranloginsfail
      - alert: CatamaranAuditIncomplete
        expr: increase(catamaran_audit_dropped_total[30m]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'The audit log of broker {{ $labels.instance }} misses events'
          description: 'About {{ $value | humanize }} events were dropped in 30 minutes.'
          runbook_url: https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/alerts.md#catamaranauditincomplete
