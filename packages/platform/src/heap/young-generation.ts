/**
 * Limits the size of V8's young generation (decision 0015). V8 doubles it whenever many objects survive, so its size
 * would depend on how the modules were loaded, and loading the metadata would pause the process for 100 ms or more.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** The size of each of the two semi-spaces. A smaller one promotes the objects of short-lived connections. */
const SEMI_SPACE_BYTES = 8 * 1024 * 1024
/** The arrays that make the young generation grow take 32 KiB each, and at most 32 MiB in all. */
const ARRAY_LENGTH = 4096
const ARRAYS_MAX = 1024

/** Call once, at startup. Runs a full collection if loading the modules has grown the young generation too far. */
export function limitYoungGeneration(): void {
  if (semiSpaceBytes() > SEMI_SPACE_BYTES) resize()
  setFlagsFromString('--semi-space-growth-factor=1') // V8 reads the flag before each growth.
}

/** V8 has no call that sets the size, so this shrinks the young generation to its minimum and makes it grow again. */
function resize(): void {
  setFlagsFromString('--expose-gc') // The flag affects only new contexts.
  // An ordinary full collection shrinks the young generation only if the process is idle.
  runInNewContext('gc')({ type: 'major', flavor: 'last-resort' })
  const survivors: unknown[] = []
  while (semiSpaceBytes() <= SEMI_SPACE_BYTES / 2 && survivors.length < ARRAYS_MAX) {
    survivors.push(new Array(ARRAY_LENGTH))
  }
}

function semiSpaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')
  return space === undefined ? SEMI_SPACE_BYTES : space.space_used_size + space.space_available_size
}
