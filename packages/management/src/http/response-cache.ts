/** Caches the responses that consoles poll, so that twenty open consoles cost about as much as one. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { chunksOf, type Reply } from './reply.ts'

const compress = promisify(gzip)
const ANSWERS_MAX = 200

interface Shared {
  readonly requestedAtMs: number
  readonly reply: Promise<Reply>
}

export class ResponseCache {
  readonly #answers = new Map<string, Shared>()

  /** Returns the response that was requested less than `ageMs` ago, or a new one. Rejects if `make` does. */
  get(key: string, ageMs: number, make: () => Promise<Reply>): Promise<Reply> {
    const nowMs = performance.now()
    const known = this.#answers.get(key)
    if (known !== undefined && nowMs - known.requestedAtMs < ageMs) return known.reply
    const reply = make().then(compressed)
    this.#answers.delete(key) // Keeps the map ordered by age.
    this.#answers.set(key, { requestedAtMs: nowMs, reply })
    for (const oldest of this.#answers.keys()) {
      if (this.#answers.size <= ANSWERS_MAX) break
      this.#answers.delete(oldest)
    }
    reply.catch(() => this.#answers.delete(key))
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
