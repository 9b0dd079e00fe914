/** One member's claim to one stream. The member holds the stream from `activate` until it has called `deactivate`'s `done`. */

import type { CoordinatorNotice, GroupProgress, MemberReport, SettledRanges } from '@warren/broker'
import type { LinkedMember } from './group-link.ts'

export interface ClaimSink {
  /** `start` is the group's stored progress. */
  activate(start: GroupProgress & SettledRanges): void
  /** The member must stop delivering. Nobody else is activated until it calls `done` or leaves. */
  deactivate(done: () => void): void
  /** `mayDeliver` is true again, after it was false for an active member. */
  resume?(): void
  /** The member must leave, because the group has other filters (GROUP-8). */
  otherFilter?(): void
}

export type ClaimIdentity = Pick<
  MemberReport,
  'id' | 'group' | 'label' | 'user' | 'joinedAtMs' | 'filterDigest' | 'partitionIndex'
>

interface ClaimHost {
  update(claim: GroupClaim): void
  /** Whether this node has its lease. If not, `resume` is called once it has. */
  hasLease(resume: () => void): boolean
}

export class GroupClaim implements LinkedMember {
  #identity: ClaimIdentity
  readonly #sink: ClaimSink
  readonly #host: ClaimHost
  readonly #resume = (): void => {
    if (this.#state === 'active') this.#sink.resume?.()
  }
  #state: 'waiting' | 'active' | 'deactivating' | 'left' = 'waiting'
  #generation = 0
  #progress: GroupProgress | undefined = undefined

  constructor(identity: ClaimIdentity, sink: ClaimSink, host: ClaimHost) {
    this.#identity = identity
    this.#sink = sink
    this.#host = host
  }

  /** The fence (GROUP-3). Check it in every turn in which messages are delivered. */
  get mayDeliver(): boolean {
    return this.#state === 'active' && this.#host.hasLease(this.#resume)
  }

  commit(progress: GroupProgress): void {
    if (this.#state === 'waiting' || this.#state === 'left') return
    this.#progress = progress
    this.#host.update(this)
  }

  /** The member reads no further message, so a member with other filters may join while it settles the last ones. */
  dropFilter(): void {
    if (this.#state === 'left') return
    this.#identity = { ...this.#identity, filterDigest: undefined }
    this.#host.update(this)
  }

  /** Gives up the stream at once. */
  leave(): void {
    if (this.#state === 'left') return
    this.#state = 'left'
    this.#host.update(this)
  }

  report(): MemberReport {
    return {
      ...this.#identity,
      isLeaving: this.#state === 'left',
      generation: this.#generation,
      isHolding: this.#state === 'active' || this.#state === 'deactivating',
      progress: this.#progress,
    }
  }

  notified(notice: CoordinatorNotice): void {
    if (notice.kind === 'otherFilter') {
      if (this.#identity.filterDigest !== undefined) this.#sink.otherFilter?.()
    } else if (notice.kind === 'grant' && this.#state === 'waiting' && notice.generation > this.#generation) {
      this.#state = 'active'
      this.#generation = notice.generation
      this.#progress = undefined
      this.#sink.activate(notice)
    } else if (notice.kind === 'revoke' && this.#state === 'active' && notice.generation === this.#generation) {
      this.#state = 'deactivating'
      this.#sink.deactivate(() => {
        if (this.#state !== 'deactivating' || this.#generation !== notice.generation) return
        this.#state = 'waiting'
        this.#host.update(this)
      })
    }
  }
}
