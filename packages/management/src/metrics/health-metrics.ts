/**
 * Metrics of findings, queue states, replicas, shovels, federation links, certificates and backups. `healthLines` has a
 * number of series that depends only on the members.
 * Every node reports the `cluster_` metrics for the whole cluster, because a node that is down
 * cannot report its own queues.
 */
import { CAUSES, isCause } from '@warren/kernel'
import { nodeGroupCount, type QueueRecord, replicasWanted } from '@warren/model'
import {
  type AppControl,
  availabilityOf,
  BACKUP_SCOPES,
  certifiedListeners,
  type FindingCount,
  findingCode,
  type HealthReport,
  type ListedShovel,
  lastBackupMs,
  membersOf,
  NO_VHOST,
  type NodeSnapshot,
  type Place,
  QUEUE_STATES,
  replicasInSync,
  shovelBlockage,
} from '@warren/operations'
import { familyLines, type Labels, labelText, type Sample } from './exposition.ts'
import { failureDomainLines } from './failure-domain-metrics.ts'

const SHOVEL_STATES = ['starting', 'running', 'blocked', 'terminated', 'suspended'] as const
const LINK_STATES = ['starting', 'running', 'error', 'suspended'] as const
const PARTS = ['disk', 'cpu', 'link'] as const
const LEVELS = { healthy: 0, slow: 1, hung: 2 }

type Gauge = readonly [name: string, help: string, samples: Iterable<Sample>]

export function* healthLines(
  prefix: string,
  { app, snapshot }: { readonly app: AppControl; readonly snapshot: NodeSnapshot },
  { clusterFindings, nodeFindings, queues, domains, oldestWaitMs }: HealthReport,
): Iterable<string> {
  const states = QUEUE_STATES.map((state) => sample({ state }, queues.states[state]))
  const backups = BACKUP_SCOPES.map((scope) => sample({ scope }, lastBackupMs(app.metadata, scope) / 1000))
  const expiries = certifiedListeners(snapshot).map(({ protocol, interface: address, port, expiresAtMs }) =>
    sample({ protocol, address, port: String(port) }, expiresAtMs / 1000),
  )
  const shovels = app.shovels.list()
  const shovelCounts = (isStatic: boolean): readonly Sample[] =>
    statusCounts(SHOVEL_STATES, shovels.filter(({ vhost }) => (vhost === NO_VHOST) === isStatic).map(shovelState))
  const links = app.federationLinks.list().map(({ state }) => state)
  yield* gaugeLines(prefix, [
    ['cluster_findings', 'Findings about the cluster and the replicas of its queues', countSamples(clusterFindings)],
    ['cluster_queues', 'Queues and streams of the cluster', states],
    ['cluster_queues_at_risk', 'Queues that lack replicas and would stop at one more failure', only(queues.atRisk)],
    ['cluster_replicas_in_sync', 'In-sync replicas of the replicated queues and streams', only(queues.replicasInSync)],
    [
      'cluster_replicas_wanted',
      'Replicas that the replicated queues and streams should have',
      only(queues.replicasWanted),
    ],
    ['cluster_last_backup_timestamp_seconds', 'Time of the last complete backup; 0 without one', backups],
    ['node_findings', 'Findings about this node and its queues, shovels and links', countSamples(nodeFindings)],
    // Unlike `queue_oldest_message_age_seconds`, this has the same meaning when `/metrics` is per object.
    [
      'node_backlog_age_seconds',
      'Age of the oldest message that a consumer should have taken',
      only(oldestWaitMs / 1000),
    ],
    ['certificate_expiry_timestamp_seconds', "First expiry in a listener's certificate chains", expiries],
    // These three have the names and labels of RabbitMQ's plugins.
    ['shovel_dynamic', 'Dynamic shovels on this node', shovelCounts(false)],
    ['shovel_static', 'Static shovels on this node', shovelCounts(true)],
    ['federation_links', 'Federation links on this node', statusCounts(LINK_STATES, links)],
  ])
  yield* degradationLines(prefix, app)
  yield* failureDomainLines(prefix, domains)
}

/** Every node reports all members, so the metrics are complete while a degraded node cannot be scraped. */
function* degradationLines(prefix: string, app: AppControl): Iterable<string> {
  const members = [...app.metadata.allMembers()].map(({ id, name }) => ({ id, name, ...app.health(id) }))
  const lateness = new Map(app.peerLateness().map(({ node, latenessMs }) => [node, latenessMs]))
  const gauge = (name: string, help: string, samples: readonly Sample[]): Iterable<string> =>
    familyLines(prefix, { name, type: 'gauge', help }, samples)
  const each = (measure: (member: (typeof members)[number]) => number): readonly Sample[] =>
    members.map((member) => ({ labels: labelText({ member: member.name }), value: measure(member) }))

  const levels = members.flatMap(({ name, state, part: degraded }) =>
    PARTS.map((part) => ({ labels: labelText({ member: name, part }), value: part === degraded ? LEVELS[state] : 0 })),
  )
  yield* gauge(
    'cluster_member_degraded',
    "is 1 if a member's disk, CPU or link is slow, and 2 if its disk hangs",
    levels,
  )
  yield* gauge(
    'cluster_member_demoted',
    'is 1 if other nodes lead in place of a degraded member',
    each(({ isDemoted }) => Number(isDemoted)),
  )
  yield* gauge(
    'cluster_member_disk_sync_seconds',
    "Longest recent sync of a member's disk",
    each(({ syncMs }) => syncMs / 1000),
  )
  yield* gauge(
    'cluster_member_oldest_write_seconds',
    "Age of a member's oldest unfinished write",
    each(({ oldestWriteMs }) => oldestWriteMs / 1000),
  )
  yield* gauge(
    'replication_lag_seconds',
    "Mean delay of a member's acknowledgements to this node, after the majority's",
    each(({ id }) => (lateness.get(id) ?? 0) / 1000),
  )
}

/** The aggregate of the metric that each queue has. */
export function backlogLines(prefix: string, { oldestWaitMs }: HealthReport): Iterable<string> {
  const help = 'Age of the oldest message that waits for a consumer'
  return gaugeLines(prefix, [['queue_oldest_message_age_seconds', help, only(oldestWaitMs / 1000)]])
}

/** Names the objects of a limited number of errors and warnings. */
export function findingInfoLines(
  prefix: string,
  { clusterFindings, nodeFindings }: HealthReport,
  vhosts: readonly string[] = [],
): Iterable<string> {
  const problems = [...clusterFindings, ...nodeFindings].filter(({ severity }) => severity !== 'info')
  const labels = problems.flatMap(({ type, severity, examples }) =>
    examples
      .filter((object) => !('vhost' in object) || isSelected(object, vhosts))
      .map((object) => labelText({ type, code: findingCode(type), severity, vhost: '', ...object })),
  )
  // An object can have a finding twice, such as a node with two alarms. Prometheus refuses duplicate series.
  const samples = Array.from(new Set(labels), (text) => ({ labels: text, value: 1 }))
  return gaugeLines(prefix, [['finding_info', 'is 1 for an object that has a finding', samples]])
}

/** A queue's leader reports it. While the leader is down, the first running member does. */
export function queueStateLines(prefix: string, place: Place, vhosts: readonly string[] = []): Iterable<string> {
  const members = membersOf(place)
  const substitute = [...members.values()].find(({ running }) => running)?.id
  const reporterOf = ({ leader }: QueueRecord) => (members.get(leader)?.running === true ? leader : substitute)
  const queues = [...place.app.metadata.queues()].filter(
    (queue) => reporterOf(queue) === place.node.id && isSelected(queue, vhosts),
  )
  const each = function* (sampleOf: (queue: QueueRecord, labels: Labels) => Sample): Iterable<Sample> {
    for (const queue of queues) yield sampleOf(queue, { vhost: queue.vhost, queue: queue.name })
  }
  const states = each((queue, labels) => sample({ ...labels, state: availabilityOf(queue, members) }, 1))
  const inSync = each((queue, labels) => sample(labels, replicasInSync(queue)))
  const wanted = each((queue, labels) => sample(labels, replicasWanted(queue, nodeGroupCount(members.values()))))
  return gaugeLines(prefix, [
    ['queue_state', 'is 1 for the current state of a queue', states],
    ['queue_replicas_in_sync', 'In-sync replicas of a queue, including its leader', inSync],
    ['queue_replicas_wanted', 'Replicas that a queue should have, including its leader', wanted],
  ])
}

export function linkLines(prefix: string, app: AppControl, vhosts: readonly string[] = []): Iterable<string> {
  const shovels = app.shovels
    .list()
    .filter((shovel) => isSelected(shovel, vhosts))
    .map((shovel) => sample({ vhost: shovel.vhost, shovel: shovel.name, status: shovelState(shovel) }, 1))
  const links = app.federationLinks
    .list()
    .filter((link) => isSelected(link, vhosts))
    .map(({ id, vhost, kind, name, upstream, state }) => sample({ id, vhost, kind, name, upstream, status: state }, 1))
  return gaugeLines(prefix, [
    ['shovel_state', 'is 1 for the current state of a shovel', shovels],
    ['federation_link_state', 'is 1 for the current state of a federation link', links],
  ])
}

function shovelState(shovel: Pick<ListedShovel, 'state' | 'isBlocked' | 'nackedSinceMs'>): string {
  return shovelBlockage(shovel) === undefined ? shovel.state : 'blocked'
}

function statusCounts(known: readonly string[], states: readonly string[]): readonly Sample[] {
  return known.map((status) => sample({ status }, states.filter((state) => state === status).length))
}

/** The label `code` is deprecated. It has the former name of six types. */
function countSamples(counts: readonly FindingCount[]): readonly Sample[] {
  return counts.map(({ type, severity, count }) => sample({ type, code: findingCode(type), severity }, count))
}

function isSelected({ vhost }: { readonly vhost: string }, vhosts: readonly string[]): boolean {
  return vhosts.length === 0 || vhosts.includes(vhost)
}

function* gaugeLines(prefix: string, gauges: readonly Gauge[]): Iterable<string> {
  for (const [name, help, samples] of gauges) yield* familyLines(prefix, { name, type: 'gauge', help }, samples)
}

function sample(labels: Labels, value: number): Sample {
  return { labels: labelText(labels), value }
}

function only(value: number): readonly Sample[] {
  return [{ labels: '', value }]
}

const REFUSALS = {
  name: 'refusals_total',
  type: 'counter',
  help: 'Nacks, dropped messages and closed clients, by cause',
} as const

/** A cause that has not occurred has a sample too, so that its first refusal shows as an increase. */
export function refusalLines(prefix: string, { clients }: AppControl): Iterable<string> {
  const samples = Object.keys(CAUSES)
    .filter(isCause)
    .map((cause) => ({
      labels: labelText({ cause, group: CAUSES[cause].group }),
      value: clients.refusalHistory.totalOf(cause),
    }))
  return familyLines(prefix, REFUSALS, samples)
}
