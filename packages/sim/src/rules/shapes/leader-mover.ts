/**
 * Operators who move the leaders of a vhost's queues without waiting for each other: by transfers, requested moves and
 * drains. Meanwhile the lanes and the metadata of single nodes fall behind for a moment, as on a busy cluster.
 */
import type { Command, Metadata, QueueRecord } from '@warren/model'
import type { SimNode } from '../../cluster/sim-node.ts'
import { RECOVERY_MS_MAX, type WaitVhost } from '../waits/wait-vhost.ts'

/** Far below every timeout of the cluster, so that no delay is a fault. */
const DELAY_MS_MAX = 30

export class LeaderMover {
  readonly #vhost: WaitVhost
  readonly #gapMsMax: number
  #isMoving = true

  /** Endless moves could delay a confirm for ever, so they end after `durationMs` at the latest. */
  constructor(vhost: WaitVhost, gapMsMax: number, durationMs: number) {
    this.#vhost = vhost
    this.#gapMsMax = gapMsMax
    for (const node of vhost.nodes) node.setLag(vhost.world.chance(0.3) ? DELAY_MS_MAX : 0)
    this.#move()
    this.#delayLanes()
    vhost.world.schedule(durationMs, () => {
      this.#isMoving = false
    })
  }

  /** Stops the node in order, and starts it again. */
  restart(node: SimNode): void {
    node.stopApp(async () => void this.#vhost.world.schedule(DELAY_MS_MAX, () => node.startApp()))
  }

  /** Ends the moves and the drains, and waits until all of `nodes` serve. */
  async finish(nodes: readonly SimNode[]): Promise<void> {
    const { cluster, name } = this.#vhost
    this.#isMoving = false
    for (const node of nodes) node.setLag(0)
    await cluster.pass(DELAY_MS_MAX)
    await cluster.poll(
      'the moves have ended',
      RECOVERY_MS_MAX,
      () => cluster.metadata.isIdle && cluster.areServing(nodes),
    )
    await cluster.commit(nodes.map((node) => setDraining(node, false)))
    // A queue moves only once its new replica is in sync, and would then repeat the probe's deliveries.
    const isMoving = (): boolean => {
      const metadata = cluster.newestMetadata
      return [...metadata.queues(name)].some((queue) => awaitsMove(metadata, queue))
    }
    await cluster.poll('no queue awaits a move', RECOVERY_MS_MAX, () => !isMoving())
    await cluster.commit([]) // Every node has applied the last move.
  }

  #move(): void {
    if (!this.#isMoving) return
    const { world, nodes } = this.#vhost
    const node = world.pick(nodes) // During a workload's faults, no node may be serving.
    if (node !== undefined) this.#moveTo(node)
    world.schedule(world.between(0, this.#gapMsMax), () => this.#move())
  }

  #moveTo(node: SimNode): void {
    const { world, cluster, name } = this.#vhost
    const queues = [...cluster.newestMetadata.queues(name)]
    if (world.chance(0.2))
      cluster.metadata.propose(setDraining(node, cluster.newestMetadata.member(node.id)?.isDraining === false))
    else {
      for (const { uid, syncSet, leader } of queues.filter(() => world.chance(0.6))) {
        const to = world.pick(syncSet.filter((id) => id !== leader))
        const isTransfer = to !== undefined && world.chance(0.8)
        // A request replaces the previous one, which would then hardly ever finish.
        const isMoving = cluster.newestMetadata.queueByUid(uid)?.move !== undefined
        if (isTransfer) cluster.metadata.propose({ kind: 'transferLeader', uid, to })
        else if (!isMoving) cluster.metadata.propose({ kind: 'moveQueue', uid, node: node.id })
      }
    }
  }

  #delayLanes(): void {
    const { world, cluster, nodes } = this.#vhost
    // No node is delayed twice in a row, because a long delay would be a fault.
    const others = nodes.filter(({ id }) => id !== cluster.fabric.stalledNode)
    cluster.fabric.stalledNode = this.#isMoving && world.chance(0.5) ? world.pick(others)?.id : undefined
    if (this.#isMoving) world.schedule(world.between(1, DELAY_MS_MAX), () => this.#delayLanes())
  }
}

/** A leader that an earlier fault has demoted gives up its queue as soon as enough replicas are in sync. */
function awaitsMove(metadata: Metadata, { move, leader, mirrors, syncSet }: QueueRecord): boolean {
  const isDemoted = metadata.member(leader)?.demotion !== undefined
  return move !== undefined || (isDemoted && mirrors.some((mirror) => !syncSet.includes(mirror)))
}

function setDraining({ id, incarnation }: SimNode, isDraining: boolean): Command {
  return { kind: 'setDraining', node: id, incarnation, isDraining }
}
