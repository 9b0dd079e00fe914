/** Collects the findings of one queue or of the whole cluster, and mutes them. */

import { ok, type VhostName } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { NO_VHOST } from '@warren/shovel'
import { z } from 'zod'
import { snapshotsOf } from '../cluster/cluster-nodes.ts'
import { failureDomains } from '../cluster/failure-domains.ts'
import { alarmsOf } from '../cluster/health.ts'
import { gatherRows } from '../lists/clients.ts'
import { eachQueue } from '../node/each-queue.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import { holdersOf } from '../queues/queue-clients.ts'
import { isQueueDown, messagesIn } from '../queues/queue-view.ts'
import { defineAction, defineQueueAction, type Outcome, seesUser } from '../registry/action.ts'
import { type CommandRows, MONITORING } from '../registry/entry-points.ts'
import { QUEUE_UID, VHOST } from '../registry/fields.ts'
import { membersOf, runOnAllNodes, runOnQueue } from '../registry/run-action.ts'
import { discardFindings } from './discard-findings.ts'
import { checkExpirySources } from './expiry-sources.ts'
import {
  type CodedFinding,
  decodeFinding,
  encodeFinding,
  type Finding,
  type FindingType,
  findingOf,
  worstFirst,
} from './finding.ts'
import { linkParameterFindings, upstreamFindings } from './link-findings.ts'
import {
  busyFindings,
  certificateFindings,
  clockFindings,
  domainFindings,
  duplicateFindings,
  eachLedQueue,
  guaranteeFindings,
  memberFindings,
  queueContext,
  serviceFindings,
  settingFindings,
  stallFindings,
} from './local-findings.ts'
import { mutedTest } from './mutes.ts'
import { nackFindings, withMergedRefusals } from './nack-findings.ts'
import { flowFindings } from './queue-findings.ts'
import { isDeviceQueue } from './queue-purpose.ts'
import { keptFindingsOfCluster, standbyFindings } from './standby-findings.ts'
import { policyFindings, stateFindings } from './state-findings.ts'
import { waitingFindings } from './waiting-findings.ts'
import { workerFindings } from './worker-findings.ts'

/** Per response. */
const FINDINGS_MAX = 500
/** Every node is asked about a queue's workers, so a hung node that has no part in the queue must delay it little. */
const WORKERS_TIMEOUT_MS = 2000
/** Per node and type. The longest queues are reported. */
const QUEUES_MAX = 100
const HOLDERS_MAX = 20
/** A finding has both names of these fields and facts, because programs may still read the former. */
const FORMER_NAMES = {
  type: 'code',
  in_sync: 'in_step',
  mirrors_in_sync: 'mirrors_in_step',
  advice: 'way_out',
  prefetch_is_one: 'one_at_a_time',
  unacked_by_consumer: 'holders',
  unacked_ms: 'held_ms',
}

/** `type` names the problem. `code` is the same, except where it keeps a former name. */
export type ListedFinding = CodedFinding & { readonly type: FindingType; readonly muted?: true }

/** The first finding is the main cause. `seesUser`: whether the caller may see that user's connections. */
export async function diagnoseQueue(
  place: Place,
  record: QueueRecord,
  seesUser: (user: string) => boolean = () => true,
): Promise<Outcome<readonly Finding[]>> {
  const members = membersOf(place)
  const shown = (finding: Finding): Finding => withoutHiddenConsumer(finding, seesUser)
  const ofReplicas = stateFindings(record, members)
  if (isQueueDown(record, members)) return ok(ofReplicas)
  if (isStream(record)) return ok(worstFirst([...ofReplicas, ...(await streamFindings(place, record)).map(shown)]))
  const [answer, ofWorkers] = await Promise.all([
    runOnQueue(place, flowOfQueue, record, {}),
    runOnAllNodes(place, workersOfQueue, { uid: record.uid }, WORKERS_TIMEOUT_MS),
  ])
  if (!answer.ok) return answer
  const flow = withMergedRefusals(
    [...answer.value, ...ofWorkers.answers.flatMap(({ value }) => value)].map(decodeFinding),
  )
  const [stopping, lacking] = [ofReplicas.filter(isError), ofReplicas.filter((one) => !isError(one))]
  const problems = flow.filter(({ type }) => type !== 'steady').map(shown)
  const ofPolicy = policyFindings(record, place.app.metadata)
  const steady = problems.length === 0 ? flow.filter(({ type }) => type === 'steady') : []
  const found = [...stopping, ...problems, ...lacking, ...ofPolicy, ...steady]
  if (!found.some(({ type }) => type === 'stuck')) return ok(found)
  const holders = (await holdersOf(place, record.uid)).filter(({ user }) => seesUser(user)).slice(0, HOLDERS_MAX)
  const unacked = { unacked_by_consumer: holders, holders }
  return ok(found.map((one) => (one.type === 'stuck' ? { ...one, facts: { ...one.facts, ...unacked } } : one)))
}

/** Any replica of a stream may be damaged, so every node is asked. */
async function streamFindings(place: Place, { vhost, name }: QueueRecord): Promise<readonly Finding[]> {
  const found = await findingsOfNodes(place)
  return found.filter(({ object }) => object.kind === 'queue' && object.vhost === vhost && object.name === name)
}

async function findingsOfNodes(place: Place): Promise<readonly Finding[]> {
  const { answers } = await runOnAllNodes(place, findingsOnNode, {})
  return withMergedRefusals(answers.flatMap(({ value }) => value.map(decodeFinding)))
}

function withoutHiddenConsumer(finding: Finding, seesUser: (user: string) => boolean): Finding {
  const consumer = finding.facts['last_consumer'] as { readonly user: string } | null | undefined // See `no_consumers`.
  if (consumer === undefined || consumer === null || seesUser(consumer.user)) return finding
  return { ...finding, facts: { ...finding.facts, last_consumer: null } }
}

interface FindingScope {
  /** Whether findings about a vhost and its queues are included. */
  readonly sees: (vhost: VhostName) => boolean
  /** Whether findings about nodes, shovels and federation links are included. */
  readonly isWhole: boolean
  /** Whether the caller may see a user's connections. Default: all. */
  readonly seesUser?: (user: string) => boolean
  readonly includesMuted?: boolean
}

/**
 * Most severe first, with muted findings last. If the list is incomplete, the last unmuted finding has the fact
 * `omitted`, the number of further unmuted findings.
 */
export async function clusterFindings(
  place: Place,
  { sees, isWhole, seesUser = () => true, includesMuted = false }: FindingScope,
): Promise<readonly ListedFinding[]> {
  const reported = await findingsOfNodes(place)
  const isForTenants = ({ kind }: Finding['object']): boolean => kind === 'queue' || kind === 'vhost'
  const fromNodes = reported
    .filter(({ object }) => 'vhost' in object && (isForTenants(object) || isWhole) && seesObject(object, sees))
    .map((one) => withOmitted(withoutHiddenConsumer(one, seesUser), 0))
  const replicas = await replicasEverywhere(place.app, sees)
  const found = worstFirst([
    ...(isWhole ? await ofCluster(place) : []),
    ...replicas.found,
    ...fromNodes,
    ...[...upstreamFindings(place.app.metadata), ...(isWhole ? linkParameterFindings(place.app.metadata) : [])].filter(
      ({ object }) => 'vhost' in object && seesObject(object, sees),
    ),
    ...replicas.ofPolicies,
  ])
  const byMuted = Map.groupBy(found, mutedTest(place.app.metadata))
  const unmuted = byMuted.get(false) ?? []
  // The nodes count what they omit in all vhosts.
  const byNodes = isWhole ? reported.reduce((sum, { facts }) => sum + Number(facts['omitted'] ?? 0), 0) : 0
  const muted = includesMuted ? (byMuted.get(true) ?? []).map(asMuted) : []
  return [...limited(unmuted, FINDINGS_MAX, replicas.omitted + byNodes).map(listed), ...muted].slice(0, FINDINGS_MAX)
}

/** A static shovel belongs to no vhost. */
export function seesObject({ vhost }: { readonly vhost: string }, sees: FindingScope['sees']): boolean {
  return vhost === NO_VHOST || sees(vhost as VhostName) // Comes from the metadata.
}

/** The first `max` findings. The last of them counts the others, plus the `omitted` that are already missing. */
function limited(findings: readonly Finding[], max: number, omitted = 0): readonly Finding[] {
  const shown = findings.slice(0, max)
  const last = shown.pop()
  return last === undefined ? [] : [...shown, withOmitted(last, omitted + Math.max(0, findings.length - max))]
}

function withOmitted(finding: Finding, omitted: number): Finding {
  const { omitted: _, ...facts } = finding.facts
  return { ...finding, facts: omitted === 0 ? facts : { ...facts, omitted } }
}

/**
 * Returns a lookup of a queue's errors and warnings, for lists. Findings from the metadata are complete; each leader reports the
 * others only for its `QUEUES_MAX` longest queues per type.
 */
export async function findingsByQueue(place: Place): Promise<(queue: QueueRecord) => readonly ListedFinding[]> {
  const members = membersOf(place)
  const keyOf = ({ vhost, name }: { readonly vhost?: string; readonly name: string }) => JSON.stringify([vhost, name])
  const fromLeaders = Map.groupBy(
    (await findingsOfNodes(place)).filter(({ object }) => object.kind === 'queue'),
    ({ object }) => keyOf(object),
  )
  const isMuted = mutedTest(place.app.metadata)
  return (queue) =>
    worstFirst([
      ...stateFindings(queue, members),
      ...(fromLeaders.get(keyOf(queue)) ?? []),
      ...policyFindings(queue, place.app.metadata),
    ])
      .filter((finding) => !isMuted(finding))
      .map(listed)
}

export const diagnosis = defineQueueAction({
  name: 'diagnosis',
  summary: 'Explain why a queue is growing',
  destroys: false,
  permission: { tag: 'management' },
  async run(context, _input, queue): Promise<Outcome<readonly ListedFinding[]>> {
    const found = await diagnoseQueue(context, queue, (user) => seesUser(context, user))
    const isMuted = mutedTest(context.app.metadata)
    return found.ok ? ok(found.value.map((finding) => (isMuted(finding) ? asMuted(finding) : listed(finding)))) : found
  },
  route: { at: 'GET /queues/:vhost/:name/diagnosis', section: 'Troubleshooting', responds: 'json' },
  commands: [
    {
      name: 'diagnosis',
      section: MONITORING,
      summary: 'Explains why a queue is growing, with supporting figures; the first row is the main cause',
      banner: "Diagnosing queue '<queue>' in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'severity type since facts',
        formerNames: FORMER_NAMES,
        columns: 'severity type code since facts',
        rows: findingRows,
      },
    },
  ],
})

export const flowOfQueue = defineQueueAction({
  name: 'findings',
  summary: "Analyse a queue's recent rates on its leader",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'queueLeader',
  async run({ app, node }, _input, uid) {
    await checkExpirySources({ app, node }, uid)
    const queue = app.ledQueue(uid)
    return ok(queue === undefined ? [] : flowFindings(queue, queueContext(app)).map(encodeFinding))
  },
})

export const workersOfQueue = defineAction({
  name: 'workerFindings',
  summary: "List the problems of a queue's consumers and publishers on a node",
  input: z.object({ uid: QUEUE_UID }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run(place, { uid }) {
    const queue = place.app.metadata.queueByUid(uid)
    const isOfQueue = ({ object }: Finding): boolean =>
      object.kind === 'queue' && object.vhost === queue?.vhost && object.name === queue.name
    return ok(
      [...workerFindings(place), ...nackFindings(place), ...discardFindings(place), ...waitingFindings(place)]
        .filter(isOfQueue)
        .map(encodeFinding),
    )
  },
})

export const findingsOnNode = defineAction({
  name: 'attention',
  summary: "List the problems of a node's queues, shovels and federation links",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  async run(place) {
    await checkExpirySources(place)
    const isMuted = mutedTest(place.app.metadata)
    const found = [...serviceFindings(place), ...(await ledQueueFindings(place.app))]
    // Muted findings have a limit of their own, so that they displace no others.
    const groups = Map.groupBy(found, (one) => (isMuted(one) ? `muted ${one.type}` : one.type))
    const reported = [...groups].flatMap(([key, group]) =>
      key.startsWith('muted ') ? group.slice(0, QUEUES_MAX) : limited(group, QUEUES_MAX),
    )
    return ok(reported.map(encodeFinding))
  },
})

export const listFindings = defineAction({
  name: 'listFindings',
  summary: 'List the problems that were detected in the cluster',
  input: z.object({
    vhost: VHOST.optional(),
    includesMuted: z.boolean().default(false).describe('Also list muted findings'),
  }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhost, includesMuted }) {
    const { user } = context
    const findings = await clusterFindings(context, {
      sees: (name) => (vhost === undefined || name === vhost) && (user?.seesVhost(name) ?? true),
      isWhole: user?.isMonitor ?? true,
      seesUser: (name) => seesUser(context, name),
      includesMuted,
    })
    return ok(findings)
  },
  route: {
    at: 'GET /findings /vhosts/:vhost/findings',
    section: 'Troubleshooting',
    query: { include_muted: 'includesMuted' },
    responds: 'list',
  },
  commands: [
    {
      name: 'list_findings',
      aliases: ['attention'],
      sentAs: 'attention',
      section: MONITORING,
      summary: 'Lists problems that were detected in the cluster, most severe first',
      options: [{ flags: '--muted', text: 'lists the muted findings instead', field: 'includesMuted' }],
      banner: 'Listing findings ...',
      output: {
        kind: 'list',
        preset: 'severity type object since facts',
        formerNames: FORMER_NAMES,
        columns: 'severity type code object since facts',
        rows: (findings, { includesMuted }) =>
          findingRows(findings.filter(({ muted = false }) => muted === includesMuted)),
      },
      catchesUp: true,
      fixed: { vhost: undefined },
    },
  ],
})

function listed(finding: Finding): ListedFinding {
  return { ...encodeFinding(finding), type: finding.type }
}

function asMuted(finding: Finding): ListedFinding {
  return { ...listed(finding), muted: true }
}

/** The main error or warning of each queue that this node leads, the longest queues first. */
async function ledQueueFindings(app: AppControl): Promise<readonly Finding[]> {
  const found: { readonly finding: Finding; readonly messages: number }[] = []
  const isMuted = mutedTest(app.metadata)
  await eachLedQueue(app, ({ numbers }, findings) => {
    const problems = findings.filter(({ severity }) => severity !== 'info')
    const finding = problems.find((one) => !isMuted(one)) ?? problems[0]
    if (finding !== undefined) found.push({ finding, messages: messagesIn(numbers) })
  })
  return found.sort((one, other) => other.messages - one.messages).map(({ finding }) => finding)
}

/** The limit applies to each group separately, so that neither warnings nor MQTT sessions displace other findings. */
async function replicasEverywhere(
  app: AppControl,
  sees: FindingScope['sees'],
): Promise<{ readonly found: readonly Finding[]; readonly ofPolicies: readonly Finding[]; readonly omitted: number }> {
  const members = membersOf({ app })
  const isMuted = mutedTest(app.metadata)
  const groups = new Map<string, Finding[]>()
  // One policy can concern thousands of queues, so these findings come after all other warnings.
  const ofPolicies = { unmuted: [] as Finding[], muted: [] as Finding[] }
  let omitted = 0
  await eachQueue(app.metadata, (queue) => {
    for (const finding of policyFindings(queue, app.metadata)) {
      if (!sees(queue.vhost)) return
      const group = isMuted(finding) ? ofPolicies.muted : ofPolicies.unmuted
      if (group.length < QUEUES_MAX) group.push(finding)
      else if (group === ofPolicies.unmuted) omitted += 1
    }
    for (const finding of stateFindings(queue, members)) {
      if (!sees(queue.vhost)) return
      const key = isMuted(finding) ? 'muted' : `${isDeviceQueue(queue) ? 'session' : 'queue'} ${finding.severity}`
      const group = groups.get(key) ?? []
      groups.set(key, group)
      if (group.length < FINDINGS_MAX) group.push(finding)
      else if (key !== 'muted') omitted += 1
    }
  })
  // Queues sort before sessions.
  const found = [...groups.keys()].sort().flatMap((key) => groups.get(key) ?? [])
  return { found, ofPolicies: [...ofPolicies.unmuted, ...ofPolicies.muted], omitted }
}

async function ofCluster(place: Place): Promise<readonly Finding[]> {
  const { app } = place
  const snapshots = await snapshotsOf(place)
  const alarms = alarmsOf(snapshots)
  const blocked = alarms.length === 0 ? 0 : await blockedConnections(place)
  const ofAlarms = alarms.map(({ node: name, resource, sinceMs }) =>
    findingOf('alarm', { kind: 'node', name }, { resource, connections_blocked: blocked }, sinceMs),
  )
  const ofDomains = domainFindings(app.metadata, await failureDomains(app.metadata))
  const ofSites = [...standbyFindings(app), ...(await keptFindingsOfCluster(app))]
  return [
    ...memberFindings(app),
    ...ofAlarms,
    ...snapshots.flatMap(stallFindings),
    ...snapshots.flatMap(busyFindings),
    ...duplicateFindings(snapshots),
    ...snapshots.flatMap(certificateFindings),
    ...snapshots.flatMap(clockFindings),
    ...settingFindings(place.node.snapshot()),
    ...ofDomains,
    ...ofSites,
    ...guaranteeFindings(app.metadata),
  ]
}

async function blockedConnections(place: Place): Promise<number> {
  const { rows } = await gatherRows(place, { what: 'connections', columns: ['state'] })
  return rows.filter(({ state }) => state === 'blocked').length
}

function isError({ severity }: Finding): boolean {
  return severity === 'error'
}

function findingRows(findings: readonly ListedFinding[]): CommandRows {
  const rows = findings.map(({ object, ...finding }) => ({
    ...finding,
    object: 'vhost' in object && object.kind !== 'vhost' ? `${object.vhost}: ${object.name}` : object.name,
  }))
  const omitted = findings.flatMap(({ facts }) => facts['omitted'] ?? [])
  return { rows, warnings: omitted.map((count) => `the list is incomplete: ${count} more findings are not shown`) }
}
