// The floor of a queue's confirm latency beside busy streams: a bare program that does the same disk writes, without a
// broker, clients or sockets.
import { constants } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BUSY, type Latency } from './load.ts'

const SYNCED = constants.O_CREAT | constants.O_TRUNC | constants.O_WRONLY | constants.O_DSYNC
const BYTES = Buffer.alloc(8 * 1024 * 1024, 'x')
const QUEUE_BLOCK_BYTES = 4096
/** With the queue's write, they fit libuv's default pool. */
const WRITERS = 3

/** Times synced overwrites in one file, as a queue's log makes them. */
export async function timeOverwrites(folder: string, seconds: number): Promise<Latency> {
  await using file = await open(join(folder, 'queue'), SYNCED)
  await file.write(BYTES)
  const times: number[] = []
  const endMs = performance.now() + seconds * 1000
  for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
    await file.write(BYTES, 0, QUEUE_BLOCK_BYTES, (times.length * QUEUE_BLOCK_BYTES) % BYTES.length)
    times.push(performance.now() - startMs)
    await sleep(1)
  }
  times.sort((a, b) => a - b)
  return { p50: times[Math.floor(times.length / 2)] ?? 0, p99: times[Math.floor(times.length * 0.99)] ?? 0 }
}

/** The files take turns, and each synced append has the messages that have arrived since the file's last one. */
export async function appendToMany(folder: string, isOver: () => boolean): Promise<number> {
  const files: FileHandle[] = []
  for (let n = 0; n < BUSY.streams; n += 1) files.push(await open(join(folder, `busy-${n}`), SYNCED))
  const waiting = files.map((file) => ({ file, writtenAtMs: performance.now() }))
  let [freeAtMs, messages] = [0, 0]
  const writer = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined && !isOver(); next = waiting.shift()) {
      const waitMs = Math.max(0, freeAtMs - performance.now())
      freeAtMs = performance.now() + waitMs + BUSY.intervalMs / BUSY.streams
      if (waitMs >= 1) await sleep(waitMs)
      const nowMs = performance.now()
      const arrived = Math.ceil(((nowMs - next.writtenAtMs) / BUSY.intervalMs) * BUSY.messagesPerFrame)
      await next.file.write(BYTES, 0, Math.min(BYTES.length, arrived * BUSY.messageBytes))
      messages += arrived
      waiting.push({ file: next.file, writtenAtMs: nowMs })
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, writer))
  for (const file of files) await file.close()
  return messages
}
