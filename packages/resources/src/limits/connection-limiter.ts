/**
 * Enforces the cluster-wide connection and channel limits of vhosts and users (RabbitMQ: per-vhost and per-user
 * limits). Each node counts its own. Where a limit applies, a new connection or channel waits while the other nodes are
 * asked for their counts. A unique client id is a limit of one connection.
 *
 * LIMITER-1 A limit is never exceeded, except by the counts of nodes that do not answer. Concurrent requests on one
 * node are served in arrival order. Between nodes, the lower node id goes first: the other node counts its pending
 * requests, and asks again if that node has asked meanwhile, because the earlier answer may be too low.
 * LIMITER-2 A request is not refused because of another that may be refused too. It waits for that outcome.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId, Timers } from '@warren/kernel'
import type { LimitOwner, LimitTable } from './limit-table.ts'
import { answerUsage, askUsage, type MemberAnswer } from './usage-requests.ts'

/** A `client` is a client id that only one connection may have. */
export type LimitScope =
  | (LimitOwner & { readonly what: 'connections' | 'channels' })
  | { readonly what: 'connections'; readonly kind: 'client'; readonly name: string }

/** A limit that is reached. */
export interface ReachedLimit {
  readonly scope: LimitScope
  readonly max: number
}

type Entered = (full: ReachedLimit | undefined) => void

interface ConnectionLimiterOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly limits: LimitTable
  readonly timers: Timers
}

const REQUEST = 'limits.places'
const ATTEMPTS_MAX = 50
/** The time for the requests ahead to be granted or refused. */
const WAIT_MS = 5
const WAIT_MS_MAX = 100

/** This node's usage of one limit. */
interface Taken {
  readonly scope: LimitScope
  granted: number
  /** The pending requests, in arrival order. */
  readonly asking: LimitSlot[]
}

/** Another node's usage of a limit: granted slots and pending requests. */
type Counts = readonly [granted: number, asking: number]
type Answer = { readonly isBefore: boolean; readonly counts: MemberAnswer['list'] }

export class ConnectionLimiter {
  readonly #options: ConnectionLimiterOptions
  readonly #taken = new Map<string, Taken>()

  constructor(options: ConnectionLimiterOptions) {
    this.#options = options
    answerUsage(options.metadata, REQUEST, (key, from) => this.#answer(key, from < options.nodeId))
  }

  /** Creates a slot that counts against each of `scopes` from its grant until `LimitSlot.leave`. */
  createSlot(scopes: readonly LimitScope[]): LimitSlot {
    return new LimitSlot(this, scopes)
  }

  /** The number of slots granted on this node, by scope. */
  granted(): Iterable<{ readonly scope: LimitScope; readonly granted: number }> {
    return this.#taken.values()
  }

  /** For `LimitSlot`. */
  enterIfUnlimited({ scopes }: LimitSlot): boolean {
    if (this.#limited(scopes).length > 0) return false
    for (const scope of scopes) this.#at(scope).granted += 1
    return true
  }

  /** For `LimitSlot`. */
  enter(slot: LimitSlot, done: Entered): void {
    for (const scope of slot.scopes) this.#at(scope).asking.push(slot)
    this.#ask(slot, done, 1)
  }

  /** For `LimitSlot`. */
  release(slot: LimitSlot, scopes = slot.scopes): void {
    for (const scope of scopes) {
      const taken = this.#at(scope)
      if (slot.isGranted) taken.granted -= 1
      else withdraw(taken, slot)
      if (taken.granted === 0 && taken.asking.length === 0) this.#taken.delete(keyOf(scope))
    }
  }

  #ask(slot: LimitSlot, done: Entered, attempt: number): void {
    const limited = this.#limited(slot.scopes)
    slot.isOvertaken = false
    this.#askOthers(limited, (answers) => {
      if (slot.hasEnded) return
      const full = slot.isOvertaken ? undefined : this.#firstFull(slot, limited, answers)
      if (!slot.isOvertaken && full === undefined) {
        this.#grant(slot)
        done(undefined)
      } else if (full !== undefined && (full.isForGood || attempt >= ATTEMPTS_MAX)) {
        slot.leave()
        done(full)
      } else {
        const waitMs = slot.isOvertaken ? 0 : Math.min(WAIT_MS * attempt, WAIT_MS_MAX)
        this.#options.timers.after(waitMs, () => {
          if (!slot.hasEnded) this.#ask(slot, done, attempt + 1)
        })
      }
    })
  }

  /** The first limit that is reached. `isForGood`: it is reached even without the pending requests. */
  #firstFull(
    slot: LimitSlot,
    limited: readonly LimitScope[],
    answers: readonly Answer[],
  ): (ReachedLimit & { readonly isForGood: boolean }) | undefined {
    let first: (ReachedLimit & { readonly isForGood: boolean }) | undefined
    limited.forEach((scope, i) => {
      const { granted, asking } = this.#at(scope)
      let inside = granted
      let before = asking.indexOf(slot)
      for (const { isBefore, counts } of answers) {
        const [theirs = 0, theirAsking = 0] = counts[i] ?? []
        inside += theirs
        if (isBefore) before += theirAsking
      }
      const max = this.#max(scope)
      if (inside + before < max) return
      const isForGood = inside >= max
      if (first === undefined || (isForGood && !first.isForGood)) first = { scope, max, isForGood }
    })
    return first
  }

  #grant(slot: LimitSlot): void {
    for (const scope of slot.scopes) {
      const taken = this.#at(scope)
      withdraw(taken, slot)
      taken.granted += 1
    }
    slot.isGranted = true
  }

  /** Between nodes the lower id goes first, so the other node counts its pending requests. */
  #answer(key: string, isBefore: boolean): Counts {
    const taken = this.#taken.get(key)
    if (taken === undefined) return [0, 0]
    if (isBefore) for (const slot of taken.asking) slot.isOvertaken = true
    return [taken.granted, taken.asking.length]
  }

  #askOthers(scopes: readonly LimitScope[], done: (answers: readonly Answer[]) => void): void {
    const { nodeId } = this.#options
    askUsage(this.#options, REQUEST, scopes.map(keyOf), (answers) => {
      done(answers.map(({ node, list }) => ({ isBefore: node < nodeId, counts: list })))
    })
  }

  #limited(scopes: readonly LimitScope[]): readonly LimitScope[] {
    return scopes.filter((scope) => this.#max(scope) < Number.POSITIVE_INFINITY)
  }

  #max(scope: LimitScope): number {
    if (scope.kind === 'client') return 1
    return this.#options.limits.of(scope)?.[scope.what] ?? Number.POSITIVE_INFINITY
  }

  #at(scope: LimitScope): Taken {
    const key = keyOf(scope)
    let taken = this.#taken.get(key)
    if (taken === undefined) {
      taken = { scope, granted: 0, asking: [] }
      this.#taken.set(key, taken)
    }
    return taken
  }
}

function keyOf({ what, kind, name }: LimitScope): string {
  return `${what}/${kind}/${name}`
}

function withdraw({ asking }: Taken, slot: LimitSlot): void {
  const at = asking.indexOf(slot)
  if (at >= 0) asking.splice(at, 1)
}

/** One connection or channel, counted against the limits of its vhost and its user. */
export class LimitSlot {
  scopes: readonly LimitScope[]
  /** For the limiter: the slot has been granted. */
  isGranted = false
  /** For the limiter: a node that goes first has asked since this slot's question was sent. */
  isOvertaken = false
  readonly #connectionLimiter: ConnectionLimiter
  #hasEnded = false

  constructor(connectionLimiter: ConnectionLimiter, scopes: readonly LimitScope[]) {
    this.#connectionLimiter = connectionLimiter
    this.scopes = scopes
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** Grants the slot if no limit applies. If this returns false, the caller must use `enter`. */
  enterIfUnlimited(): boolean {
    this.isGranted = this.#connectionLimiter.enterIfUnlimited(this)
    return this.isGranted
  }

  /**
   * Calls `done` once, possibly at once, with the limit that refuses the slot, if any. It is not called after `leave`.
   */
  enter(done: Entered): void {
    this.#connectionLimiter.enter(this, done)
  }

  /** Frees a granted slot's place in every limit but that of its client id. */
  keepOnlyClientId(): void {
    if (this.#hasEnded || !this.isGranted) return
    this.#connectionLimiter.release(
      this,
      this.scopes.filter(({ kind }) => kind !== 'client'),
    )
    this.scopes = this.scopes.filter(({ kind }) => kind === 'client')
  }

  /** Idempotent. */
  leave(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#connectionLimiter.release(this)
  }
}
