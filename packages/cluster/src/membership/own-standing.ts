/** How this node stands with the cluster: caught up, announced, or taken for dead or out by the others although it runs. */
import type { Log } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'

interface OwnStandingOptions {
  readonly self: LocalMember
  readonly metadata: () => Metadata
  readonly log: Log
}

export class OwnStanding {
  readonly #options: OwnStandingOptions
  readonly #listeners = new Set<(reason: DeclaredDown) => void>()
  #isStarted = false
  #isAnnounced = false
  #isRemoved = false
  #isStopping = false

  constructor(options: OwnStandingOptions) {
    this.#options = options
  }

  /** Caught up, and not declared down since. */
  get isStarted(): boolean {
    return this.#isStarted
  }

  /** As running, and not declared down since. */
  get isAnnounced(): boolean {
    return this.#isAnnounced
  }

  /** Nobody waits for word of it any more. */
  get isRemoved(): boolean {
    return this.#isRemoved
  }

  caughtUp(): void {
    this.#isStarted = true
  }

  announced(): void {
    this.#isAnnounced = true
  }

  /** It leaves the history in which it was a member. */
  leaves(): void {
    this.#isRemoved = true
  }

  /** Whatever the others think of it from now on is no news. */
  stop(): void {
    this.#isStopping = true
  }

  onDeclaredDown(listener: (reason: DeclaredDown) => void): Unsubscribe {
    return subscribe(this.#listeners, listener)
  }

  membersChanged(): void {
    const { id, incarnation } = this.#options.self
    const record = this.#options.metadata().member(id)
    if (record === undefined) this.declareDown('removed')
    else if (this.#isAnnounced && !(record.running && record.incarnation === incarnation)) this.declareDown('down')
  }

  declareDown(reason: DeclaredDown): void {
    if (!this.#isStarted || this.#isStopping) return
    this.#isStarted = false
    this.#isAnnounced = false
    this.#isRemoved = reason === 'removed'
    const { incarnation } = this.#options.self
    this.#options.log.error('this node was declared down', { reason, incarnation })
    for (const listener of this.#listeners) listener(reason)
  }
}

/** down: others heard nothing of us for too long. removed: we are no member any more. */
export type DeclaredDown = 'down' | 'removed'
