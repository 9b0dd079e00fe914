// A fixture file: a message log as one version wrote it, and the messages that were live in it.
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'
import { copyBody } from '@warren/codec'
import type { Position, QueueUid } from '@warren/kernel'
import type { MessageLog, RecoveredQueue } from '../../src/index.ts'

/** The expected recovery result for one queue. */
export interface StoredQueue {
  readonly uid: number
  readonly lastIndex: number
  readonly lastEpoch: number
  /** In order. */
  readonly messages: readonly (readonly [index: number, body: string])[]
}

interface StoredLog {
  /** By file name, without trailing zeroes. */
  readonly files: ReadonlyMap<string, { readonly bytes: number; readonly content: Buffer }>
  readonly queues: readonly StoredQueue[]
}

/** Describes each body by its length and first bytes. */
export function queuesOf(log: MessageLog, recovered: ReadonlyMap<QueueUid, RecoveredQueue>): readonly StoredQueue[] {
  return Array.from(recovered, ([uid, { indexes, positions, lastIndex, lastEpoch }]) => {
    const messages = Array.from(indexes, (index, i) => {
      log.locate(positions[i] as Position) // i < length.
      const { buffer, contentStart, contentEnd } = log.located
      const body = copyBody(buffer, contentStart, contentEnd).toString()
      return [index, `${body.length} ${body.slice(0, 12)}`] as const
    })
    return { uid, lastIndex, lastEpoch, messages }
  }).sort((a, b) => a.uid - b.uid)
}

export function packLog(files: ReadonlyMap<string, Buffer>, queues: readonly StoredQueue[]): Buffer {
  const parts: Buffer[] = []
  const list = Array.from(files, ([name, content]) => {
    const used = content.findLastIndex((byte) => byte !== 0) + 1
    parts.push(content.subarray(0, used))
    return { name, bytes: content.length, used }
  })
  return brotliCompressSync(Buffer.concat([Buffer.from(`${JSON.stringify({ list, queues })}\n`), ...parts]))
}

export function unpackLog(packed: Uint8Array): StoredLog {
  const content = brotliDecompressSync(packed)
  let at = content.indexOf('\n') + 1
  const { list, queues } = JSON.parse(content.toString('utf8', 0, at)) as {
    readonly list: readonly { readonly name: string; readonly bytes: number; readonly used: number }[]
    readonly queues: readonly StoredQueue[]
  }
  const files = new Map<string, { readonly bytes: number; readonly content: Buffer }>()
  for (const { name, bytes, used } of list) {
    files.set(name, { bytes, content: content.subarray(at, at + used) })
    at += used
  }
  return { files, queues }
}
