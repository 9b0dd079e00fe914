/** Caches the responses that consoles poll, so that twenty open consoles cost about as much as one. */

import { nextSlice } from '@warren/operations'
import { gzipChunks } from './gzip-encoder.ts'
import { chunksOf, type Reply } from './reply.ts'

const RESPONSES_MAX = 200
/** For all compressed responses together. */
const BYTES_MAX = 16 * 1024 ** 2

interface Shared {
  readonly requestedAtMs: number
  readonly reply: Promise<Reply>
  /** 0 until the response is ready. */
  bytes: number
}

export class ResponseCache {
  readonly #responses = new Map<string, Shared>()

  /** Returns the response that was requested less than `ageMs` ago, or a new one. Rejects if `make` does. */
  get(key: string, ageMs: number, make: () => Promise<Reply>): Promise<Reply> {
    const nowMs = performance.now()
    const known = this.#responses.get(key)
    if (known !== undefined && nowMs - known.requestedAtMs < ageMs) return known.reply
    const reply = make().then(compressed)
    this.#responses.delete(key) // Keeps the map ordered by age.
    const shared: Shared = { requestedAtMs: nowMs, reply, bytes: 0 }
    this.#responses.set(key, shared)
    this.#dropOldest()
    reply.then(
      (made) => {
        if (made.kind === 'gzipped') shared.bytes = made.bytes.length
        this.#dropOldest()
      },
      () => this.#responses.delete(key),
    )
    return reply
  }

  #dropOldest(): void {
    let totalBytes = [...this.#responses.values()].reduce((sum, { bytes }) => sum + bytes, 0)
    for (const [oldest, { bytes }] of this.#responses) {
      if (this.#responses.size <= RESPONSES_MAX && totalBytes <= BYTES_MAX) break
      this.#responses.delete(oldest)
      totalBytes -= bytes
    }
  }
}

/** Serialises and compresses the response once for all clients. */
async function compressed(reply: Reply): Promise<Reply> {
  if (reply.kind !== 'list' && (reply.kind !== 'json' || reply.status !== undefined)) return reply
  const headers = { ...reply.headers, 'cache-control': 'no-cache' }
  return { kind: 'gzipped', type: 'application/json', ...(await gzipChunks(inSlices(chunksOf(reply)))), headers }
}

async function* inSlices(chunks: Iterable<string>): AsyncIterable<string> {
  for (const chunk of chunks) {
    yield chunk
    await nextSlice()
  }
}
