/** Makes one part of a machine slow, or lets it hang. The fault outlasts crashes, until the part is repaired. */
import { assertNever } from '@warren/kernel'
import type { DiskThrottle } from '../../disk/sim-disk.ts'
import type { SimNetwork } from '../../network/sim-network.ts'
import type { SimProcess } from '../../process/sim-process.ts'
import type { World } from '../../world/world.ts'

export const DEGRADATIONS = [
  'hungDisk',
  'slowSyncs',
  'verySlowSyncs',
  'alternatingDisk',
  'slowReads',
  'limitedDisk',
  'slowLink',
  'limitedLink',
  'throttledCpu',
] as const
export type Degradation = (typeof DEGRADATIONS)[number]

/** The nodes of one node group. */
export type Machine = readonly { readonly process: SimProcess; readonly disk: { throttle: DiskThrottle | undefined } }[]
export type Repair = () => void

/** The longest pause of a disk that must only delay clients. */
export const PAUSE_MS_MAX = 10_000
const SLOW_MS = 500
const VERY_SLOW_MS = 3_000
/** An alternating disk hangs for this long, and then works for as long. */
const ALTERNATION_MS = 2_500
/** Less than the probe's publishers offer. */
const LIMITED_DISK_BYTES_PER_MS = 4
/** Leaders tolerate a round trip of 100 ms. */
const SLOW_LINK = { delayMs: 75, bytesPerMs: Number.POSITIVE_INFINITY }
export const LIMITED_LINK = { delayMs: 1, bytesPerMs: 250 }
/** Shorter than a lease, so that failure detection does not notice the throttling. */
const CPU_STOPPED_MS = 300
const CPU_RUNNING_MS = 50

export function degrade(world: World, network: SimNetwork, machine: Machine, kind: Degradation): Repair {
  const startMs = world.nowMs
  world.note('degraded', machine[0]?.process.name, kind)
  switch (kind) {
    case 'hungDisk':
      return delayDisk(world, machine, () => Number.POSITIVE_INFINITY)
    case 'slowSyncs':
      return delayDisk(world, machine, (operation) => (operation === 'sync' ? SLOW_MS : 0))
    case 'verySlowSyncs':
      return delayDisk(world, machine, (operation) => (operation === 'sync' ? VERY_SLOW_MS : 0))
    case 'alternatingDisk':
      return delayDisk(world, machine, () => ALTERNATION_MS - ((world.nowMs - startMs) % (2 * ALTERNATION_MS)))
    case 'slowReads':
      return delayDisk(world, machine, (operation) => (operation === 'read' ? SLOW_MS : 0))
    case 'limitedDisk':
      return limitDisk(world, machine)
    case 'slowLink':
    case 'limitedLink': {
      const processes = machine.map(({ process }) => process.name)
      network.slowLink = { processes, ...(kind === 'slowLink' ? SLOW_LINK : LIMITED_LINK) }
      return () => {
        network.slowLink = undefined
      }
    }
    case 'throttledCpu':
      return throttleCpu(world, machine)
    default:
      return assertNever(kind)
  }
}

/** Lets the disk complete nothing for `pauseMs`, as during a snapshot. The product must only delay its clients. */
export function pauseDisk(world: World, machine: Machine, pauseMs: number): void {
  world.note('disk pauses', machine[0]?.process.name, pauseMs)
  world.schedule(
    pauseMs,
    delayDisk(world, machine, () => Number.POSITIVE_INFINITY),
  )
}

function limitDisk(world: World, machine: Machine): Repair {
  let freeAtMs = 0
  return delayDisk(world, machine, (_operation, bytes) => {
    freeAtMs = Math.max(freeAtMs, world.nowMs) + bytes / LIMITED_DISK_BYTES_PER_MS
    return freeAtMs - world.nowMs
  })
}

function delayDisk(world: World, machine: Machine, delayMsOf: (operation: string, bytes: number) => number): Repair {
  const delayed = new Set<() => void>()
  let isRepaired = false
  const release = (proceed: () => void): void => {
    if (delayed.delete(proceed)) proceed()
  }
  const throttle: DiskThrottle = (operation, bytes, proceed) => {
    const delayMs = isRepaired ? 0 : delayMsOf(operation, bytes)
    delayed.add(proceed)
    if (delayMs <= 0) release(proceed)
    else if (Number.isFinite(delayMs)) world.schedule(delayMs, () => release(proceed))
  }

  for (const { disk } of machine) disk.throttle = throttle
  return () => {
    isRepaired = true // A disk that is not mounted now keeps the throttle.
    for (const { disk } of machine) disk.throttle = undefined
    for (const proceed of delayed) release(proceed)
  }
}

function throttleCpu(world: World, machine: Machine): Repair {
  let stopped: readonly SimProcess[] = []
  const resume = (): void => {
    for (const process of stopped) process.resume()
    stopped = []
  }
  const stop = (): void => {
    // A process that another fault has stopped stays so.
    stopped = machine.map(({ process }) => process).filter(({ isStopped }) => !isStopped)
    for (const process of stopped) process.stop()
    next = world.schedule(CPU_STOPPED_MS, () => {
      resume()
      next = world.schedule(CPU_RUNNING_MS, stop)
    })
  }

  let next = world.schedule(0, stop)
  return () => {
    next.run = undefined
    resume()
  }
}
