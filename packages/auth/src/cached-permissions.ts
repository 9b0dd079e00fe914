/**
 * Permissions that an external backend decides one question at a time. An answer is cached for `holdsMs`. After that
 * an allowed operation continues while the backend is asked again, so that a busy client never waits. An answer that
 * has gone unused for longer is confirmed before it is used. The loss of a vhost ends all permissions in it. Pure.
 */
import type { Clock, ExchangeName, VhostName } from '@warren/kernel'
import type { Access } from '@warren/model'
import { LRUCache } from 'lru-cache'
import type { BackendPermissions, Permission, ResourceKind } from './principal.ts'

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

/** Calls `answer` exactly once; with undefined if the backend could not be reached. The client may see `reason`. */
export type Ask = (question: Question, answer: (allowed: boolean | undefined, reason?: string) => void) => void

/** Above the questions of the largest request: two or three for each of a super stream's 1,000 partitions. */
const ANSWERS_MAX = 4_096
/** Further questions wait, so that one connection cannot occupy the backend. */
const IN_FLIGHT_MAX = 100
/** An allowed answer is usable for this multiple of `holdsMs`. The excess covers the interval between calls of `refresh`. */
const USABLE_FACTOR = 1.25
/** A refusal that results from a failed request lasts only this long. */
const FAILED_MS = 1_000
/** An answer is no longer watched after this time without a recheck, which is many times the interval between two. */
const WATCHED_MS = 60_000
/** Connections that share a cached login share an instance, and each of them calls `refresh`. */
const REFRESH_INTERVAL_MS = 250
const NEVER = Number.NEGATIVE_INFINITY

interface Answer {
  readonly question: Question
  allowed: boolean
  reason?: string | undefined
  atMs: number
  /** When an operation or a recheck last relied on the answer. */
  usedAtMs: number
  isRefreshing: boolean
}

export class CachedPermissions implements BackendPermissions {
  readonly #ask: Ask
  readonly #clock: Clock
  readonly #holdsMs: number
  readonly #changed: () => void
  // `max` would preallocate every slot, for each connection.
  readonly #answers = new LRUCache<string, Answer>({ maxSize: ANSWERS_MAX, sizeCalculation: () => 1 })
  /** The answers that `isRevoked` is asked about. They are not evicted, however many subscriptions a client has. */
  readonly #watched = new Map<string, Answer>()
  /** Questions that were refused for lack of an answer, and that the next `settle` will ask. */
  readonly #open = new Map<string, Question>()
  /** Questions in flight, with the callers of `settle` that wait for them. Channels share one instance. */
  readonly #inFlight = new Map<string, (() => void)[]>()
  /** The questions that wait for `IN_FLIGHT_MAX`. Those that a request waits for precede the refreshes. */
  readonly #unsent = new Set<() => void>()
  readonly #unsentRefreshes = new Set<() => void>()
  #refreshedAtMs = NEVER
  #sentCount = 0
  #isSending = false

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
    return !this.#isLost(vhost) && this.#allows(questionOf(vhost, { kind, name, access }))
  }

  mayAccessTopic(vhost: VhostName, exchange: ExchangeName, access: 'write' | 'read', routingKey: string): boolean {
    return this.#allows(questionOf(vhost, { kind: 'topic', name: exchange, access, routingKey }))
  }

  isRevoked(vhost: VhostName, permission: Permission): boolean {
    const question = questionOf(vhost, permission)
    const key = JSON.stringify(question)
    // An answer that has been evicted allowed the subscription. It is too old to allow anything else.
    const answer = this.#find(key) ?? { question, allowed: true, atMs: NEVER, usedAtMs: NEVER, isRefreshing: false }
    this.#watched.set(key, answer)
    this.#use(key, answer)
    return !answer.allowed
  }

  refusalReason(vhost: VhostName, permission: Permission): string | undefined {
    return this.#find(JSON.stringify(questionOf(vhost, permission)))?.reason
  }

  /** Asks again about the access to the vhost, and about every old answer that has been used. O(answers). */
  refresh(vhost: VhostName): void {
    const nowMs = this.#clock.nowMs()
    this.isRevoked(vhost, { kind: 'vhost' })
    if (nowMs - this.#refreshedAtMs < REFRESH_INTERVAL_MS) return
    this.#refreshedAtMs = nowMs
    for (const [key, { usedAtMs }] of this.#watched) if (nowMs - usedAtMs > WATCHED_MS) this.#watched.delete(key)
    for (const [key, answer] of [...this.#answers.entries()])
      if (answer.allowed && answer.usedAtMs >= answer.atMs) this.#refreshIfOld(key, answer)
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
      this.#askLater(this.#unsent, key, question, () => {
        const waiting = this.#inFlight.get(key) ?? []
        this.#inFlight.delete(key)
        for (const resume of waiting) resume()
      })
    }
  }

  renew(_secret: string, done: (problem: string | undefined) => void): void {
    done(undefined) // Passwords do not expire.
  }

  #isLost(vhost: VhostName): boolean {
    return this.#watched.get(JSON.stringify(questionOf(vhost, { kind: 'vhost' })))?.allowed === false
  }

  #find(key: string): Answer | undefined {
    return this.#watched.get(key) ?? this.#answers.get(key)
  }

  #allows(question: Question): boolean {
    const key = JSON.stringify(question)
    const answer = this.#find(key)
    const ageMs = answer === undefined ? 0 : this.#clock.nowMs() - answer.atMs
    if (answer === undefined || ageMs > (answer.allowed ? USABLE_FACTOR : 1) * this.#holdsMs) {
      if (this.#open.size < ANSWERS_MAX && !this.#inFlight.has(key)) this.#open.set(key, question)
      return false
    }
    this.#use(key, answer)
    return answer.allowed
  }

  #use(key: string, answer: Answer): void {
    answer.usedAtMs = this.#clock.nowMs()
    this.#refreshIfOld(key, answer)
  }

  #refreshIfOld(key: string, answer: Answer): void {
    if (answer.isRefreshing || this.#clock.nowMs() - answer.atMs <= this.#holdsMs) return
    answer.isRefreshing = true
    this.#askLater(this.#unsentRefreshes, key, answer.question, () => {})
  }

  #askLater(line: Set<() => void>, key: string, question: Question, stored: () => void): void {
    line.add(() =>
      this.#ask(question, (allowed, reason) => {
        this.#sentCount -= 1
        this.#store(key, question, allowed, reason)
        this.#send()
        stored()
      }),
    )
    this.#send()
  }

  #send(): void {
    if (this.#isSending) return // A backend may answer during the call.
    this.#isSending = true
    while (this.#sentCount < IN_FLIGHT_MAX) {
      const line = this.#unsent.size > 0 ? this.#unsent : this.#unsentRefreshes
      const [send] = line
      if (send === undefined) break
      line.delete(send)
      this.#sentCount += 1
      send()
    }
    this.#isSending = false
  }

  /** While the backend is unreachable, a connection keeps the permissions that it has, and gains none. */
  #store(key: string, question: Question, result: boolean | undefined, reason: string | undefined): void {
    const answer = this.#find(key) ?? { question, allowed: false, atMs: NEVER, usedAtMs: NEVER, isRefreshing: false }
    const wasAllowed = answer.allowed
    const nowMs = this.#clock.nowMs()
    answer.allowed = result ?? wasAllowed
    answer.reason = reason
    answer.atMs = result === undefined && !wasAllowed ? nowMs - this.#holdsMs + FAILED_MS : nowMs
    answer.isRefreshing = false
    if (!this.#watched.has(key)) this.#answers.set(key, answer)
    if (wasAllowed && !answer.allowed) this.#changed()
  }
}

function questionOf(vhost: VhostName, permission: Permission): Question {
  if (permission.kind === 'vhost') return { kind: 'vhost', vhost }
  const { kind, name, access } = permission
  if (kind !== 'topic') return { kind: 'resource', vhost, resource: kind, name, permission: access }
  return { kind, vhost, resource: kind, name, permission: access, routingKey: permission.routingKey }
}
