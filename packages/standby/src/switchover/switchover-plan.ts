/** The dry run of a switchover: what it would lose or interrupt, and what prevents it. */
import { answerPeers, askPeer, jsonObject, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { type NodeName, ok, type QueueName, type QueueUid, type VhostName } from '@warren/kernel'
import { type QueueRecord, replicaCount } from '@warren/model'
import type { Dependencies } from '../interfaces/dependencies.ts'
import { possiblePartition, unreachableStandbys } from '../rounds/cluster-view.ts'
import type { SwitchoverError } from './switchover-outcome.ts'

/** The plan names this many queues of each kind, and counts the others. */
const EXAMPLES_MAX = 20
/** Reading this many records takes about one slice. */
const QUEUES_PER_SLICE = 1_000

export interface QueueSample {
  readonly count: number
  /** The first few. */
  readonly examples: readonly { readonly vhost: VhostName; readonly name: QueueName }[]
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
  /** The queues with more replicas than the standby site has nodes. */
  readonly queuesWithFewerReplicas: QueueSample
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

export interface PlannerOptions extends Dependencies {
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
  }

  async plan(isForced: boolean): Promise<SwitchoverPlan> {
    const { cluster } = this.#options
    const standbyCount = [...cluster.metadata.standbyMembers()].length
    const [exclusive, nonDurable, fewerReplicas] = [new Sample(), new Sample(), new Sample()]
    let downCount = 0
    await this.#forEachQueue((queue) => {
      if (queue.exclusiveOwner !== undefined) exclusive.add(queue)
      else if (!queue.durable) nonDurable.add(queue)
      else if (standbyCount > 0 && replicaCount(queue) > standbyCount) fewerReplicas.add(queue)
      if (queue.durable && queue.state === 'down') downCount += 1
    })

    // A cluster without standby members may have nodes that do not know the request.
    const load = standbyCount === 0 ? NO_LOAD : await this.siteLoad()
    return {
      from: cluster.metadata.sites.primary,
      to: cluster.metadata.standbySite,
      connections: load.connections,
      exclusiveQueues: exclusive,
      nonDurableQueues: nonDurable,
      nonDurableMessages: load.nonDurableMessages,
      queuesWithFewerReplicas: fewerReplicas,
      refusals: this.#refusals(load, downCount, isForced),
    }
  }

  /** Asks every running primary node. */
  async siteLoad(): Promise<SiteLoad> {
    const { cluster } = this.#options
    const running = [...cluster.metadata.members()].filter((member) => member.running)
    const loads = await Promise.all(
      running.map(
        ({ id }) =>
          new Promise<NodeLoad | undefined>((resolve) =>
            askPeer(cluster, id, LOAD, undefined, (load) => resolve(load.ok ? load.value : undefined)),
          ),
      ),
    )

    const sum = (field: keyof NodeLoad): number => loads.reduce((total, load) => total + (load?.[field] ?? 0), 0)
    const unresponsive = running.filter((_, position) => loads[position] === undefined).map(({ name }) => name)
    return { connections: sum('connections'), nonDurableMessages: sum('nonDurableMessages'), unresponsive }
  }

  #refusals(load: SiteLoad, downCount: number, isForced: boolean): readonly SwitchoverError[] {
    const { cluster } = this.#options
    const standbys = [...cluster.metadata.standbyMembers()]
    if (standbys.length === 0) return [{ kind: 'noStandby' }]

    const refusals: SwitchoverError[] = []
    if (cluster.metadata.sites.switchover !== undefined) refusals.push({ kind: 'inProgress' })
    if (!standbys.some(({ role }) => role === 'disc')) refusals.push({ kind: 'noStandbyDisc' })
    for (const obstacle of [unreachableStandbys(cluster), possiblePartition(cluster)]) {
      if (obstacle !== undefined) refusals.push({ kind: 'obstacle', obstacle })
    }
    if (downCount > 0) refusals.push({ kind: 'durableQueuesDown', queues: downCount })
    if (load.unresponsive.length > 0) refusals.push({ kind: 'nodesUnresponsive', nodes: load.unresponsive })

    const messages = load.nonDurableMessages
    if (messages > 0 && !isForced) refusals.push({ kind: 'nonDurableMessages', messages })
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
    let visited = 0
    for (const queue of cluster.metadata.queues()) {
      visit(queue)
      visited += 1
      if (visited % QUEUES_PER_SLICE === 0) await nextSlice()
    }
  }
}

const NO_LOAD: SiteLoad = { connections: 0, nonDurableMessages: 0, unresponsive: [] }

class Sample implements QueueSample {
  count = 0
  readonly examples: QueueSample['examples'][number][] = []

  add({ vhost, name }: QueueRecord): void {
    this.count += 1
    if (this.examples.length < EXAMPLES_MAX) this.examples.push({ vhost, name })
  }
}
