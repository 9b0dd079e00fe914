// For each alert of deploy/prometheus-alerts.yml: metrics under which it fires, and similar ones under which it must not.

import { type Finding, findingCode } from '../../../packages/operations/src/index.ts'

/** One value a minute, as promtool writes series. A series without an instance is that of the node `hare`. */
type Series = Readonly<Record<string, string>>

export interface AlertCase {
  readonly alert: string
  readonly fires: Series
  readonly afterMinutes: number
  /** The time between evaluations. The default is 1. */
  readonly stepMinutes?: number
  readonly labels: Readonly<Record<string, string>>
  readonly summary: string
  /** Each must be silent at every evaluation up to `afterMinutes`. */
  readonly silent: readonly Series[]
}

const WARNING = { severity: 'warning' }
const CRITICAL = { severity: 'critical' }
const HARE = { instance: 'hare:15692' }
const FOX = 'instance="fox:15692"'
const FREE = 'rabbitmq_disk_space_available_bytes'
const FREE_LIMIT = { rabbitmq_disk_space_available_limit_bytes: '1000000000x60' }
const DROPPED = 'rabbitmq_global_messages_unroutable_dropped_total'
const FAILED_LOGINS = 'rabbitmq_auth_attempts_failed_total'
const EXPIRY = 'rabbitmq_certificate_expiry_timestamp_seconds'
const FULL_BACKUP = 'rabbitmq_cluster_last_backup_timestamp_seconds{scope="full"}'
const SELECTED_BACKUP = 'rabbitmq_cluster_last_backup_timestamp_seconds{scope="selection"}'
const DEGRADED = 'rabbitmq_cluster_member_degraded{member="rabbit@fox",part="disk"'
const DAY = 86_400
/** Present in three of four scrapes. */
const INTERRUPTED = '1 1 1 0 '.repeat(12).trim()

type FindingType = Finding['type']

/** Both nodes report it, and it must count once. */
function ofCluster(type: FindingType, severity: string, values: string): Series {
  const labels = `type="${type}",code="${findingCode(type)}",severity="${severity}"`
  return { [`rabbitmq_cluster_findings{${labels}}`]: values, [`rabbitmq_cluster_findings{${labels},${FOX}}`]: values }
}

function ofNode(type: FindingType, severity: string, values: string): Series {
  return { [`rabbitmq_node_findings{type="${type}",code="${findingCode(type)}",severity="${severity}"}`]: values }
}

export const ALERT_CASES: readonly AlertCase[] = [
  {
    alert: 'BrokerNodeDown',
    fires: { 'up{job="warren"}': '1 0x5' },
    afterMinutes: 3,
    labels: { ...CRITICAL, ...HARE, job: 'warren' },
    summary: 'hare:15692 is down or cannot be scraped',
    silent: [{ 'up{job="warren"}': '1 0 1x5' }, { 'up{job="other"}': '0x5' }],
  },
  {
    alert: 'BrokerNodeUnreachable',
    fires: {
      'erlang_vm_dist_node_state{peer="rabbit@owl"}': '1x5',
      [`erlang_vm_dist_node_state{peer="rabbit@owl",${FOX}}`]: '1x5',
    },
    afterMinutes: 3,
    labels: { ...CRITICAL, peer: 'rabbit@owl' },
    summary: 'Node rabbit@owl is unreachable from 2 of the other nodes',
    silent: [{ 'erlang_vm_dist_node_state{peer="rabbit@owl"}': '3 1 3x5' }],
  },
  {
    alert: 'BrokerPublishersBlocked',
    fires: { rabbitmq_alarms_memory_used_watermark: '0x5', rabbitmq_alarms_free_disk_space_watermark: '1x5' },
    afterMinutes: 3,
    labels: { ...CRITICAL, ...HARE },
    summary: 'hare:15692 has a memory or disk alarm: publishers are blocked on all nodes',
    silent: [{ rabbitmq_alarms_memory_used_watermark: '0 1 0x5', rabbitmq_alarms_free_disk_space_watermark: '0x5' }],
  },
  {
    alert: 'BrokerVhostBlocked',
    fires: {
      'rabbitmq_vhost_alarm{vhost="shop",resource="disk"}': '1x5',
      'rabbitmq_vhost_alarm{vhost="mail",resource="disk"}': '0x5',
    },
    afterMinutes: 3,
    labels: { ...CRITICAL, ...HARE, vhost: 'shop', resource: 'disk' },
    summary: 'Virtual host shop uses too much disk on hare:15692: its publishers are blocked on all nodes',
    silent: [{ 'rabbitmq_vhost_alarm{vhost="shop",resource="memory"}': '0 1 0x5' }],
  },
  {
    alert: 'BrokerDiskFillingUp',
    // 100 GB are free. The first loses 30 GB an hour, the second 6 GB, and the third 50 GB once.
    fires: { [FREE]: '100000000000-500000000x60', ...FREE_LIMIT },
    afterMinutes: 45,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 will reach its disk_free_limit within four hours at the current rate',
    silent: [
      { [FREE]: '100000000000-100000000x60', ...FREE_LIMIT },
      { [FREE]: '100000000000x15 50000000000x45', ...FREE_LIMIT },
    ],
  },
  {
    alert: 'BrokerDiskLow',
    fires: { [FREE]: '1073741824x15', ...FREE_LIMIT },
    afterMinutes: 12,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 has 1GiB of free disk space, less than twice its disk_free_limit',
    silent: [{ [FREE]: '2100000000x15', ...FREE_LIMIT }],
  },
  {
    alert: 'BrokerMemoryHigh',
    fires: { rabbitmq_process_resident_memory_bytes: '900x15', rabbitmq_resident_memory_limit_bytes: '1000x15' },
    afterMinutes: 12,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 uses more than 80 % of its memory high watermark',
    silent: [
      { rabbitmq_process_resident_memory_bytes: '700x15', rabbitmq_resident_memory_limit_bytes: '1000x15' },
      { rabbitmq_process_resident_memory_bytes: '900x15', rabbitmq_resident_memory_limit_bytes: '0x15' },
    ],
  },
  {
    alert: 'BrokerMemoryHigh',
    fires: {
      rabbitmq_memory_watermark_ratio: '0.9x15',
      rabbitmq_process_resident_memory_bytes: '300x15',
      rabbitmq_resident_memory_limit_bytes: '1000x15',
    },
    afterMinutes: 12,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 uses more than 80 % of its memory high watermark',
    silent: [{ rabbitmq_memory_watermark_ratio: '0.7x15' }],
  },
  {
    alert: 'BrokerFilesRunOut',
    fires: { rabbitmq_process_open_fds: '95x15', rabbitmq_process_max_fds: '100x15' },
    afterMinutes: 7,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 uses more than 90 % of its file descriptors',
    silent: [{ rabbitmq_process_open_fds: '85x15', rabbitmq_process_max_fds: '100x15' }],
  },
  {
    alert: 'BrokerMessagesDropped',
    fires: { [`${DROPPED}{protocol="amqp091"}`]: '0+60x15' },
    afterMinutes: 13,
    labels: { ...WARNING, ...HARE, protocol: 'amqp091' },
    summary: 'Messages published on hare:15692 are unroutable and dropped',
    silent: [{ [`${DROPPED}{protocol="amqp091"}`]: '0 1x15' }, { [`${DROPPED}{protocol="mqtt311"}`]: '0+60x15' }],
  },
  {
    alert: 'BrokerLoginsRefused',
    fires: { [`${FAILED_LOGINS}{protocol="amqp091"}`]: '0+40x20', [`${FAILED_LOGINS}{protocol="http"}`]: '0+40x20' },
    afterMinutes: 15,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 has more than one failed authentication per second',
    silent: [{ [`${FAILED_LOGINS}{protocol="amqp091"}`]: '0+40x20' }],
  },
  {
    alert: 'BrokerNoMetadataQuorum',
    fires: ofCluster('no_quorum', 'error', '1x5'),
    afterMinutes: 3,
    labels: CRITICAL,
    summary: 'The cluster has no metadata quorum: declarations and failovers do not work',
    silent: [ofCluster('no_quorum', 'error', '0 1 0x5')],
  },
  {
    alert: 'BrokerQueueDown',
    fires: ofCluster('queue_unavailable', 'error', '2x5'),
    afterMinutes: 3,
    labels: CRITICAL,
    summary: 'Queues that are down or cannot confirm publishes: 2',
    silent: [ofCluster('queue_unavailable', 'error', '0 2 0x5'), ofCluster('queue_unavailable', 'muted', '2x5')],
  },
  {
    alert: 'BrokerQueueAtRisk',
    fires: { rabbitmq_cluster_queues_at_risk: '4x15', [`rabbitmq_cluster_queues_at_risk{${FOX}}`]: '4x15' },
    afterMinutes: 12,
    labels: CRITICAL,
    summary: 'Replicated queues that one more failure would stop: 4',
    silent: [{ rabbitmq_cluster_queues_at_risk: '4x5 0x10' }], // A reboot.
  },
  {
    alert: 'BrokerReplicasMissing',
    // The node is down, and then replaced by one without replicas.
    fires: {
      ...ofCluster('replicas_out_of_sync', 'warning', '3x8 0x12'),
      ...ofCluster('under_replicated', 'warning', '0x8 3x12'),
    },
    afterMinutes: 17,
    labels: WARNING,
    summary:
      'Queues have replicas that are missing or out of sync: when all nodes are running, run ctl rebalance all --repair',
    silent: [
      ofCluster('replicas_out_of_sync', 'warning', '3x8 0x12'),
      ofCluster('replicas_out_of_sync', 'muted', '3x20'),
    ],
  },
  {
    alert: 'BrokerZoneCritical',
    fires: ofCluster('zone_critical', 'warning', '1x40'),
    afterMinutes: 32,
    labels: WARNING,
    summary: 'The cluster would not survive the loss of a zone, or a node has no zone',
    silent: [ofCluster('zone_critical', 'warning', '2x10 0x30'), ofCluster('no_zone', 'muted', '1x40')],
  },
  {
    alert: 'BrokerMessagesDamaged',
    fires: ofNode('damaged', 'error', '0 1x5'),
    afterMinutes: 2,
    labels: { ...CRITICAL, ...HARE },
    summary: 'Queues on hare:15692 have lost messages to disk corruption',
    // The operator has cleared the list, which does not reset the counter.
    silent: [{ ...ofNode('damaged', 'error', '0x5'), rabbitmq_queue_messages_damaged_total: '3x5' }],
  },
  {
    alert: 'BrokerQueueAbandoned',
    fires: {
      ...ofNode('no_consumers', 'warning', '1x40'),
      [`rabbitmq_node_findings{type="no_consumers",code="no_consumers",severity="warning",${FOX}}`]: '2x40',
    },
    afterMinutes: 32,
    labels: WARNING,
    summary: 'Queues that have messages but no consumer: 3',
    // A deployment of the consumers; dead-letter queues and sleeping devices.
    silent: [ofNode('no_consumers', 'warning', '1x10 0x30'), ofNode('no_consumers', 'info', '5000x40')],
  },
  {
    alert: 'BrokerConsumersStuck',
    fires: ofNode('redelivery_loop', 'warning', INTERRUPTED),
    afterMinutes: 25,
    labels: WARNING,
    summary: 'Consumers do not acknowledge their messages, or keep requeueing them',
    silent: [ofNode('stuck', 'error', '0x10 1x3 0x20'), ofNode('stuck', 'info', '20x30')],
  },
  {
    alert: 'BrokerBacklogGrowing',
    fires: ofNode('slow_consumers', 'warning', INTERRUPTED),
    afterMinutes: 30,
    labels: WARNING,
    summary: 'A queue keeps growing because its consumers are too slow',
    silent: [ofNode('slow_consumers', 'warning', '0x5 1x8 0x20')],
  },
  {
    alert: 'BrokerMessagesWait',
    fires: { rabbitmq_node_backlog_age_seconds: '7200x10' },
    afterMinutes: 7,
    labels: { ...WARNING, ...HARE },
    summary: 'A message on hare:15692 has waited for 2h 0m 0s',
    silent: [
      { rabbitmq_node_backlog_age_seconds: '3000x10' },
      // A dead-letter queue, with prometheus.return_per_object_metrics.
      {
        rabbitmq_node_backlog_age_seconds: '0x10',
        'rabbitmq_queue_oldest_message_age_seconds{queue="dead"}': '7200x10',
      },
    ],
  },
  {
    alert: 'BrokerStreamLagGrowing',
    fires: { rabbitmq_stream_group_lag_seconds: '400+30x30', rabbitmq_stream_group_lag_messages: '1000+100x30' },
    afterMinutes: 20,
    labels: { ...WARNING, ...HARE },
    summary: 'A stream consumer or consumer group on hare:15692 keeps falling behind',
    // A group and a consumer that replay a stream; a small lag.
    silent: [
      { rabbitmq_stream_group_lag_seconds: '9000-100x30', rabbitmq_stream_group_lag_messages: '90000-1000x30' },
      { rabbitmq_stream_consumer_max_offset_lag: '90000-1000x30' },
      { rabbitmq_stream_group_lag_seconds: '2x30', rabbitmq_stream_group_lag_messages: '10+1x30' },
    ],
  },
  {
    alert: 'BrokerStreamLagGrowing',
    fires: { rabbitmq_stream_consumer_max_offset_lag: '20000+1000x30' },
    afterMinutes: 20,
    labels: { ...WARNING, ...HARE },
    summary: 'A stream consumer or consumer group on hare:15692 keeps falling behind',
    silent: [{ rabbitmq_stream_consumer_max_offset_lag: '20+1x30' }],
  },
  {
    alert: 'BrokerRoutingBlocked',
    fires: ofNode('dead_letters_blocked', 'warning', '1x20'),
    afterMinutes: 17,
    labels: WARNING,
    summary: 'Dead-lettered or transactional messages cannot reach their queues',
    silent: [ofNode('commits_blocked', 'warning', '1x5 0x15')],
  },
  {
    alert: 'BrokerQueueDiscarding',
    fires: ofNode('messages_discarded', 'warning', '0 1x4 0'),
    afterMinutes: 4,
    labels: WARNING,
    summary: 'A queue discards messages',
    silent: [ofNode('messages_discarded', 'muted', '1x5'), ofNode('publishes_nacked', 'warning', '1x5')],
  },
  {
    alert: 'BrokerDeadLettersGrowing',
    fires: ofNode('dead_letters_growing', 'warning', '0 1x4 0'),
    afterMinutes: 4,
    labels: WARNING,
    summary: 'Dead-letter queues that grow and are not consumed: 1',
    // The first is a queue that a job empties within a minute.
    silent: [ofNode('dead_letters_growing', 'warning', '1 0 1 0 1 0'), ofNode('no_consumers', 'info', '1x5')],
  },
  {
    alert: 'BrokerQueuePaused',
    fires: ofCluster('paused', 'warning', '1x70'),
    afterMinutes: 62,
    labels: WARNING,
    summary: 'Queues that have been paused for over an hour: 1',
    silent: [ofCluster('paused', 'warning', '1x40 0x30'), ofCluster('paused', 'muted', '1x70')],
  },
  {
    alert: 'BrokerShovelDown',
    fires: ofNode('shovel_down', 'error', INTERRUPTED),
    afterMinutes: 15,
    labels: CRITICAL,
    summary: 'A shovel is stopped or blocked, or keeps failing',
    silent: [ofNode('shovel_down', 'error', '0x5 1 1 0x10'), ofNode('shovel_down', 'muted', '1x20')],
  },
  {
    alert: 'BrokerFederationLinkDown',
    fires: ofNode('link_down', 'error', '0x5 1x15'),
    afterMinutes: 15,
    labels: CRITICAL,
    summary: 'A federation link is down, or keeps failing',
    silent: [ofNode('link_down', 'error', '0x5 1 1 0x10')],
  },
  {
    alert: 'BrokerStandbyLagging',
    fires: ofCluster('standby_lagging', 'warning', '1x10'),
    afterMinutes: 7,
    labels: CRITICAL,
    summary: 'The standby site is more than a minute behind',
    silent: [ofCluster('standby_lagging', 'warning', '1x3 0x10'), ofCluster('standby_lagging', 'muted', '1x10')],
  },
  {
    alert: 'BrokerStandbyIncomplete',
    fires: ofCluster('standby_incomplete', 'warning', '1x65'),
    afterMinutes: 62,
    labels: WARNING,
    summary: 'The standby site has had no complete copy for an hour',
    silent: [ofCluster('standby_incomplete', 'warning', '1x58 0x10'), ofCluster('standby_incomplete', 'muted', '1x65')],
  },
  {
    alert: 'BrokerSwitchoverStuck',
    fires: ofCluster('switchover_stuck', 'warning', '1x7'),
    afterMinutes: 4,
    labels: CRITICAL,
    summary: 'A switchover between the sites is making no progress',
    silent: [ofCluster('switchover_stuck', 'warning', '1x1 0x10'), ofCluster('switchover_stuck', 'muted', '1x7')],
  },
  {
    alert: 'BrokerMessagesKept',
    fires: ofNode('kept_messages', 'warning', '1x20'),
    afterMinutes: 17,
    labels: WARNING,
    summary: 'Confirmed messages of the old site wait to be republished or discarded',
    silent: [ofNode('kept_messages', 'warning', '1x13 0x10'), ofNode('kept_messages', 'muted', '1x20')],
  },
  {
    alert: 'BrokerCertificateExpiring',
    // The clock of a test starts at 0.
    fires: { [`${EXPIRY}{protocol="amqp/ssl"}`]: `${90 * DAY}x15`, [`${EXPIRY}{protocol="clustering"}`]: `${DAY}x15` },
    afterMinutes: 12,
    labels: { ...WARNING, ...HARE },
    summary: 'A TLS certificate of hare:15692 expires within 14 days, or has expired',
    silent: [{ [`${EXPIRY}{protocol="amqp/ssl"}`]: `${15 * DAY}x15` }],
  },
  {
    alert: 'BrokerBackupOverdue',
    // Backups of a selection continue, and must not hide that the full backups have stopped.
    fires: { [FULL_BACKUP]: '60x1700', [SELECTED_BACKUP]: '60+60x1700' },
    afterMinutes: 1620,
    stepMinutes: 30,
    labels: WARNING,
    summary: 'The last complete backup was 1d 2h 59m 0s ago',
    // No backups at all; daily backups; only daily backups of a selection.
    silent: [
      { [FULL_BACKUP]: '0x1700', [SELECTED_BACKUP]: '0x1700' },
      { [FULL_BACKUP]: `60x1440 ${DAY}x260`, [SELECTED_BACKUP]: '60x1700' },
      { [FULL_BACKUP]: '0x1700', [SELECTED_BACKUP]: `60x1440 ${DAY}x260` },
    ],
  },
  {
    alert: 'BrokerNodeDegraded',
    fires: { [`${DEGRADED}}`]: '1 2x9', [`${DEGRADED},${FOX}}`]: '1 2x9' },
    afterMinutes: 7,
    labels: { ...WARNING, member: 'rabbit@fox', part: 'disk' },
    summary: 'The disk of node rabbit@fox is slow or hangs',
    silent: [{ [`${DEGRADED}}`]: '0 2 2 0x10' }],
  },
  {
    alert: 'BrokerElections',
    fires: { rabbitmq_raft_term_total: '0+1x20', [`rabbitmq_raft_term_total{${FOX}}`]: '0+1x20' },
    afterMinutes: 16,
    labels: WARNING,
    summary: 'The metadata leader was elected 15 times in 15 minutes',
    silent: [{ rabbitmq_raft_term_total: '40x20', [`rabbitmq_raft_term_total{${FOX}}`]: '1x5 40x15' }], // A node joins.
  },
  {
    alert: 'BrokerEventLoopStalled',
    fires: { rabbitmq_event_loop_delay_seconds: '2x10' },
    afterMinutes: 7,
    labels: { ...WARNING, ...HARE },
    summary: 'hare:15692 has event loop stalls of over a second',
    silent: [{ rabbitmq_event_loop_delay_seconds: '0 2 0x10' }],
  },
]

/** A file for `promtool test rules`, which reads JSON as the YAML that it is. */
export function alertTest(rulesFile: string, { alert: alertname, stepMinutes = 1, ...given }: AlertCase): string {
  const { fires, afterMinutes, labels, summary, silent } = given
  const annotations = { summary, runbook: `packages/docs/alerts.md#${alertname.toLowerCase()}` }
  const firing = { eval_time: `${afterMinutes}m`, exp_alerts: [{ exp_labels: labels, exp_annotations: annotations }] }
  const steps = Array.from({ length: afterMinutes / stepMinutes + 1 }, (_, step) => step * stepMinutes)
  const never = steps.map((minute) => ({ eval_time: `${minute}m`, exp_alerts: [] }))
  const testOf = (series: Series, expected: readonly object[]) => ({
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: withInstance(name), values })),
    alert_rule_test: expected.map((one) => ({ alertname, ...one })),
  })
  const tests = [testOf(fires, [firing]), ...silent.map((series) => testOf(series, never))]
  return JSON.stringify({ rule_files: [rulesFile], evaluation_interval: `${stepMinutes}m`, tests })
}

function withInstance(series: string): string {
  if (series.includes('instance=')) return series
  const label = `instance="${HARE.instance}"`
  return series.endsWith('}') ? `${series.slice(0, -1)},${label}}` : `${series}{${label}}`
}
