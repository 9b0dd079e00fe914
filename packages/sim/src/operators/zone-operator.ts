/**
 * Labels nodes with zones, machines and a placement tag, changes the labels, spreads queues, and runs the real
 * `ReplicaRebuilder`, whose proposals are committed late. The workload's own checks show that no confirmed message is
 * lost. In addition:
 *
 * SIM-ZONE-1 When a move removes the old replica, the new one is in sync.
 * SIM-ZONE-2 Only an operator's command changes the number of replicas of a group. A replica that is moving counts
 * once, and a removed one returns if it has the newer log (YIELD-4).
 */
import { type ProposeDone, ReplicaRebuilder } from '@warren/cluster'
import { type PolicyName, SILENT_LOG } from '@warren/kernel'
import { awaitsRelease, type Command, type MetadataEvent, needsMajority, type QueueRecord } from '@warren/model'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'

/** Enough for groups of three to have a choice of nodes. */
export const ZONED_NODES = 5
const GAP_MS_MAX = 300
const COMMIT_MS_MAX = 300
const REBUILD_MS_MAX = 1_000
const PLACEMENT_TAG = 'rack'
const RESIZING: ReadonlySet<Command['kind']> = new Set(['addReplica', 'removeReplica', 'removeMember', 'changeQueue'])

export class ZoneOperator {
  readonly counts = { movesStarted: 0, movesFinished: 0, rebuilds: 0 }
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #rebuilder: ReplicaRebuilder

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    const { metadata } = cluster
    const propose = (command: Command, done: ProposeDone): void => {
      world.schedule(world.between(0, COMMIT_MS_MAX), () => metadata.propose(command, done))
    }
    const settings = { afterMs: world.between(0, REBUILD_MS_MAX), targetGroupSize: undefined }
    this.#rebuilder = new ReplicaRebuilder({ current: metadata.committed, propose }, settings, SILENT_LOG)
    metadata.onCommitted((command, events) => {
      for (const event of events) this.#check(command, event)
    })
  }

  /** Acts for `ms`. The moves that are in progress then must finish by themselves. */
  begin(ms: number): void {
    for (const node of this.#cluster.nodes.keys()) this.#label(node)
    if (this.#world.chance(0.5)) this.#spreadOverTag()
    this.#actLater(this.#world.nowMs + ms)
  }

  /** An operator policy does not displace the policies of the workload. */
  #spreadOverTag(): void {
    const { metadata } = this.#cluster
    const [queue] = metadata.committed.queues()
    if (queue === undefined) return
    metadata.propose({
      kind: 'setOperatorPolicy',
      vhost: queue.vhost,
      name: PLACEMENT_TAG as PolicyName,
      pattern: '',
      definition: JSON.stringify({ 'member-placement-tag': PLACEMENT_TAG }),
      applyTo: 'quorum_queues',
      priority: 0,
    })
  }

  #actLater(untilMs: number): void {
    const world = this.#world
    world.schedule(world.between(0, GAP_MS_MAX), () => {
      if (world.nowMs >= untilMs) return
      const { metadata, nodes } = this.#cluster
      const [node, queue] = [world.pick([...nodes.keys()]), world.pick([...metadata.committed.queues()])]
      if (node !== undefined && world.chance(0.3)) this.#label(node)
      if (queue !== undefined && world.chance(0.5)) metadata.propose({ kind: 'spreadReplicas', uid: queue.uid })
      // Faults are mostly shorter than the rebuilder's interval, so rebuilds are also requested directly, at any time.
      const lagging = queue?.mirrors.find((mirror) => !queue.syncSet.includes(mirror))
      if (queue !== undefined && lagging !== undefined)
        metadata.propose({ kind: 'rebuildReplica', uid: queue.uid, node: lagging })
      this.#rebuilder.tick(world.nowMs, true)
      this.#actLater(untilMs)
    })
  }

  #label(node: QueueRecord['leader']): void {
    const zone = this.#world.pick(['x', 'x', 'x', 'y', 'y', 'z', undefined])
    const machine = this.#world.pick(['m', undefined])
    const rack = this.#world.pick(['1', '1', '2', '3', undefined])
    this.#cluster.nodes
      .get(node)
      ?.label({ zone, machine, tags: rack === undefined ? [] : [{ name: PLACEMENT_TAG, value: rack }] })
  }

  #check(command: Command, event: MetadataEvent): void {
    if (event.kind !== 'queueChanged') return
    const { kind } = command
    const { before, queue } = event
    if (before.move === undefined && queue.move !== undefined) this.counts.movesStarted += 1
    if (kind === 'rebuildReplica') this.counts.rebuilds += 1
    const isGroup = needsMajority(before) && needsMajority(queue)
    if (RESIZING.has(kind)) return
    // This workload has no node groups, in which the returning replica could replace a sibling.
    const returnedCount = command.kind === 'yieldReplica' && awaitsRelease(before, command.to) ? 1 : 0
    // The move of a queue that is down may outlive a removed member.
    if (isGroup && before.state === 'running' && sizeOf(before) + returnedCount !== sizeOf(queue)) {
      this.#world.fail(
        `SIM-ZONE-2: ${kind} changed queue ${queue.name} from ${sizeOf(before)} to ${sizeOf(queue)} replicas`,
      )
    }
    if (before.move === undefined || [queue.leader, ...queue.mirrors].includes(before.move.from)) return
    if (queue.syncSet.includes(before.move.to)) this.counts.movesFinished += 1
    else if (isGroup)
      this.#world.fail(`SIM-ZONE-1: queue ${queue.name} lost ${before.move.from} before ${before.move.to} was in sync`)
  }
}

function sizeOf({ mirrors, move }: QueueRecord): number {
  return mirrors.length + (move === undefined ? 1 : 0)
}
