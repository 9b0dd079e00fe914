/** Caches a backend's login results, and with them the permissions checked so far. Passwords are stored only as hashes. */
import { createHmac, randomBytes } from 'node:crypto'
import type { Attempt, AuthBackend, BackendAnswer } from '@warren/broker'
import { LRUCache } from 'lru-cache'

const LOGINS_MAX = 10_000
const SECRET_BYTES = 32

export class CachedBackend implements AuthBackend {
  readonly #backend: AuthBackend
  readonly #cachesRefusals: boolean
  readonly #secret = randomBytes(SECRET_BYTES)
  readonly #answers: LRUCache<string, BackendAnswer>

  constructor(backend: AuthBackend, { ttlMs, cachesRefusals }: { ttlMs: number; cachesRefusals: boolean }) {
    this.#backend = backend
    this.#cachesRefusals = cachesRefusals
    this.#answers = new LRUCache({ max: LOGINS_MAX, ttl: ttlMs })
  }

  logIn(attempt: Attempt, done: (answer: BackendAnswer) => void): void {
    const { user, password, peerHost } = attempt
    const key = createHmac('sha256', this.#secret)
      .update(JSON.stringify([user, password ?? null, peerHost]))
      .digest('base64')
    const known = this.#answers.get(key)
    if (known !== undefined) {
      done(known)
      return
    }
    this.#backend.logIn(attempt, (answer) => {
      if (answer.kind === 'accepted' || this.#cachesRefusals) this.#answers.set(key, answer)
      done(answer)
    })
  }
}
