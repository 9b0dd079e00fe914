// A stream store on an in-memory disk, with small sizes and a clock that the test sets.
import { crc32 } from 'node:zlib'
import { ChunkBuilder, chunkBytes, EntryCursor, type TrackingEntry } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { type StreamDamage, type StreamLog, StreamStore, type StreamStoreOptions } from '../../src/index.ts'

/** The in-memory disk completes everything through promises. */
export function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

export class TestStore {
  readonly disk = new MemoryDisk()
  readonly failures: Error[] = []
  nowMs = 1_000_000

  open(options: Partial<StreamStoreOptions> = {}): Promise<StreamStore> {
    return StreamStore.open({
      disk: this.disk,
      crc32,
      clock: { nowMs: () => this.nowMs, wallMs: () => this.nowMs },
      log: SILENT_LOG,
      indexIntervalBytes: 256,
      readBytes: 1024,
      onFailure: (error) => this.failures.push(error),
      ...options,
    })
  }
}

export function append(log: StreamLog, messages: string[], tracking: TrackingEntry[] = [], epoch = 1): Buffer {
  const builder = new ChunkBuilder()
  for (const message of messages) builder.addMessage(Buffer.from(message), 0, Buffer.byteLength(message))
  for (const entry of tracking) builder.track(entry)
  return log.append(builder, epoch)
}

export async function commit(log: StreamLog): Promise<void> {
  log.flush()
  await settled()
  log.commit(log.syncedIndex)
  await settled()
}

/** A message `key=value` has that key, and `key=` deletes it. */
export function keyOf(entry: EntryCursor): { key: string; isDeletion: boolean } | undefined {
  const [key = '', value] = entry.buffer.toString('utf8', entry.start, entry.end).split('=')
  return value === undefined ? undefined : { key, isDeletion: value === '' }
}

/** Returns each message as `offset message`, and each damaged range. */
export async function readAll(log: StreamLog, offset = 0): Promise<(string | StreamDamage)[]> {
  const found: (string | StreamDamage)[] = []
  let isReadable = true
  const reader = log.reader({ offset }, () => {
    isReadable = true
  })
  while (isReadable) {
    isReadable = false
    for (let batch = reader.read(log.endIndex); batch !== undefined; batch = reader.read(log.endIndex)) {
      for (let at = 0; at < batch.bytes.length; at += chunkBytes(batch.bytes, at)) {
        for (const entry = new EntryCursor().open(batch.bytes, at); entry.next();) {
          found.push(`${entry.offset} ${entry.buffer.toString('utf8', entry.start, entry.end)}`)
        }
      }
      batch.release()
    }
    if (reader.damage !== undefined) {
      found.push(reader.damage)
      reader.skipDamage()
      isReadable = true
    }
    await settled()
  }
  reader.close()
  return found
}
