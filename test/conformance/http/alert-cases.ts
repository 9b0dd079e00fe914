// For each alert of deploy/prometheus-alerts.yml: metrics under which it has to fire, when, and what it then says.
export interface AlertCase {
  readonly alert: string
  /** One value a minute, as promtool writes series. */
  readonly series: Readonly<Record<string, string>>
  readonly afterMinutes: number
  readonly labels: Readonly<Record<string, string>>
  readonly summary: string
}

const NODE = 'instance="hare:15692"'
const hare = { instance: 'hare:15692' }
const WARNING = { severity: 'warning', ...hare }
const CRITICAL = { severity: 'critical', ...hare }

export const ALERT_CASES: readonly AlertCase[] = [
  {
    alert: 'BrokerNodeDown',
    series: { [`up{job="warren",${NODE}}`]: '1 0x5' },
    afterMinutes: 3,
    labels: { ...CRITICAL, job: 'warren' },
    summary: 'hare:15692 is down or cannot be scraped',
  },
  {
    alert: 'BrokerPublishersBlocked',
    series: {
      [`rabbitmq_alarms_memory_used_watermark{${NODE}}`]: '0x5',
      [`rabbitmq_alarms_free_disk_space_watermark{${NODE}}`]: '1x5',
    },
    afterMinutes: 3,
    labels: CRITICAL,
    summary: 'hare:15692 has a memory or disk alarm: publishers are blocked on all nodes',
  },
  {
    alert: 'BrokerMemoryHigh',
    series: {
      [`rabbitmq_process_resident_memory_bytes{${NODE}}`]: '900x15',
      [`rabbitmq_resident_memory_limit_bytes{${NODE}}`]: '1000x15',
    },
    afterMinutes: 12,
    labels: WARNING,
    summary: 'hare:15692 uses more than 80 % of its memory high watermark',
  },
  {
    alert: 'BrokerDiskLow',
    series: {
      [`rabbitmq_disk_space_available_bytes{${NODE}}`]: '1073741824x15',
      [`rabbitmq_disk_space_available_limit_bytes{${NODE}}`]: '1000000000x15',
    },
    afterMinutes: 12,
    labels: WARNING,
    summary: 'hare:15692 has 1GiB of free disk space, less than twice its disk_free_limit',
  },
  {
    alert: 'BrokerFilesRunOut',
    series: { [`rabbitmq_process_open_fds{${NODE}}`]: '95x15', [`rabbitmq_process_max_fds{${NODE}}`]: '100x15' },
    afterMinutes: 7,
    labels: WARNING,
    summary: 'hare:15692 uses more than 90 % of its file descriptors',
  },
  {
    alert: 'BrokerNobodyConsumes',
    series: { [`rabbitmq_queue_messages_ready{${NODE}}`]: '5x40', [`rabbitmq_queue_consumers{${NODE}}`]: '0x40' },
    afterMinutes: 32,
    labels: WARNING,
    summary: 'Messages are ready on hare:15692, and none of its queues has a consumer',
  },
  {
    alert: 'BrokerMessagesDropped',
    series: { [`rabbitmq_global_messages_unroutable_dropped_total{protocol="amqp091",${NODE}}`]: '0+60x15' },
    afterMinutes: 8,
    labels: { ...WARNING, protocol: 'amqp091' },
    summary: 'Messages published on hare:15692 are unroutable and dropped',
  },
  {
    alert: 'BrokerLoginsRefused',
    series: {
      [`rabbitmq_auth_attempts_failed_total{protocol="amqp091",${NODE}}`]: '0+40x20',
      [`rabbitmq_auth_attempts_failed_total{protocol="http",${NODE}}`]: '0+40x20',
    },
    afterMinutes: 15,
    labels: WARNING,
    summary: 'hare:15692 has more than one failed authentication per second',
  },
  {
    alert: 'BrokerMessagesWait',
    series: { [`rabbitmq_queue_oldest_message_age_seconds{${NODE}}`]: '7200x10' },
    afterMinutes: 7,
    labels: WARNING,
    summary: 'A message on hare:15692 has waited for 2h 0m 0s',
  },
  {
    alert: 'BrokerMessagesDamaged',
    series: { [`rabbitmq_queue_messages_damaged_total{${NODE}}`]: '0 3x5' },
    afterMinutes: 2,
    labels: CRITICAL,
    summary: 'Disk corruption on hare:15692 has lost 3 messages: run ctl list_damaged_messages, and replace the disk',
  },
  {
    alert: 'BrokerNodeNotHeard',
    series: { [`erlang_vm_dist_node_state{peer="rabbit@fox",${NODE}}`]: '1x5' },
    afterMinutes: 3,
    labels: { ...CRITICAL, peer: 'rabbit@fox' },
    summary: 'hare:15692 cannot reach rabbit@fox',
  },
  {
    alert: 'BrokerElections',
    series: { [`rabbitmq_raft_term_total{${NODE}}`]: '0+1x20' },
    afterMinutes: 16,
    labels: { severity: 'warning' },
    summary: 'The metadata leader was elected 15 times in 15 minutes: check the network and CPU load of the nodes',
  },
  {
    alert: 'BrokerEventLoopHeldUp',
    series: { [`rabbitmq_event_loop_delay_seconds{${NODE}}`]: '2x10' },
    afterMinutes: 7,
    labels: WARNING,
    summary: 'hare:15692 has event loop stalls of over a second: check its CPU load',
  },
]

/** For `promtool test rules`, which reads JSON as the YAML that it is. */
export function alertTests(rulesFile: string): string {
  const tests = ALERT_CASES.map(({ alert, series, afterMinutes, labels, summary }) => ({
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    alert_rule_test: [
      {
        eval_time: `${afterMinutes}m`,
        alertname: alert,
        exp_alerts: [{ exp_labels: labels, exp_annotations: { summary } }],
      },
    ],
  }))
  return JSON.stringify({ rule_files: [rulesFile], evaluation_interval: '1m', tests })
}
