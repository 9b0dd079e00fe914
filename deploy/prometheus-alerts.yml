# Prometheus alert rules. Load them with rule_files: ['prometheus-alerts.yml'].
# The group "broker" also works for RabbitMQ nodes; the group "warren" is specific to Warren.
groups:
  - name: broker
    rules:
      - alert: BrokerNodeDown
        expr: up{job="warren"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is down or cannot be scraped'
      - alert: BrokerPublishersBlocked
        expr: rabbitmq_alarms_memory_used_watermark == 1 or rabbitmq_alarms_free_disk_space_watermark == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has a memory or disk alarm: publishers are blocked on all nodes'
      - alert: BrokerMemoryHigh
        expr: rabbitmq_process_resident_memory_bytes / (rabbitmq_resident_memory_limit_bytes > 0) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses more than 80 % of its memory high watermark'
      - alert: BrokerDiskLow
        expr: rabbitmq_disk_space_available_bytes < 2 * rabbitmq_disk_space_available_limit_bytes
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space, less than twice its disk_free_limit'
      - alert: BrokerFilesRunOut
        expr: rabbitmq_process_open_fds / (rabbitmq_process_max_fds > 0) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses more than 90 % of its file descriptors'
      - alert: BrokerNobodyConsumes
        expr: rabbitmq_queue_messages_ready > 0 and rabbitmq_queue_consumers == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Messages are ready on {{ $labels.instance }}, and none of its queues has a consumer'
      - alert: BrokerMessagesDropped
        expr: rate(rabbitmq_global_messages_unroutable_dropped_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Messages published on {{ $labels.instance }} are unroutable and dropped'
      - alert: BrokerLoginsRefused
        expr: sum without(protocol) (rate(rabbitmq_auth_attempts_failed_total[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has more than one failed authentication per second'
  - name: warren
    rules:
      - alert: BrokerMessagesWait
        expr: rabbitmq_queue_oldest_message_age_seconds > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A message on {{ $labels.instance }} has waited for {{ $value | humanizeDuration }}'
      - alert: BrokerMessagesDamaged
        expr: rabbitmq_queue_messages_damaged_total > 0
        labels: { severity: critical }
        annotations:
          summary: 'Disk corruption on {{ $labels.instance }} has lost {{ $value }} messages: run ctl list_damaged_messages, and replace the disk'
      - alert: BrokerNodeNotHeard
        expr: erlang_vm_dist_node_state < 3
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot reach {{ $labels.peer }}'
      - alert: BrokerElections
        expr: max without(instance) (increase(rabbitmq_raft_term_total[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: 'The metadata leader was elected {{ $value | humanize }} times in 15 minutes: check the network and CPU load of the nodes'
      - alert: BrokerEventLoopHeldUp
        expr: rabbitmq_event_loop_delay_seconds > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has event loop stalls of over a second: check its CPU load'
