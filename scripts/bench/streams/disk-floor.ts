// The floor of a queue's confirm latency beside busy streams: a bare program that does the same disk writes, without a
// broker, clients or sockets.
import { constants, mkdtempSync, rmSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const SYNCED = constants.O_CREAT | constants.O_WRONLY | constants.O_DSYNC
const BYTES = Buffer.alloc(8 * 1024 * 1024, 'x')
const QUEUE_BLOCK_BYTES = 4096
/** With the queue's write, they fit libuv's default pool. */
const WRITERS = 3

export interface FloorLoad {
  readonly streams: number
  readonly bytesPerMsEach: number
  /** The shortest time between the starts of two appends. */
  readonly intervalMs: number
  readonly seconds: number
}

/** Returns the p50 and p99 of synced overwrites in one file, while the other files grow by synced appends. */
export async function measureDiskFloor(load: FloorLoad): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-floor-'))
  const names = Array.from({ length: load.streams + 1 }, (_, n) => join(folder, String(n)))
  const files = await Promise.all(names.map((name) => open(name, SYNCED)))
  try {
    const [queue, ...streams] = files as [FileHandle, ...FileHandle[]]
    await queue.write(BYTES)
    const endMs = performance.now() + load.seconds * 1000
    const [times] = await Promise.all([overwrite(queue, endMs), append(streams, load, endMs)])
    times.sort((a, b) => a - b)
    return [0.5, 0.99].map((share) => `${times[Math.floor(times.length * share)]?.toFixed(2)} ms`).join(', ')
  } finally {
    await Promise.all(files.map((file) => file.close()))
    rmSync(folder, { recursive: true, force: true })
  }
}

async function overwrite(file: FileHandle, endMs: number): Promise<number[]> {
  const times: number[] = []
  for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
    await file.write(BYTES, 0, QUEUE_BLOCK_BYTES, (times.length * QUEUE_BLOCK_BYTES) % BYTES.length)
    times.push(performance.now() - startMs)
    await sleep(1)
  }
  return times
}

/** The files take turns, and each write has the bytes that have arrived since the file's last one. */
async function append(files: readonly FileHandle[], load: FloorLoad, endMs: number): Promise<void> {
  const waiting = files.map((file) => ({ file, writtenAtMs: performance.now() }))
  let freeAtMs = 0
  const writer = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined && performance.now() < endMs; next = waiting.shift()) {
      const waitMs = Math.max(0, freeAtMs - performance.now())
      freeAtMs = performance.now() + waitMs + load.intervalMs
      if (waitMs >= 1) await sleep(waitMs)
      const nowMs = performance.now()
      await next.file.write(
        BYTES,
        0,
        Math.min(BYTES.length, Math.ceil((nowMs - next.writtenAtMs) * load.bytesPerMsEach)),
      )
      waiting.push({ file: next.file, writtenAtMs: nowMs })
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, writer))
}
