/**
 * Moves queues to random nodes, removes their mirroring policies, and pauses and resumes them. The workload's own checks
 * show that no confirmed message is lost. In addition:
 *
 * MOVE-1 A running queue without a mirroring policy has no mirror, except the target of its move.
 * MOVE-2 A requested move neither adds a replica to a group nor removes one.
 * MOVE-3 In a healed cluster every move ends by itself.
 * PAUSE-1 Only an operator's command pauses or resumes a queue.
 * PAUSE-2 A node that has applied a pause gives its clients no message of that queue (`checkNotPaused`).
 */
import type { PolicyName, QueueUid } from '@warren/kernel'
import { type Command, type MetadataEvent, needsMajority, replicaCount } from '@warren/model'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

const GAP_MS_MAX = 400
const PAUSE_MS_MAX = 800
const MOVED_MS_MAX = 60_000

export class MaintenanceOperator {
  readonly counts = { movesRequested: 0, queuesMoved: 0, pauses: 0 }
  readonly #world: World
  readonly #cluster: SimCluster

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    cluster.metadata.onCommitted((command, events) => {
      for (const event of events) this.#check(command, event)
    })
  }

  /** Acts for `ms`. */
  begin(ms: number): void {
    this.#actLater(this.#world.nowMs + ms)
  }

  /** MOVE-3. Call once the cluster has healed. */
  async finish(): Promise<void> {
    const queues = () => [...this.#cluster.metadata.committed.queues()]
    const isOver = () => queues().every(({ move, pausedAtMs }) => move === undefined && pausedAtMs === undefined)
    await this.#cluster.until('MOVE-3: all moves and pauses have ended', MOVED_MS_MAX, isOver)
  }

  #actLater(untilMs: number): void {
    this.#world.schedule(this.#world.between(0, GAP_MS_MAX), () => {
      if (this.#world.nowMs >= untilMs) return
      this.#act()
      this.#actLater(untilMs)
    })
  }

  #act(): void {
    const world = this.#world
    const { metadata, nodes } = this.#cluster
    const [node, queue] = [world.pick([...nodes.keys()]), world.pick([...metadata.committed.queues()])]
    if (node === undefined || queue === undefined) return
    const { uid, vhost, name, policy } = queue
    const choice = world.random.below(10)
    if (choice < 5) metadata.propose({ kind: 'moveQueue', uid, node })
    else if (choice < 7) metadata.propose({ kind: 'clearPolicy', vhost, name: policy ?? ('' as PolicyName) })
    else {
      const resume = () => metadata.propose({ kind: 'setQueuePaused', vhost, name, pausedAtMs: undefined })
      metadata.propose({ kind: 'setQueuePaused', vhost, name, pausedAtMs: Math.floor(world.nowMs) }, () =>
        world.schedule(world.between(0, PAUSE_MS_MAX), resume),
      )
    }
  }

  #check({ kind }: Command, event: MetadataEvent): void {
    if (event.kind !== 'queueChanged') return
    const { before, queue } = event
    const { name, mirrors, move, settings, state } = queue
    const wasMoving = before.move?.isRequested === true
    if (kind === 'moveQueue') this.counts.movesRequested += 1
    if (wasMoving && queue.leader === before.move?.to) this.counts.queuesMoved += 1
    if (before.pausedAtMs === undefined && queue.pausedAtMs !== undefined) this.counts.pauses += 1
    if (state === 'running' && settings.mirroring === undefined && mirrors.some((node) => node !== move?.to))
      this.#world.fail(`MOVE-1: after ${kind}, queue ${name} has the mirrors ${mirrors.join()}`)
    const isOfMove = kind === 'moveQueue' || (wasMoving && (kind === 'growSyncSet' || kind === 'nodeDown'))
    if (isOfMove && needsMajority(queue) && before.state === 'running' && replicaCount(before) !== replicaCount(queue))
      this.#world.fail(`MOVE-2: after ${kind}, queue ${name} has ${replicaCount(queue)} replicas`)
    if (kind !== 'setQueuePaused' && before.pausedAtMs !== queue.pausedAtMs)
      this.#world.fail(`PAUSE-1: ${kind} paused or resumed queue ${name}`)
  }
}

/** PAUSE-2. Call when a client of `node` receives a message. */
export function checkNotPaused(world: World, node: SimNode, uid: QueueUid): void {
  const queue = node.metadata?.queueByUid(uid)
  if (queue?.pausedAtMs !== undefined)
    world.fail(`PAUSE-2: node ${node.id} delivers from the paused queue ${queue.name}`)
}
