/** Caches the responses that consoles poll, so that twenty open consoles cost about as much as one. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { chunksOf, type Reply } from './reply.ts'

const compress = promisify(gzip)
const RESPONSES_MAX = 200

interface Shared {
  readonly requestedAtMs: number
  readonly reply: Promise<Reply>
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
    this.#responses.set(key, { requestedAtMs: nowMs, reply })
    for (const oldest of this.#responses.keys()) {
      if (this.#responses.size <= RESPONSES_MAX) break
      this.#responses.delete(oldest)
    }
    reply.catch(() => this.#responses.delete(key))
    return reply
  }
}

/** Serialises and compresses the response once for all clients. */
async function compressed(reply: Reply): Promise<Reply> {
  if (reply.kind !== 'list' && (reply.kind !== 'json' || reply.status !== undefined)) return reply
  let text = ''
  for (const chunk of chunksOf(reply)) {
    if (text !== '') await nextTurn()
    text += chunk
  }
  const headers = { ...reply.headers, 'cache-control': 'no-cache' }
  return { kind: 'gzipped', type: 'application/json', bytes: await compress(text), headers }
}
