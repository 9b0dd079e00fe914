/**
 * Permissions that an external backend decides one question at a time. An answer is cached for `holdsMs`. After that
 * an allowed operation continues while the backend is asked again, so that a busy client never waits. An answer that
 * has gone unused for twice that time is confirmed before it is used. Pure.
 */
import type { Clock, ExchangeName, VhostName } from '@warren/kernel'
import type { Access } from '@warren/model'
import { LRUCache } from 'lru-cache'
import type { BackendPermissions, ResourceKind } from './principal.ts'

export type Question =
  | { readonly kind: 'vhost'; readonly vhost: string }
  | ({ readonly kind: 'resource' } & ResourceQuestion)
  | ({ readonly kind: 'topic'; readonly routingKey: string } & ResourceQuestion)

interface ResourceQuestion {
  readonly vhost: string
  readonly resource: ResourceKind | 'topic'
  readonly name: string
  readonly permission: Access
}

/** Calls `answer` exactly once; with undefined if the backend could not be reached. */
export type Ask = (question: Question, answer: (allowed: boolean | undefined) => void) => void

const ANSWERS_MAX = 2_000
const OPEN_MAX = 1_000
/** A refusal that results from a failed request lasts only this long. */
const FAILED_MS = 1_000

type Answer = { allowed: boolean; atMs: number; isRefreshing: boolean }

export class CachedPermissions implements BackendPermissions {
  readonly #ask: Ask
  readonly #clock: Clock
  readonly #holdsMs: number
  readonly #changed: () => void
  readonly #answers = new LRUCache<string, Answer>({ max: ANSWERS_MAX })
  /** Questions that were refused for lack of an answer, and that the next `settle` will ask. */
  readonly #open = new Map<string, Question>()
  /** Questions in flight, with the callers of `settle` that wait for them. Channels share one instance. */
  readonly #inFlight = new Map<string, (() => void)[]>()

  /** `changed` is called when a permission has been revoked. */
  constructor(options: { ask: Ask; clock: Clock; holdsMs: number; changed: () => void }) {
    this.#ask = options.ask
    this.#clock = options.clock
    this.#holdsMs = options.holdsMs
    this.#changed = options.changed
  }

  mayEnter(vhost: VhostName): boolean {
    return this.#allows({ kind: 'vhost', vhost })
  }

  mayAccess(vhost: VhostName, access: Access, kind: ResourceKind, name: string): boolean {
    return this.#allows({ kind: 'resource', vhost, resource: kind, name, permission: access })
  }

  mayAccessTopic(vhost: VhostName, exchange: ExchangeName, access: 'write' | 'read', routingKey: string): boolean {
    return this.#allows({ kind: 'topic', vhost, resource: 'topic', name: exchange, permission: access, routingKey })
  }

  isRevoked(vhost: VhostName, source?: { readonly kind: ResourceKind; readonly name: string }): boolean {
    const question: Question =
      source === undefined
        ? { kind: 'vhost', vhost }
        : { kind: 'resource', vhost, resource: source.kind, name: source.name, permission: 'read' }
    const key = JSON.stringify(question)
    // An answer that has been evicted allowed the subscription. It is too old to allow anything else.
    const answer = this.#answers.get(key) ?? { allowed: true, atMs: Number.NEGATIVE_INFINITY, isRefreshing: false }
    this.#answers.set(key, answer)
    this.#refreshIfOld(key, question, answer)
    return !answer.allowed
  }

  get isUnsettled(): boolean {
    return this.#open.size > 0 || this.#inFlight.size > 0
  }

  settle(done: () => void): void {
    const questions = [...this.#open]
    this.#open.clear()
    for (const [key] of questions) this.#inFlight.set(key, [])
    let left = this.#inFlight.size
    if (left === 0) {
      done()
      return
    }
    const answered = (): void => {
      left -= 1
      if (left === 0) done()
    }
    for (const waiting of this.#inFlight.values()) waiting.push(answered)
    for (const [key, question] of questions) {
      this.#ask(question, (allowed) => {
        this.#store(key, allowed)
        const waiting = this.#inFlight.get(key) ?? []
        this.#inFlight.delete(key)
        for (const resume of waiting) resume()
      })
    }
  }

  renew(_secret: string, done: (problem: string | undefined) => void): void {
    done(undefined) // Passwords do not expire.
  }

  #allows(question: Question): boolean {
    const key = JSON.stringify(question)
    const answer = this.#answers.get(key)
    const ageMs = answer === undefined ? 0 : this.#clock.nowMs() - answer.atMs
    if (answer === undefined || ageMs > (answer.allowed ? 2 : 1) * this.#holdsMs) {
      if (this.#open.size < OPEN_MAX && !this.#inFlight.has(key)) this.#open.set(key, question)
      return false
    }
    this.#refreshIfOld(key, question, answer)
    return answer.allowed
  }

  #refreshIfOld(key: string, question: Question, answer: Answer): void {
    if (answer.isRefreshing || this.#clock.nowMs() - answer.atMs <= this.#holdsMs) return
    answer.isRefreshing = true
    this.#ask(question, (allowed) => this.#store(key, allowed))
  }

  /** While the backend is unreachable, a connection keeps the permissions that it has, and gains none. */
  #store(key: string, result: boolean | undefined): void {
    const wasAllowed = this.#answers.get(key)?.allowed === true
    const allowed = result ?? wasAllowed
    const nowMs = this.#clock.nowMs()
    const atMs = result === undefined && !allowed ? nowMs - this.#holdsMs + FAILED_MS : nowMs
    this.#answers.set(key, { allowed, atMs, isRefreshing: false })
    if (wasAllowed && !allowed) this.#changed()
  }
}
