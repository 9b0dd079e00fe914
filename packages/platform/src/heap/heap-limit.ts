/** The limit of V8's heap, at which the process aborts. V8 fixes it when the process starts (decision 0049). */
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'

const MIB = 1024 * 1024
/** V8's reported limit includes the young generation, which is at most this large. */
const YOUNG_BYTES_MAX = 192 * MIB
const YOUNG_SHARE_MAX = 0.4
/** The memory alarm then comes before the heap's own, and leaves room for garbage and for recovery after a restart. */
const HEAP_PER_WATERMARK = 1.5
const SIZE_FLAG = /--max[-_]old[-_]space[-_]size=(\d+)/g
const ANY_LIMIT_FLAG = /--max[-_](?:old[-_]space|heap)[-_]size/
/** A path that names a descriptor from the parent. Only the standard streams stay open across a restart. */
const DESCRIPTOR_PATH = /\/(?:dev|proc\/self)\/fd\//

function startFlags(): string {
  return [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ')
}

/** The limit of the old generation, where lasting objects live. */
export function heapLimitBytes(): number {
  const flagMib = Number([...startFlags().matchAll(SIZE_FLAG)].at(-1)?.[1] ?? 0)
  const { heap_size_limit: total } = getHeapStatistics()
  return flagMib > 0 ? Math.min(total, flagMib * MIB) : total - Math.min(YOUNG_BYTES_MAX, total * YOUNG_SHARE_MAX)
}

/** The size of the old generation. It approximates the live heap, because most objects die young. */
export function oldHeapBytes(): number {
  let bytes = 0
  for (const { space_name: name, space_used_size: used } of getHeapSpaceStatistics()) {
    if (!name.startsWith('new_')) bytes += used
  }
  return bytes
}

/** The flags that a new process needs for this watermark: none if V8's default suffices, or the operator has set one. */
export function heapFlagsFor(watermarkBytes: number): readonly string[] {
  const wantedBytes = watermarkBytes * HEAP_PER_WATERMARK
  if (wantedBytes <= heapLimitBytes() || ANY_LIMIT_FLAG.test(startFlags())) return []
  return [`--max-old-space-size=${Math.ceil(wantedBytes / MIB)}`]
}

/** Starts the program again in this process, with its id, parent and standard streams. Returns where that is impossible. */
export function restartWithFlags(flags: readonly string[], variables: Readonly<Record<string, string>> = {}): void {
  if (flags.length + Object.keys(variables).length === 0 || process.platform === 'win32') return
  // An IPC channel to the parent, a debugger's session and inherited descriptors would not survive.
  if (process.connected || startFlags().includes('--inspect')) return
  if ([...process.argv, ...Object.values(process.env)].some((text = '') => DESCRIPTOR_PATH.test(text))) return
  process.execve?.(process.execPath, [process.argv0, ...flags, ...process.execArgv, ...process.argv.slice(1)], {
    ...variables,
    ...process.env,
  })
}
