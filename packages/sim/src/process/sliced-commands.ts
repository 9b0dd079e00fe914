/**
 * Makes the few queues of a run behave like hundreds of thousands: a command about a node takes many slices (SLICED-1),
 * between which clients, peers and faults act.
 */
import type { Metadata } from '@warren/model'
import type { CoreOptions } from '@warren/server/lifecycle'
import type { World } from '../world/world.ts'

/** In every workload, the seeds from this one on have slices of one queue. */
export const FIRST_SLICED_SEED = 3_000_000_000
/** A slice takes two or three turns. */
const TURN_MS = [0.1, 2, 10, 25]

export function isSliced({ seed }: World): boolean {
  return seed >= FIRST_SLICED_SEED
}

/** The options of one start of a node. Only Raft's turns become longer, and only while a command is unfinished. */
export function withSlices(core: CoreOptions, world: World, metadata: () => Metadata | undefined): CoreOptions {
  if (!isSliced(world)) return core
  const { clock, timers, cluster } = core
  const turnMs = world.pick(TURN_MS) ?? 0
  return {
    ...core,
    brokerTime: { clock, timers },
    timers: {
      after: (delayMs, callback) => timers.after(delayMs, callback),
      soon: (callback) => (metadata()?.unfinished ? void timers.after(turnMs, callback) : timers.soon(callback)),
    },
    cluster: { ...cluster, settings: { ...cluster.settings, sliceQueues: 1 } },
  }
}
