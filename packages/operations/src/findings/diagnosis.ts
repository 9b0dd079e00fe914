/** Collects the findings of one queue or of the whole cluster, and mutes them. */

import { createHash } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { grouped, ok, type QueueName, type VhostName } from '@warren/kernel'
import { isBelowMinimum, isStream, type Metadata, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { snapshotsOf } from '../cluster/cluster-nodes.ts'
import { criticalDomains, failureDomains } from '../cluster/failure-domains.ts'
import { alarmsOf } from '../cluster/health.ts'
import { gatherRows } from '../lists/clients.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import { deadLetterTargets } from '../queues/dead-letter-sources.ts'
import { holdersOf } from '../queues/queue-clients.ts'
import { isQueueDown, messagesIn } from '../queues/queue-view.ts'
import { type ActionContext, defineAction, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { NO_INPUT, VHOST } from '../registry/fields.ts'
import { memberNamed, membersOf, proposeAll, runOnAllNodes, runOnQueue } from '../registry/run-action.ts'
import { type Finding, type FindingCode, MUTE_PREFIX, type Severity, worstFirst } from './finding.ts'
import { flowFindings, replicaFindings, streamDamageFinding } from './queue-findings.ts'

/** Per response. */
const FINDINGS_MAX = 500
/** Per node and code. The longest queues are reported. */
const QUEUES_MAX = 100
/** Checking this many queues blocks the event loop for a few milliseconds. */
const QUEUES_AT_ONCE = 500
const HOLDERS_MAX = 20
/** Mutes are replicated metadata, and outlive the objects that they name. */
const MUTES_MAX = 1_000
/** Alarms and a lost quorum affect every client, so they cannot be muted. */
const MUTABLE_CODES = [
  ...(['not_served', 'lacks_replicas', 'damaged', 'dead_letters_blocked', 'no_consumers', 'stuck'] as const),
  ...(['in_circles', 'too_slow', 'old_transaction', 'commits_blocked', 'node_down', 'partition'] as const),
  ...(['under_replicated', 'zone_critical', 'no_zone'] as const),
]

/** The other mutable findings are about queues. */
const MUTE_SUBJECTS: Partial<Record<FindingCode, 'node' | 'zone'>> = {
  node_down: 'node',
  partition: 'node',
  no_zone: 'node',
  zone_critical: 'zone',
}

export type ListedFinding = Finding & { readonly muted?: true }

/** The first finding is the main cause. `seesUser`: whether the caller may see that user's connections. */
export async function diagnoseQueue(
  place: Place,
  record: QueueRecord,
  seesUser: (user: string) => boolean = () => true,
): Promise<Outcome<readonly Finding[]>> {
  const members = membersOf(place)
  const ofReplicas = replicaFindings(record, members)
  if (isQueueDown(record, members)) return ok(ofReplicas)
  if (isStream(record)) return ok(worstFirst([...ofReplicas, ...(await streamFindings(place, record))]))
  const answer = await runOnQueue(place, flowOfQueue, record, {})
  if (!answer.ok) return answer
  const flow = answer.value
  const [stopping, lacking] = [ofReplicas.filter(isError), ofReplicas.filter((one) => !isError(one))]
  const found = [...stopping, ...flow.map((one) => withoutHiddenConsumer(one, seesUser)), ...lacking]
  if (!found.some(({ code }) => code === 'stuck')) return ok(found)
  const holders = (await holdersOf(place, record.uid)).filter(({ user }) => seesUser(user)).slice(0, HOLDERS_MAX)
  return ok(found.map((one) => (one.code === 'stuck' ? { ...one, facts: { ...one.facts, holders } } : one)))
}

/** Any replica of a stream may be damaged, so every node is asked. */
async function streamFindings(place: Place, { vhost, name }: QueueRecord): Promise<readonly Finding[]> {
  const { answers } = await runOnAllNodes(place, findingsOnNode, {})
  const found = answers.flatMap(({ value }) => value)
  return found.filter(({ object }) => object.kind === 'queue' && object.vhost === vhost && object.name === name)
}

function withoutHiddenConsumer(finding: Finding, seesUser: (user: string) => boolean): Finding {
  const consumer = finding.facts['last_consumer'] as { readonly user: string } | null | undefined // See `no_consumers`.
  if (consumer === undefined || consumer === null || seesUser(consumer.user)) return finding
  return { ...finding, facts: { ...finding.facts, last_consumer: null } }
}

interface AttentionScope {
  /** Whether findings about the queues of a vhost are included. */
  readonly sees: (vhost: VhostName) => boolean
  /** Whether findings about nodes are included. */
  readonly isWhole: boolean
  /** Whether the caller may see a user's connections. Default: all. */
  readonly seesUser?: (user: string) => boolean
  readonly includesMuted?: boolean
}

/** Most severe first, with muted findings last. */
export async function clusterAttention(
  place: Place,
  { sees, isWhole, seesUser = () => true, includesMuted = false }: AttentionScope,
): Promise<readonly ListedFinding[]> {
  const { answers } = await runOnAllNodes(place, findingsOnNode, {})
  const fromLeaders = answers
    .flatMap(({ value }) => value)
    .filter(({ object }) => object.kind === 'queue' && sees(object.vhost as VhostName)) // Comes from the metadata.
  const ofQueues = [...(await replicasEverywhere(place.app, sees)), ...fromLeaders]
  const ofNodes = isWhole ? [...(await ofCluster(place)), ...(await ofFailureDomains(place.app.metadata))] : []
  const found = worstFirst([...ofNodes, ...ofQueues.map((one) => withoutHiddenConsumer(one, seesUser))])
  const byMuted = grouped(found, mutedTest(place.app.metadata))
  const muted = includesMuted ? (byMuted.get(true) ?? []).map(asMuted) : []
  return [...(byMuted.get(false) ?? []), ...muted].slice(0, FINDINGS_MAX)
}

/**
 * Returns a lookup of a queue's errors and warnings, for lists. Replica findings are complete; each leader reports the
 * others only for its `QUEUES_MAX` longest queues per code.
 */
export async function findingsByQueue(place: Place): Promise<(queue: QueueRecord) => readonly Finding[]> {
  const members = membersOf(place)
  const keyOf = ({ vhost, name }: { readonly vhost?: string; readonly name: string }) => JSON.stringify([vhost, name])
  const { answers } = await runOnAllNodes(place, findingsOnNode, {})
  const fromLeaders = grouped(
    answers.flatMap(({ value }) => value),
    ({ object }) => keyOf(object),
  )
  const isMuted = mutedTest(place.app.metadata)
  return (queue) =>
    worstFirst([...replicaFindings(queue, members), ...(fromLeaders.get(keyOf(queue)) ?? [])]).filter(
      (finding) => !isMuted(finding),
    )
}

export const diagnosis = defineQueueAction({
  name: 'diagnosis',
  summary: 'Explain why a queue is growing',
  input: NO_INPUT,
  permission: { tag: 'management' },
  runsOn: 'thisNode',
  async run(context, _input, queue): Promise<Outcome<readonly ListedFinding[]>> {
    const found = await diagnoseQueue(context, queue, (user) => seesUser(context, user))
    const isMuted = mutedTest(context.app.metadata)
    return found.ok ? ok(found.value.map((finding) => (isMuted(finding) ? asMuted(finding) : finding))) : found
  },
})

export const flowOfQueue = defineQueueAction({
  name: 'findings',
  summary: "Analyse a queue's recent rates on its leader",
  input: NO_INPUT,
  permission: { tag: 'monitoring' },
  runsOn: 'queueLeader',
  run({ app }, _input, uid) {
    const queue = app.ledQueue(uid)
    return ok(queue === undefined ? [] : flowFindings(queue, Date.now(), deadLetterTargets(app.metadata)))
  },
})

export const findingsOnNode = defineAction({
  name: 'attention',
  summary: 'List the problems of the queues that a node leads',
  input: NO_INPUT,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  async run({ app, node }) {
    const ofStreams = app.streamDamage().slice(0, QUEUES_MAX)
    return ok([...ofStreams.map((damage) => streamDamageFinding(damage, node.name)), ...(await nodeFindings(app))])
  },
})

export const attention = defineAction({
  name: 'listFindings',
  summary: 'List the problems that need attention',
  input: z.object({ vhost: VHOST.optional(), includesMuted: z.boolean().default(false) }),
  permission: { tag: 'management' },
  runsOn: 'thisNode',
  async run(context, { vhost, includesMuted }) {
    const { user } = context
    const findings = await clusterAttention(context, {
      sees: (name) => (vhost === undefined || name === vhost) && (user?.seesVhost(name) ?? true),
      isWhole: user?.isMonitor ?? true,
      seesUser: (name) => seesUser(context, name),
      includesMuted,
    })
    return ok(findings)
  },
})

export const muteFinding = defineAction({
  name: 'muteFinding',
  summary: 'Mute or unmute a finding',
  input: z.object({
    code: z.enum(MUTABLE_CODES),
    name: z.string().describe('The queue; the node for node_down, partition and no_zone; the zone for zone_critical'),
    vhost: VHOST.default('/' as VhostName).describe("The queue's virtual host"),
    muted: z.boolean(),
  }),
  permission: { tag: 'policymaker' },
  runsOn: 'thisNode',
  async run(context, { code, name, vhost, muted }) {
    const { app, user } = context
    const subject = MUTE_SUBJECTS[code]
    const isQueue = subject === undefined
    const isVisible = user === undefined || (isQueue ? user.seesVhost(vhost) : user.isMonitor)
    // The name is only looked up.
    const object = isQueue ? app.metadata.queue(vhost, name as QueueName) : nodeOrZone(context, subject, name)
    // The mute of a deleted object can still be removed.
    if (!isVisible || (muted && object === undefined))
      return refusal('missing', isQueue ? `no queue '${name}' in vhost '${vhost}'` : `no ${subject} '${name}'`)
    const parameterOf = (name: string) =>
      ({ component: '', vhost: '', name: muteName(code, isQueue ? { vhost, name } : { name }) }) as const
    // `name` may be a former name of the queue. Findings have its current name, and an earlier mute may have either.
    const parameter = parameterOf(object?.name ?? name)
    if (!muted) {
      const keys = object === undefined || object.name === name ? [parameter] : [parameter, parameterOf(name)]
      return proposeAll(
        context,
        keys.map((key) => ({ kind: 'clearParameter', ...key })),
      )
    }
    const mutes = muteNames(app.metadata)
    if (mutes.size >= MUTES_MAX && !mutes.has(parameter.name))
      return refusal('rejected', `at most ${MUTES_MAX} findings can be muted: unmute some first`)
    return proposeAll(context, [{ kind: 'setParameter', ...parameter, value: JSON.stringify(code) }])
  },
})

function nodeOrZone(place: Place, subject: 'node' | 'zone', name: string): { readonly name: string } | undefined {
  if (subject === 'node') return memberNamed(place, name)
  return [...place.app.metadata.members()].some(({ zone, machine }) => (zone ?? machine) === name)
    ? { name }
    : undefined
}

/**
 * A mute is a global parameter, which nodes of every version replicate and export. Its name is a hash, because every
 * policymaker can list global parameters and must not learn the queue names of other vhosts.
 */
function muteName(code: string, { vhost, name }: { readonly vhost?: string; readonly name: string }): string {
  return (
    MUTE_PREFIX +
    createHash('sha256')
      .update(JSON.stringify([code, vhost, name]))
      .digest('hex')
      .slice(0, 32)
  )
}

function muteNames(metadata: Metadata): ReadonlySet<string> {
  const globals = [...metadata.parameters()].filter(({ component }) => component === '')
  return new Set(globals.map(({ name }) => name).filter((name) => name.startsWith(MUTE_PREFIX)))
}

/** Muting a node that is down also mutes the missing replicas on it, but not the queues that are unavailable. */
function mutedTest(metadata: Metadata): (finding: Finding) => boolean {
  const mutes = muteNames(metadata)
  const isNodeMuted = (node: unknown): boolean => mutes.has(muteName('node_down', { name: String(node) }))
  return ({ code, object, facts: { missing } }) => {
    if (mutes.size === 0) return false
    if (mutes.has(muteName(code, object))) return true
    return code === 'lacks_replicas' && Array.isArray(missing) && missing.length > 0 && missing.every(isNodeMuted)
  }
}

function asMuted(finding: Finding): ListedFinding {
  return { ...finding, muted: true }
}

function seesUser({ user }: ActionContext, name: string): boolean {
  return user === undefined || user.isMonitor || user.principal.name === name
}

/** The main error or warning of each queue that this node leads. Muted findings do not displace others. */
async function nodeFindings(app: AppControl): Promise<readonly Finding[]> {
  const found: { readonly finding: Finding; readonly messages: number }[] = []
  const isMuted = mutedTest(app.metadata)
  const isDeadLetterTarget = deadLetterTargets(app.metadata)
  let scanned = 0
  for (const queue of app.ledQueues()) {
    scanned += 1
    if (scanned % QUEUES_AT_ONCE === 0) await nextTurn()
    const problems = flowFindings(queue, Date.now(), isDeadLetterTarget).filter(({ severity }) => severity !== 'info')
    const unmuted = problems.find((finding) => !isMuted(finding))
    const finding = unmuted ?? problems[0]
    if (finding !== undefined) found.push({ finding, messages: unmuted === undefined ? -1 : messagesIn(queue.numbers) })
  }
  found.sort((one, other) => other.messages - one.messages)
  const counts = new Map<string, number>()
  return found
    .filter(({ finding: { code } }) => {
      counts.set(code, (counts.get(code) ?? 0) + 1)
      return (counts.get(code) ?? 0) <= QUEUES_MAX
    })
    .map(({ finding }) => finding)
}

/** The limit applies to each severity and to muted findings separately, so that neither displaces an error. */
async function replicasEverywhere(app: AppControl, sees: AttentionScope['sees']): Promise<readonly Finding[]> {
  const members = membersOf({ app })
  const isMuted = mutedTest(app.metadata)
  const found: Record<Severity | 'muted', Finding[]> = { error: [], warning: [], info: [], muted: [] }
  for (const [index, queue] of [...app.metadata.queues()].entries()) {
    if (index > 0 && index % QUEUES_AT_ONCE === 0) await nextTurn()
    if (queue.state === 'running' && queue.settings.mirroring === undefined && !isBelowMinimum(queue)) continue
    for (const finding of replicaFindings(queue, members)) {
      const group = found[isMuted(finding) ? 'muted' : finding.severity]
      if (group.length < FINDINGS_MAX && sees(queue.vhost)) group.push(finding)
    }
  }
  return Object.values(found).flat()
}

async function ofCluster(place: Place): Promise<readonly Finding[]> {
  const { app } = place
  const members = [...app.metadata.members()]
  const snapshots = await snapshotsOf(place)
  const alarms = alarmsOf(snapshots)
  const blocked = alarms.length === 0 ? 0 : await blockedConnections(place)
  const { quorumAdvice } = app
  const missed = new Map(Object.entries(app.view().misses_since ?? {}))
  const firstMissed = (names: readonly string[]): number | null => {
    const times = names.flatMap((name) => missed.get(name) ?? [])
    return times.length === 0 ? null : Math.min(...times)
  }
  const found: Finding[] = []
  const add = (code: FindingCode, name: string, since: number | null, facts: Finding['facts']): void => {
    const severity = code === 'node_down' ? 'warning' : 'error'
    found.push({ code, severity, object: { kind: 'node', name }, since, facts })
  }
  if (quorumAdvice !== undefined) {
    const object = { kind: 'cluster', name: app.metadata.clusterName } as const
    found.push({ code: 'no_majority', severity: 'error', since: null, facts: { way_out: quorumAdvice }, object })
  }
  for (const { node, resource, sinceMs = null } of alarms) {
    add('alarm', node, sinceMs, { resource, connections_blocked: blocked })
  }
  for (const { node, cannotReach } of app.partitions()) {
    add('partition', node, firstMissed(cannotReach), { cannot_reach: cannotReach })
  }
  for (const { name, running, isDraining } of members) {
    if (!running) add('node_down', name, firstMissed([name]), { maintenance: isDraining })
  }
  return found
}

/** A zone or machine that contains the whole cluster is not reported, because no placement could survive its loss. */
async function ofFailureDomains(metadata: Metadata): Promise<readonly Finding[]> {
  const report = await failureDomains(metadata)
  const memberCount = [...metadata.members()].length
  const warning = (code: FindingCode, object: Finding['object'], facts: Finding['facts']): Finding => {
    return { code, severity: 'warning', object, since: null, facts }
  }
  const critical = criticalDomains(report).filter(({ nodes }) => nodes.length < memberCount)
  return [
    // A monitor's findings name only the queues of its own vhosts, so the examples are omitted.
    ...critical.map(({ name, examples: _, ...facts }) => warning('zone_critical', { kind: 'cluster', name }, facts)),
    ...report.nodes_without_zone.map((name) => warning('no_zone', { kind: 'node', name }, {})),
  ]
}

async function blockedConnections(place: Place): Promise<number> {
  const { rows } = await gatherRows(place, { what: 'connections', columns: ['state'] })
  return rows.filter(({ state }) => state === 'blocked').length
}

function isError({ severity }: Finding): boolean {
  return severity === 'error'
}
