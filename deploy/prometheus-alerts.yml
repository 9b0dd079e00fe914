# Prometheus alert rules. Load them with rule_files: ['prometheus-alerts.yml'], and scrape /metrics of every node in a
# job named "warren". If that job has several clusters, give the targets of each cluster a label of their own.
# The group "broker" also works for RabbitMQ nodes; the group "warren" is specific to Warren.
# A duration in seconds is written as a multiple of 60, 3600 or 86400, so that `npm run soak -- drill` can scale it.
groups:
  - name: broker
    rules:
      - alert: BrokerNodeDown
        expr: up{job="warren"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is down or cannot be scraped'
          runbook: packages/docs/alerts.md#brokernodedown
      - alert: BrokerNodeUnreachable
        expr: count without(instance, pod) (erlang_vm_dist_node_state < 3)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Node {{ $labels.peer }} is unreachable from {{ $value }} of the other nodes'
          runbook: packages/docs/alerts.md#brokernodeunreachable
      - alert: BrokerPublishersBlocked
        expr: rabbitmq_alarms_memory_used_watermark == 1 or rabbitmq_alarms_free_disk_space_watermark == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has a memory or disk alarm: publishers are blocked on all nodes'
          runbook: packages/docs/alerts.md#brokerpublishersblocked
      - alert: BrokerVhostBlocked
        expr: rabbitmq_vhost_alarm == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Virtual host {{ $labels.vhost }} uses too much {{ $labels.resource }} on {{ $labels.instance }}: its publishers are blocked on all nodes'
          runbook: packages/docs/alerts.md#brokervhostblocked
      # The short window ends the alert soon after the disk has stopped filling.
      - alert: BrokerDiskFillingUp
        expr: predict_linear(rabbitmq_disk_space_available_bytes[30m], 4 * 3600) < rabbitmq_disk_space_available_limit_bytes and predict_linear(rabbitmq_disk_space_available_bytes[10m], 4 * 3600) < rabbitmq_disk_space_available_limit_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} will reach its disk_free_limit within four hours at the current rate'
          runbook: packages/docs/alerts.md#brokerdiskfillingup
      - alert: BrokerDiskLow
        expr: rabbitmq_disk_space_available_bytes < 2 * rabbitmq_disk_space_available_limit_bytes
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space, less than twice its disk_free_limit'
          runbook: packages/docs/alerts.md#brokerdisklow
      # One node of a node group can reach its watermark while the sums of the group are low.
      - alert: BrokerMemoryHigh
        expr: (rabbitmq_memory_watermark_ratio or rabbitmq_process_resident_memory_bytes / (rabbitmq_resident_memory_limit_bytes > 0)) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses more than 80 % of its memory high watermark'
          runbook: packages/docs/alerts.md#brokermemoryhigh
      - alert: BrokerFilesRunOut
        expr: rabbitmq_process_open_fds / (rabbitmq_process_max_fds > 0) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses more than 90 % of its file descriptors'
          runbook: packages/docs/alerts.md#brokerfilesrunout
      # An MQTT topic without subscribers is normal.
      - alert: BrokerMessagesDropped
        expr: rate(rabbitmq_global_messages_unroutable_dropped_total{protocol!~"mqtt.*"}[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Messages published on {{ $labels.instance }} are unroutable and dropped'
          runbook: packages/docs/alerts.md#brokermessagesdropped
      - alert: BrokerLoginsRefused
        expr: sum without(protocol) (rate(rabbitmq_auth_attempts_failed_total[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has more than one failed authentication per second'
          runbook: packages/docs/alerts.md#brokerloginsrefused
  - name: warren
    rules:
      - alert: BrokerNoMetadataQuorum
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type="no_quorum"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The cluster has no metadata quorum: declarations and failovers do not work'
          runbook: packages/docs/alerts.md#brokernometadataquorum
      - alert: BrokerQueueDown
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type="queue_unavailable", severity="error"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Queues that are down or cannot confirm publishes: {{ $value }}'
          runbook: packages/docs/alerts.md#brokerqueuedown
      - alert: BrokerQueueAtRisk
        expr: max without(instance, pod) (rabbitmq_cluster_queues_at_risk) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'Replicated queues that one more failure would stop: {{ $value }}'
          runbook: packages/docs/alerts.md#brokerqueueatrisk
      - alert: BrokerReplicasMissing
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type=~"replicas_out_of_sync|under_replicated", severity="warning"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Queues have replicas that are missing or out of sync: when all nodes are running, run ctl rebalance all --repair'
          runbook: packages/docs/alerts.md#brokerreplicasmissing
      - alert: BrokerZoneCritical
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type=~"zone_critical|no_zone", severity="warning"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The cluster would not survive the loss of a zone, or a node has no zone'
          runbook: packages/docs/alerts.md#brokerzonecritical
      - alert: BrokerMessagesDamaged
        expr: sum without(type, code, severity) (rabbitmq_node_findings{type="damaged", severity="error"}) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Queues on {{ $labels.instance }} have lost messages to disk corruption'
          runbook: packages/docs/alerts.md#brokermessagesdamaged
      - alert: BrokerQueueAbandoned
        expr: sum without(instance, pod, type, code, severity) (rabbitmq_node_findings{type="no_consumers", severity="warning"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Queues that have messages but no consumer: {{ $value }}'
          runbook: packages/docs/alerts.md#brokerqueueabandoned
      # Rules with avg_over_time also catch a problem that is interrupted now and then.
      - alert: BrokerConsumersStuck
        expr: sum without(instance, pod, type, code, severity) (avg_over_time(rabbitmq_node_findings{type=~"stuck|redelivery_loop", severity=~"error|warning"}[10m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Consumers do not acknowledge their messages, or keep requeueing them'
          runbook: packages/docs/alerts.md#brokerconsumersstuck
      - alert: BrokerBacklogGrowing
        expr: sum without(instance, pod, type, code, severity) (avg_over_time(rabbitmq_node_findings{type="slow_consumers", severity="warning"}[10m])) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A queue keeps growing because its consumers are too slow'
          runbook: packages/docs/alerts.md#brokerbackloggrowing
      - alert: BrokerMessagesWait
        expr: rabbitmq_node_backlog_age_seconds > 1 * 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A message on {{ $labels.instance }} has waited for {{ $value | humanizeDuration }}'
          runbook: packages/docs/alerts.md#brokermessageswait
      - alert: BrokerStreamLagGrowing
        expr: (rabbitmq_stream_group_lag_seconds > 5 * 60 and deriv(rabbitmq_stream_group_lag_messages[15m]) > 0) or (rabbitmq_stream_consumer_max_offset_lag > 10000 and deriv(rabbitmq_stream_consumer_max_offset_lag[15m]) > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A stream consumer or consumer group on {{ $labels.instance }} keeps falling behind'
          runbook: packages/docs/alerts.md#brokerstreamlaggrowing
      - alert: BrokerRoutingBlocked
        expr: sum without(instance, pod, type, code, severity) (rabbitmq_node_findings{type=~"dead_letters_blocked|commits_blocked|old_transaction", severity="warning"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Dead-lettered or transactional messages cannot reach their queues'
          runbook: packages/docs/alerts.md#brokerroutingblocked
      # These two findings last for five minutes after the last message, so a short burst fires the alert.
      - alert: BrokerQueueDiscarding
        expr: sum without(instance, pod, type, code, severity) (rabbitmq_node_findings{type="messages_discarded", severity="warning"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'A queue discards messages'
          runbook: packages/docs/alerts.md#brokerqueuediscarding
      - alert: BrokerDeadLettersGrowing
        expr: sum without(instance, pod, type, code, severity) (rabbitmq_node_findings{type="dead_letters_growing", severity="warning"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Dead-letter queues that grow and are not consumed: {{ $value }}'
          runbook: packages/docs/alerts.md#brokerdeadlettersgrowing
      - alert: BrokerQueuePaused
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type="paused", severity="warning"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'Queues that have been paused for over an hour: {{ $value }}'
          runbook: packages/docs/alerts.md#brokerqueuepaused
      - alert: BrokerShovelDown
        expr: sum without(instance, pod, type, code, severity) (avg_over_time(rabbitmq_node_findings{type="shovel_down", severity="error"}[5m])) > 0.5
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'A shovel is stopped or blocked, or keeps failing'
          runbook: packages/docs/alerts.md#brokershoveldown
      - alert: BrokerFederationLinkDown
        expr: sum without(instance, pod, type, code, severity) (avg_over_time(rabbitmq_node_findings{type="link_down", severity="error"}[5m])) > 0.5
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'A federation link is down, or keeps failing'
          runbook: packages/docs/alerts.md#brokerfederationlinkdown
      - alert: BrokerStandbyLagging
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type="standby_lagging", severity="warning"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The standby site is more than a minute behind'
          runbook: packages/docs/alerts.md#brokerstandbylagging
      - alert: BrokerStandbyIncomplete
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type="standby_incomplete", severity="warning"}) > 0
        for: 60m
        labels: { severity: warning }
        annotations:
          summary: 'The standby site has had no complete copy for an hour'
          runbook: packages/docs/alerts.md#brokerstandbyincomplete
      - alert: BrokerSwitchoverStuck
        expr: max without(instance, pod, type, code, severity) (rabbitmq_cluster_findings{type="switchover_stuck", severity="warning"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'A switchover between the sites is making no progress'
          runbook: packages/docs/alerts.md#brokerswitchoverstuck
      - alert: BrokerMessagesKept
        expr: sum without(instance, pod, type, code, severity) (rabbitmq_node_findings{type="kept_messages", severity="warning"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Confirmed messages of the old site wait to be republished or discarded'
          runbook: packages/docs/alerts.md#brokermessageskept
      - alert: BrokerCertificateExpiring
        expr: min without(protocol, address, port) (rabbitmq_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A TLS certificate of {{ $labels.instance }} expires within 14 days, or has expired'
          runbook: packages/docs/alerts.md#brokercertificateexpiring
      # For daily backups. Backups of selected vhosts or queues count only in a cluster that has had no full backup.
      - alert: BrokerBackupOverdue
        expr: time() - (max without(instance, pod, scope) (rabbitmq_cluster_last_backup_timestamp_seconds{scope="full"} > 0) or max without(instance, pod, scope) (rabbitmq_cluster_last_backup_timestamp_seconds{scope="selection"} > 0)) > 26 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The last complete backup was {{ $value | humanizeDuration }} ago'
          runbook: packages/docs/alerts.md#brokerbackupoverdue
      - alert: BrokerNodeDegraded
        expr: max without(instance, pod) (rabbitmq_cluster_member_degraded) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.part }} of node {{ $labels.member }} is slow or hangs'
          runbook: packages/docs/alerts.md#brokernodedegraded
      # The term of a node that joins jumps, so only an increase on every node counts.
      - alert: BrokerElections
        expr: min without(instance, pod) (increase(rabbitmq_raft_term_total[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: 'The metadata leader was elected {{ $value | humanize }} times in 15 minutes'
          runbook: packages/docs/alerts.md#brokerelections
      - alert: BrokerEventLoopStalled
        expr: rabbitmq_event_loop_delay_seconds > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has event loop stalls of over a second'
          runbook: packages/docs/alerts.md#brokereventloopstalled
