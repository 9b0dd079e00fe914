/**
 * The findings that a node derives without asking another node. The list of findings and the metrics both use them, so
 * the two agree.
 */

import { ITEM_US } from '@warren/kernel'
import { isRetaining, type Metadata, pairArbiter, retainedFrom } from '@warren/model'
import { degradedNodes } from '../cluster/degraded-nodes.ts'
import { criticalDomains, type FailureDomains } from '../cluster/failure-domains.ts'
import { expiringListeners } from '../cluster/health.ts'
import { discNodeShortage, unfinishedUpgrade } from '../cluster/weaker-guarantees.ts'
import { deadLetterRoute } from '../effects/dead-letter-route.ts'
import { deadLetterTargets } from '../effects/dead-letter-targets.ts'
import { inSlices } from '../node/activity.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import type { LeaderQueueState, NodeSnapshot } from '../node/node-reports.ts'
import { nodesNearAlarm, pausingNodes } from '../replicas/paused-copies.ts'
import { discardFindings } from './discard-findings.ts'
import { type Finding, findingOf } from './finding.ts'
import { linkFindings, shovelFindings, shovelQueueFindings, staticShovelFindings } from './link-findings.ts'
import { nackFindings } from './nack-findings.ts'
import { flowProblems, type QueueContext, streamDamageFinding } from './queue-findings.ts'
import { waitingFindings } from './waiting-findings.ts'
import { workerFindings } from './worker-findings.ts'

/** Far more than NTP leaves, and than the delay of a heartbeat that still counts. */
const CLOCK_OFFSET_MS_MAX = 5_000
/** Beyond this load, a thread's latency rises steeply. */
const BUSY_LOAD = 0.9
/** As in the alert BrokerCertificateExpiring. */
const CERTIFICATE_NOTICE = { count: 2, unit: 'weeks' } as const

/** Visits the queues in use that this node leads, over several turns. */
export async function eachLedQueue(
  app: AppControl,
  visit: (queue: LeaderQueueState, findings: readonly Finding[]) => void,
): Promise<void> {
  const context = queueContext(app)
  await inSlices().each(app.ledQueues(), ITEM_US.queueAnalysis, (queue) => visit(queue, flowProblems(queue, context)))
}

export function queueContext(app: AppControl): QueueContext {
  return {
    wallMs: Date.now(),
    isDeadLetterTarget: deadLetterTargets(app.metadata),
    leadsToQueue: (queue) => deadLetterRoute(app.metadata, queue).kind !== 'none',
    hasExpiringHead: ({ uid }) => app.observedQueue(uid)?.waits.hasExpiringHead() === true,
    holdsUnroutable: ({ vhost, name }) => {
      const source = app.metadata.queue(vhost, retainedFrom(name) ?? name)
      return source === undefined || !isRetaining(source)
    },
  }
}

/** The findings about this node's vhost alarms, stream replicas, workers, publishers, shovels and federation links. */
export function serviceFindings({ app, node }: Place): readonly Finding[] {
  return [
    ...vhostAlarmFindings({ app, node }),
    ...app.streamDamage().map((damage) => streamDamageFinding(damage, node.name)),
    ...futureStreamFindings(app),
    ...workerFindings({ app, node }),
    ...nackFindings({ app, node }),
    ...discardFindings({ app, node }),
    ...waitingFindings({ app, node }),
    ...shovelFindings({ app, node }),
    ...shovelQueueFindings({ app, node }),
    ...staticShovelFindings({ app, node }),
    ...linkFindings({ app, node }),
  ]
}

function vhostAlarmFindings({ app, node }: Place): readonly Finding[] {
  const alarms = app.vhostAlarms()
  const uses = alarms.length === 0 ? [] : app.clients.listVhostUse()
  return alarms.map(({ vhost, resource, sinceMs }) => {
    const use = uses.find((one) => one.vhost === vhost)
    const bytes = (resource === 'memory' ? use?.memoryBytes : use?.diskBytes) ?? 0
    return findingOf(
      'vhost_alarm',
      { kind: 'vhost', vhost, name: vhost },
      { resource, node: node.name, bytes },
      sinceMs,
    )
  })
}

export function stallFindings({ name, lastStall }: NodeSnapshot): readonly Finding[] {
  if (lastStall === undefined) return []
  const { atMs, delayMs, cpuMs, vhost, connection } = lastStall
  const facts = { stall_ms: delayMs, cpu_ms: cpuMs, heaviest_vhost: vhost, heaviest_connection: connection }
  return [findingOf('node_stalled', { kind: 'node', name }, facts, atMs)]
}

/** Names the busiest thread, because more I/O threads help only if that is one of them. */
export function busyFindings({ name, threads = [] }: NodeSnapshot): readonly Finding[] {
  const [busiest] = threads.toSorted((a, b) => (b.minuteLoad ?? 0) - (a.minuteLoad ?? 0))
  if (busiest?.minuteLoad === undefined || busiest.minuteLoad < BUSY_LOAD) return []
  const facts = { thread: busiest.name, load: busiest.minuteLoad, io_threads: threads.length - 1 }
  return [findingOf('node_busy', { kind: 'node', name }, facts)]
}

/** Several nodes usually refuse the same copy, which is reported once. */
export function duplicateFindings(snapshots: readonly NodeSnapshot[]): readonly Finding[] {
  const all = snapshots.flatMap(({ duplicates }) => duplicates)
  const distinct = new Map(all.map((duplicate) => [`${duplicate.member} ${duplicate.copyAddress}`, duplicate]))
  return Array.from(distinct.values(), ({ member: name, address, copyName, copyAddress, sinceMs }) =>
    findingOf(
      'duplicate_node',
      { kind: 'node', name },
      { address, copy_name: copyName, copy_address: copyAddress },
      sinceMs,
    ),
  )
}

function degradationFindings(app: AppControl): readonly Finding[] {
  return degradedNodes(app).map(([name, facts]) => ({
    ...findingOf('node_degraded', { kind: 'node', name }, facts),
    ...(facts.state === 'hung' && { severity: 'error' as const }),
  }))
}

/** Visits the queues only while a node is near an alarm. */
function pausedSyncFindings(app: AppControl): readonly Finding[] {
  const nearAlarm = nodesNearAlarm(app)
  if (nearAlarm.length === 0) return []
  const lagging = app.metadata.queuesNotAlone().filter(({ mirrors, syncSet }) => syncSet.length <= mirrors.length)
  const paused = lagging.flatMap((queue) => pausingNodes(app, queue, nearAlarm))
  return Array.from(
    Map.groupBy(paused, (id) => id),
    ([id, { length }]) => {
      const facts = { resources: [...(app.health(id).nearAlarms ?? [])], queues: length }
      return findingOf('sync_paused', { kind: 'node', name: app.metadata.member(id)?.name ?? id }, facts)
    },
  )
}

/** The members as this node sees them. */
export function memberFindings(app: AppControl): readonly Finding[] {
  const { quorumAdvice, metadata } = app
  const missed = new Map(Object.entries(app.view().misses_since))
  const firstMissed = (names: readonly string[]): number | null => {
    const times = names.flatMap((name) => missed.get(name) ?? [])
    return times.length === 0 ? null : Math.min(...times)
  }
  const found: Finding[] = []
  if (quorumAdvice !== undefined) {
    found.push(
      findingOf(
        'no_quorum',
        { kind: 'cluster', name: metadata.clusterName },
        { advice: quorumAdvice, way_out: quorumAdvice },
      ),
    )
  }
  for (const { node: name, cannotReach } of app.partitions()) {
    found.push(findingOf('partition', { kind: 'node', name }, { cannot_reach: cannotReach }, firstMissed(cannotReach)))
  }
  const down = [...metadata.members()].filter(({ running }) => !running)
  for (const { name, firstNode, isDraining: maintenance } of down) {
    if (down.some((member) => member.name === firstNode)) continue // The finding of a first node covers its group.
    found.push(findingOf('node_down', { kind: 'node', name }, { maintenance }, firstMissed([name])))
  }
  found.push(...degradationFindings(app), ...pausedSyncFindings(app))
  return found
}

export function guaranteeFindings(metadata: Metadata): readonly Finding[] {
  const cluster = { kind: 'cluster', name: metadata.clusterName } as const
  const [shortage, upgrade] = [discNodeShortage(metadata), unfinishedUpgrade(metadata)]
  const arbiter = pairArbiter(metadata)
  return [
    ...(shortage === undefined ? [] : [findingOf('too_few_disc_nodes', cluster, shortage)]),
    ...(arbiter?.role === 'disc' ? [findingOf('no_witness', cluster, { tie_breaker: arbiter.name })] : []),
    ...(upgrade === undefined ? [] : [findingOf('upgrade_unfinished', cluster, upgrade)]),
  ]
}

/** A zone or machine that contains the whole cluster is not reported, because no placement could survive its loss. */
export function domainFindings(metadata: Metadata, report: FailureDomains): readonly Finding[] {
  const memberCount = [...metadata.members()].length
  const critical = criticalDomains(report).filter(({ nodes }) => nodes.length < memberCount)
  return [
    // A monitor's findings name only the queues of its own vhosts, so the examples are omitted.
    ...critical.map(({ name, examples: _, ...facts }) => findingOf('zone_critical', { kind: 'cluster', name }, facts)),
    ...report.nodes_without_zone.map((name) => findingOf('no_zone', { kind: 'node', name }, {})),
  ]
}

/** One finding for each certificate, which several listeners usually share. */
export function certificateFindings(snapshot: NodeSnapshot): readonly Finding[] {
  const nowMs = Date.now()
  const expiring = expiringListeners(snapshot, CERTIFICATE_NOTICE, nowMs)
  const groups = Map.groupBy(expiring, ({ expiresAtMs, expiringSubject }) => `${expiresAtMs} ${expiringSubject}`)
  return [...groups.values()].flatMap((listeners) =>
    listeners.slice(0, 1).map(({ expiresAtMs, expiringSubject = null }) => {
      const facts = {
        subject: expiringSubject,
        expires: new Date(expiresAtMs).toISOString(),
        ports: listeners.map(({ port }) => port),
      }
      const finding = findingOf('certificate_expiring', { kind: 'node', name: snapshot.name }, facts)
      return expiresAtMs < nowMs ? { ...finding, severity: 'error' as const } : finding
    }),
  )
}

export function clockFindings({ name, clockAheadMs }: NodeSnapshot): readonly Finding[] {
  if (Math.abs(clockAheadMs) <= CLOCK_OFFSET_MS_MAX) return []
  return [findingOf('clock_skew', { kind: 'node', name }, { ahead_ms: clockAheadMs })]
}

function futureStreamFindings(app: AppControl): readonly Finding[] {
  return app
    .futureStreams()
    .filter(({ aheadMs }) => aheadMs > CLOCK_OFFSET_MS_MAX)
    .map(({ record: { vhost, name }, aheadMs }) =>
      findingOf('future_timestamps', { kind: 'queue', vhost, name }, { ahead_ms: aheadMs }),
    )
}

/** The object has the name of the setting, so that an intended difference can be muted alone. */
export function settingFindings({ differingSettings }: NodeSnapshot): readonly Finding[] {
  return differingSettings.map(({ setting, values }) =>
    findingOf('setting_differs', { kind: 'cluster', name: setting }, { setting, values }),
  )
}
