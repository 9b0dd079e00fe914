/** The dry run of a switchover: what it would lose or interrupt, and what prevents it. */
import { answerPeers, askPeer, jsonObject, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { AsyncSlices, ITEM_US, type NodeName, ok, type QueueUid, type VhostName } from '@warren/kernel'
import { type MemberRecord, previewSwitchover, type QueueRecord, type SiteChangePreview } from '@warren/model'
import type { Dependencies } from '../interfaces/dependencies.ts'
import type { Obstacle } from '../interfaces/status.ts'
import { possiblePartition, unreachableStandbys } from '../rounds/cluster-view.ts'
import type { SwitchoverError } from './switchover-outcome.ts'

/** Of the queues that every switchover affects, the plan names this many of each kind. It names all other losses. */
const EXAMPLES_MAX = 20
const ALL = Number.POSITIVE_INFINITY

export interface QueueSample {
  readonly count: number
  /** All of them, or the first few. */
  readonly examples: readonly { readonly vhost: VhostName; readonly name: string }[]
}

export interface SwitchoverPlan {
  readonly from: string
  /** Undefined without standby members. */
  readonly to: string | undefined
  /** The client connections that would be closed. */
  readonly connections: number
  /** They are deleted with their connections. */
  readonly exclusiveQueues: QueueSample
  /** The other non-durable queues, which are deleted, and the messages that are lost with them. */
  readonly nonDurableQueues: QueueSample
  readonly nonDurableMessages: number
  /** The durable queues that are deleted, such as the internal queue of an auto-delete exchange. */
  readonly durableQueues: QueueSample
  /** The exchanges that are deleted, with their bindings. */
  readonly exchanges: QueueSample
  /** The queues that would have fewer replicas in the new primary site. */
  readonly queuesWithFewerReplicas: QueueSample
  /** The queues that would reject every publish, because of their `min-in-sync`. */
  readonly queuesBelowMinimum: QueueSample
  /** The protocols that a primary node serves, and no standby node would. */
  readonly missingProtocols: readonly string[]
  /** The switchover is refused unless this is empty. */
  readonly refusals: readonly SwitchoverError[]
}

/** The figures of one primary node. */
interface NodeLoad {
  readonly connections: number
  readonly nonDurableMessages: number
}

export interface SiteLoad extends NodeLoad {
  readonly unresponsive: readonly NodeName[]
}

const LOAD: RequestType<undefined, NodeLoad> = {
  name: 'standbyLoad',
  question: NO_PAYLOAD,
  answer: jsonObject(({ connections, nonDurableMessages }) => [connections, nonDurableMessages].every(Number.isFinite)),
  timeoutMs: 5_000,
}

/** Whether a node could serve clients. */
export interface Readiness {
  readonly protocols: readonly string[]
  /** The client listeners that a standby member cannot open, as texts for the operator. */
  readonly problems: readonly string[]
  readonly hasAlarm: boolean
}

/** `readiness` is undefined if the node has not answered. */
type NodeReadiness = { readonly node: NodeName; readonly readiness: Readiness | undefined }

const READINESS: RequestType<undefined, Readiness> = {
  name: 'standbyReadiness',
  question: NO_PAYLOAD,
  answer: jsonObject(({ protocols, problems }) => [protocols, problems].every(Array.isArray)),
  timeoutMs: 5_000,
}

export interface PlannerOptions extends Dependencies {
  readiness(): Promise<Readiness>
  connectionCount(): number
  /** All messages of a queue that this node leads, whether they are ready or not. */
  messageCount(uid: QueueUid): number
  /** Resolves when the scheduler allows another slice of work. */
  nextSlice(): Promise<void>
}

export class SwitchoverPlanner {
  readonly #options: PlannerOptions

  constructor(options: PlannerOptions) {
    this.#options = options
    answerPeers(options.cluster, LOAD, (_question, respond) => void this.#ownLoad().then((load) => respond(ok(load))))
    answerPeers(
      options.cluster,
      READINESS,
      (_question, respond) => void options.readiness().then((own) => respond(ok(own))),
    )
  }

  async plan(isForced: boolean): Promise<SwitchoverPlan> {
    const { cluster } = this.#options
    // A standby member may lack confirmed definitions. If the barrier fails, the switchover cannot be proposed either.
    if (cluster.leaderId !== undefined) await new Promise((resolve) => cluster.barrier(resolve))
    const { sites, standbySite } = cluster.current
    const effects = await this.#effects()
    const plan = { from: sites.primary, to: standbySite, ...effects }

    // A cluster without standby members may have nodes that do not know the requests.
    if (standbySite === undefined) {
      return { ...plan, connections: 0, nonDurableMessages: 0, missingProtocols: [], refusals: [{ kind: 'noStandby' }] }
    }

    const [load, primaries, standbys] = await Promise.all([
      this.siteLoad(),
      this.#readinessOf([...cluster.current.members()].filter(({ running }) => running)),
      this.#readinessOf([...cluster.current.standbyMembers()]),
    ])
    const { connections, nonDurableMessages } = load
    const refusals = [...(await this.#refusals(load, standbys)), ...(isForced ? [] : lossesOf(effects, load))]
    return {
      ...plan,
      connections,
      nonDurableMessages,
      missingProtocols: missingProtocols(primaries, standbys),
      refusals,
    }
  }

  async hasQueuesAtRisk(): Promise<boolean> {
    const { durableQueues, queuesBelowMinimum } = await this.#effects()
    return durableQueues.count + queuesBelowMinimum.count > 0
  }

  /** SWITCH-6. Undefined while a standby member does not answer, or has an alarm. */
  async listenerProblems(): Promise<readonly string[] | undefined> {
    const standbys = await this.#readinessOf([...this.#options.cluster.current.standbyMembers()])
    return standbys.some(({ readiness }) => readiness?.hasAlarm !== false) ? undefined : problemsOf(standbys)
  }

  /** Asks every running primary node. */
  async siteLoad(): Promise<SiteLoad> {
    const running = [...this.#options.cluster.current.members()].filter((member) => member.running)
    const loads = await Promise.all(running.map((member) => this.#ask(member, LOAD)))

    const sum = (field: keyof NodeLoad): number => loads.reduce((total, load) => total + (load?.[field] ?? 0), 0)
    const unresponsive = running.filter((_, position) => loads[position] === undefined).map(({ name }) => name)
    return { connections: sum('connections'), nonDurableMessages: sum('nonDurableMessages'), unresponsive }
  }

  async #effects(): Promise<Effects> {
    const { cluster, nextSlice } = this.#options
    const previewed = await previewSwitchover(cluster.current, nextSlice)
    return effectsOf(previewed.ok ? previewed.value : NO_EFFECTS) // `#refusals` names the cause of a refusal.
  }

  #readinessOf(members: readonly MemberRecord[]): Promise<readonly NodeReadiness[]> {
    return Promise.all(
      members.map(async (member) => ({ node: member.name, readiness: await this.#ask(member, READINESS) })),
    )
  }

  #ask<Answer>({ id }: MemberRecord, type: RequestType<undefined, Answer>): Promise<Answer | undefined> {
    return new Promise((resolve) =>
      askPeer(this.#options.cluster, id, type, undefined, (answer) => resolve(answer.ok ? answer.value : undefined)),
    )
  }

  /** The refusals that no operator can override. */
  async #refusals(load: SiteLoad, answers: readonly NodeReadiness[]): Promise<readonly SwitchoverError[]> {
    const { cluster } = this.#options
    const standbys = [...cluster.current.standbyMembers()]
    let downCount = 0
    await this.#forEachQueue(({ durable, state }) => {
      if (durable && state === 'down') downCount += 1
    })

    const refusals: SwitchoverError[] = []
    if (cluster.current.sites.switchover !== undefined) refusals.push({ kind: 'inProgress' })
    if (!standbys.some(({ role }) => role === 'disc')) refusals.push({ kind: 'noStandbyDisc' })
    for (const obstacle of [unreachableStandbys(cluster) ?? unanswered(answers), possiblePartition(cluster)]) {
      if (obstacle !== undefined) refusals.push({ kind: 'obstacle', obstacle })
    }
    if (downCount > 0) refusals.push({ kind: 'durableQueuesDown', queues: downCount })
    if (load.unresponsive.length > 0) refusals.push({ kind: 'nodesUnresponsive', nodes: load.unresponsive })

    const problems = problemsOf(answers)
    if (problems.length > 0) refusals.push({ kind: 'cannotServe', problems })
    const alarmed = answers.filter(({ readiness }) => readiness?.hasAlarm === true).map(({ node }) => node)
    if (alarmed.length > 0) refusals.push({ kind: 'standbyAlarm', nodes: alarmed })
    return refusals
  }

  async #ownLoad(): Promise<NodeLoad> {
    const { self, messageCount, connectionCount } = this.#options
    let nonDurableMessages = 0
    await this.#forEachQueue(({ uid, durable, exclusiveOwner, leader }) => {
      if (!durable && exclusiveOwner === undefined && leader === self) nonDurableMessages += messageCount(uid)
    })
    return { connections: connectionCount(), nonDurableMessages }
  }

  async #forEachQueue(visit: (queue: QueueRecord) => void): Promise<void> {
    const { cluster, nextSlice } = this.#options
    await new AsyncSlices(nextSlice).each(cluster.current.queues(), ITEM_US.queueRecord, visit)
  }
}

const NO_EFFECTS: SiteChangePreview = { deleted: [], deletedExchanges: [], fewerReplicas: [], belowMinimum: [] }

type Effects = Pick<
  SwitchoverPlan,
  | 'exclusiveQueues'
  | 'nonDurableQueues'
  | 'durableQueues'
  | 'exchanges'
  | 'queuesWithFewerReplicas'
  | 'queuesBelowMinimum'
>

function effectsOf({ deleted, deletedExchanges, fewerReplicas, belowMinimum }: SiteChangePreview): Effects {
  return {
    exclusiveQueues: sampleOf(deleted.filter(({ exclusiveOwner }) => exclusiveOwner !== undefined)),
    nonDurableQueues: sampleOf(
      deleted.filter(({ durable, exclusiveOwner }) => !durable && exclusiveOwner === undefined),
    ),
    durableQueues: sampleOf(
      deleted.filter(({ durable }) => durable),
      ALL,
    ),
    exchanges: sampleOf(deletedExchanges, ALL),
    queuesWithFewerReplicas: sampleOf(fewerReplicas),
    queuesBelowMinimum: sampleOf(belowMinimum, ALL),
  }
}

function sampleOf(objects: QueueSample['examples'], max = EXAMPLES_MAX): QueueSample {
  return { count: objects.length, examples: objects.slice(0, max).map(({ vhost, name }) => ({ vhost, name })) }
}

/** The refusals that a forced switchover overrides. */
function lossesOf({ durableQueues, queuesBelowMinimum }: Effects, load: SiteLoad): readonly SwitchoverError[] {
  const losses: SwitchoverError[] = []
  if (load.nonDurableMessages > 0) losses.push({ kind: 'nonDurableMessages', messages: load.nonDurableMessages })
  if (durableQueues.count > 0) losses.push({ kind: 'durableQueuesDeleted', queues: durableQueues.count })
  if (queuesBelowMinimum.count > 0) losses.push({ kind: 'belowMinimum', queues: queuesBelowMinimum.count })
  return losses
}

function problemsOf(standbys: readonly NodeReadiness[]): readonly string[] {
  return standbys.flatMap(({ node, readiness }) => readiness?.problems.map((text) => `on node ${node}, ${text}`) ?? [])
}

function unanswered(standbys: readonly NodeReadiness[]): Obstacle | undefined {
  const nodes = standbys.filter(({ readiness }) => readiness === undefined).map(({ node }) => node)
  return nodes.length === 0 ? undefined : { kind: 'standbyUnreachable', nodes }
}

function missingProtocols(primaries: readonly NodeReadiness[], standbys: readonly NodeReadiness[]): readonly string[] {
  if (standbys.length === 0 || unanswered(standbys) !== undefined) return []
  const protocolsOf = (nodes: readonly NodeReadiness[]) => nodes.flatMap(({ readiness }) => readiness?.protocols ?? [])
  return [...new Set(protocolsOf(primaries))].filter((protocol) => !protocolsOf(standbys).includes(protocol))
}
