/**
 * The rules of the condition `shapes`: within its stated limits, a healthy cluster only delays. The probes have no fault
 * except the pause of one disk, set no limit, and use only ordinary clients.
 *
 * SIM-SHAPE-1 No client receives a nack, is disconnected, or receives a will.
 * SIM-SHAPE-2 Every publish is confirmed if its client waits for that, and reaches every queue, stream and subscriber.
 * SIM-SHAPE-3 While leaders move, every queue and stream stores each publisher's messages once, and in order.
 */
import type { MemoryUse } from '@warren/resources'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import { RECOVERY_MS_MAX, type WaitVhost } from '../waits/wait-vhost.ts'
import { checkFilterChange, drawFilterChange } from './filter-probe.ts'
import { LoadProbe } from './load-probe.ts'
import { drawMovingShape, drawShape, type LoadShape } from './load-shape.ts'

const FILTER_CHANGE_SHARE = 0.25
/** The shares of memory at which clients wait. The other shares are stated limits, which a load must stay within. */
const WAITING_USES: readonly MemoryUse[] = ['input', 'transit', 'output', 'copies', 'cache']

export interface ShapeReport {
  /** 1 if the run has played a load. */
  readonly shapes: number
  readonly diskPauses: number
  readonly filterChanges: number
}

/** Runs the probes if the seed has the condition. */
export async function checkShapes(
  { world, cluster }: WaitVhost,
  createVhost: (name: string) => Promise<WaitVhost>,
): Promise<ShapeReport> {
  const { isDrawn, budgetScale } = cluster.shapes
  if (!isDrawn) return { shapes: 0, diskPauses: 0, filterChanges: 0 }

  const vhost = await createVhost('shapes')
  await cluster.poll('the earlier faults have ended', RECOVERY_MS_MAX, () => isHealthy(vhost))
  // The workload has advanced the world's generator, so one seed gives each workload another shape.
  const { random } = world
  const changesFilters = random.next() < FILTER_CHANGE_SHARE
  if (changesFilters) await checkFilterChange(vhost, drawFilterChange(random))

  // With a broken member, a paused disk would be the second failure.
  const drawn = drawShape(random)
  const hasAllMembers = [...cluster.newestMetadata.members()].every(({ running, isStandby }) => running || isStandby)
  const shape = hasAllMembers ? drawn : { ...drawn, pause: undefined }
  await playShape(vhost, shape, budgetScale)
  return { shapes: 1, diskPauses: Number(shape.pause !== undefined), filterChanges: Number(changesFilters) }
}

/** Plays a load under overlapping moves of its leaders. A restart needs a majority of the other nodes. */
export async function checkLeaderMoves(vhost: WaitVhost): Promise<void> {
  const { world, cluster } = vhost
  await cluster.poll('the earlier faults have ended', RECOVERY_MS_MAX, () => isHealthy(vhost))
  const hasAllMembers = [...cluster.newestMetadata.members()].every(({ running }) => running)
  if (hasAllMembers && vhost.nodes.length >= 3)
    await playShape(vhost, drawMovingShape(world.random), cluster.shapes.budgetScale)
}

/** Plays the load while all budgets and the shares of `WAITING_USES` are multiplied by `budgetScale`. */
export async function playShape(vhost: WaitVhost, shape: LoadShape, budgetScale: number): Promise<void> {
  const restores = vhost.cluster.hosts.map((host) => scaleBudgets(host, budgetScale))
  await new LoadProbe(vhost, shape).run()
  for (const restore of restores) restore()
}

/** Returns the function that restores the shares. */
function scaleBudgets({ broker: { memory } }: SimBroker, scale: number): () => void {
  const limits = WAITING_USES.map((use) => [use, memory.shares[use].fullLimitBytes] as const)
  memory.budgetScale = scale
  for (const [use, bytes] of limits) memory.setLimit(use, Math.floor(bytes * scale))
  return () => {
    for (const [use, bytes] of limits) memory.setLimit(use, bytes)
  }
}

/** Whether the nodes that accept clients are running members, and have their lanes to each other. */
function isHealthy({ cluster, nodes }: WaitVhost): boolean {
  const hasLanes = nodes.every(({ id }) =>
    nodes.every((other) => other.id === id || cluster.fabric.lanes.port(id).isUp(other.id)),
  )
  return hasLanes && cluster.areServing(nodes)
}
