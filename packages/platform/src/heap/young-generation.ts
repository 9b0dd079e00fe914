/**
 * Controls the size of V8's young generation (decision 0015). V8 doubles it whenever many objects survive, so its size
 * would depend on how the modules were loaded, and loading the metadata would pause the process for 100 ms or more.
 */
import { performance } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { everySharedTick } from '../shared-tick.ts'
import { collectGarbage, IDLE_SHARE } from './idle-collection.ts'

/** The size of each of the two semi-spaces. A smaller one promotes the objects of short-lived connections. */
const SEMI_SPACE_BYTES = 8 * 1024 * 1024
/** The arrays that make the young generation grow take 32 KiB each, and at most 32 MiB in all. */
const ARRAY_LENGTH = 4096
const ARRAYS_MAX = 1024
const SAMPLE_MS = 1000
/** One busy sample may be only the full collection that shrank the young generation. */
const BUSY_SAMPLES = 2

/** Call once, at startup. Runs a full collection if loading the modules has grown the young generation too far. */
export function limitYoungGeneration(): void {
  // On a busy machine, waiting for helper threads takes longer than collecting so small a space alone.
  setFlagsFromString('--no-parallel-scavenge')
  setGrowthFactor(1)
  if (semiSpaceBytes() > SEMI_SPACE_BYTES) {
    // An ordinary full collection shrinks the young generation only if the process is idle.
    collectGarbage('last-resort')
    growTo(SEMI_SPACE_BYTES)
  }
  restoreWhenBusy(semiSpaceBytes())
}

/** V8 shrinks the young generation of an idle process, and with a growth factor of 1 it would stay small. */
function restoreWhenBusy(bytes: number): void {
  let before = performance.eventLoopUtilization()
  let busySamples = 0
  const timer = everySharedTick(SAMPLE_MS, () => {
    const now = performance.eventLoopUtilization()
    busySamples = performance.eventLoopUtilization(now, before).utilization > IDLE_SHARE ? busySamples + 1 : 0
    before = now
    // A failed attempt allocates the most, so it is not repeated.
    if (busySamples >= BUSY_SAMPLES && !growTo(bytes)) timer.cancel()
  })
}

/**
 * V8 has no call that sets the size, so this keeps objects alive until the young generation has grown once. Returns
 * false if it is too small and V8 did not grow it.
 */
function growTo(bytes: number): boolean {
  const before = semiSpaceBytes()
  if (before > bytes / 2) return true
  setGrowthFactor(Math.round(bytes / before))
  const survivors: unknown[] = []
  while (semiSpaceBytes() < before * 1.5 && survivors.length < ARRAYS_MAX) survivors.push(new Array(ARRAY_LENGTH))
  setGrowthFactor(1)
  return survivors.length < ARRAYS_MAX
}

function setGrowthFactor(factor: number): void {
  setFlagsFromString(`--semi-space-growth-factor=${factor}`) // V8 reads the flag before each growth.
}

function semiSpaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')
  return space === undefined ? SEMI_SPACE_BYTES : space.space_used_size + space.space_available_size
}
