/** Caches the responses that consoles poll, so that twenty open consoles cost about as much as one. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { type Answer, piecesOf } from '../http/answer.ts'

const pack = promisify(gzip)
const ANSWERS_MAX = 200

interface Shared {
  readonly askedAtMs: number
  readonly answer: Promise<Answer>
}

export class SharedAnswers {
  readonly #answers = new Map<string, Shared>()

  /** Returns the response that was requested less than `ageMs` ago, or a new one. Rejects if `make` does. */
  get(key: string, ageMs: number, make: () => Promise<Answer>): Promise<Answer> {
    const nowMs = performance.now()
    const known = this.#answers.get(key)
    if (known !== undefined && nowMs - known.askedAtMs < ageMs) return known.answer
    const answer = make().then(packed)
    this.#answers.delete(key) // Keeps the map ordered by age.
    this.#answers.set(key, { askedAtMs: nowMs, answer })
    for (const oldest of this.#answers.keys()) {
      if (this.#answers.size <= ANSWERS_MAX) break
      this.#answers.delete(oldest)
    }
    answer.catch(() => this.#answers.delete(key))
    return answer
  }
}

/** Serialises and compresses the response once for all clients. */
async function packed(answer: Answer): Promise<Answer> {
  if (answer.kind !== 'list' && (answer.kind !== 'json' || answer.status !== undefined)) return answer
  let text = ''
  for (const piece of piecesOf(answer)) {
    if (text !== '') await nextTurn()
    text += piece
  }
  const headers = { ...answer.headers, 'cache-control': 'no-cache' }
  return { kind: 'packed', type: 'application/json', bytes: await pack(text), headers }
}
