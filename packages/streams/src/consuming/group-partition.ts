/** A member's interest in one stream: it waits for the stream, and has a feed for the time of each grant. */

import type { GroupProgress, SettledRanges, Stream } from '@warren/broker'
import type { Lease } from '@warren/resources'
import type { ClaimSink, GroupClaim } from '../groups/group-claim.ts'
import type { JoinOptions } from '../groups/stream-groups.ts'
import { type GroupDependencies, GroupFeed } from './group-feed.ts'
import { ParentGate } from './parent-gate.ts'
import type { StreamSubscription } from './stream-subscription.ts'

/** An estimate of the heap for the claim, its entry at the coordinator, and the feed with its readers. */
export const JOINED_PARTITION_BYTES = 6_000

export class GroupPartition implements ClaimSink {
  readonly otherFilter: () => void
  readonly #stream: Stream
  readonly #ancestors: readonly Stream[]
  readonly #group: string
  readonly #subscription: StreamSubscription
  readonly #dependencies: GroupDependencies
  readonly #lease: Lease
  readonly #claim: GroupClaim
  readonly #unlist: () => void
  #gate: ParentGate | undefined = undefined
  #feed: GroupFeed | undefined = undefined
  #isStopped = false

  /** `ancestors` are the partitions that had this one's keys before, the parent first. */
  constructor(
    stream: Stream,
    ancestors: readonly Stream[],
    member: JoinOptions,
    subscription: StreamSubscription,
    dependencies: GroupDependencies,
    otherFilter: () => void,
  ) {
    this.otherFilter = otherFilter
    this.#stream = stream
    this.#ancestors = ancestors
    this.#group = member.group
    this.#subscription = subscription
    this.#dependencies = dependencies
    this.#lease = dependencies.account.ofVhost(stream.record.vhost).lease('subscription')
    this.#lease.resizeAdmitted(JOINED_PARTITION_BYTES) // The consumer was admitted for all partitions.
    this.#claim = dependencies.groups.join(stream, member, this)
    this.#unlist = stream.addConsumer(() => subscription.facts(this.#feed !== undefined))
  }

  activate(start: GroupProgress & SettledRanges): void {
    this.#gate = new ParentGate([this.#stream, ...this.#ancestors], this.#group, this.#dependencies, () => {
      this.#feed = new GroupFeed(this.#stream, start, this.#claim, this.#subscription, this.#dependencies)
    })
  }

  deactivate(done: () => void): void {
    if (!this.#isStopped) this.#endGrant(done)
  }

  resume(): void {
    this.#feed?.readable()
  }

  /** Leaves the group on this stream, once the delivered messages are settled. */
  stop(): void {
    this.#isStopped = true
    this.#unlist()
    this.#lease.release()
    this.#endGrant(() => this.#claim.leave())
    this.#claim.dropFilter()
  }

  #endGrant(done: () => void): void {
    this.#gate?.close()
    if (this.#feed === undefined) {
      done()
      return
    }
    this.#feed.stop(() => {
      this.#feed = undefined
      done()
    })
  }
}
