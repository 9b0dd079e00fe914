/** A consumer in a group. On a super stream it asks the first partition's coordinator for its share of the partitions. */

import type { CoordinatorNotice, MemberReport, Stream } from '@warren/broker'
import type { QueueName } from '@warren/kernel'
import type { StreamPartition } from '@warren/model'
import type { LinkedMember } from '../groups/group-link.ts'
import type { StreamGroups } from '../groups/stream-groups.ts'
import type { ConsumerDependencies, GroupOptions } from './consume-options.ts'
import type { GroupDependencies } from './group-feed.ts'
import { GroupPartition } from './group-partition.ts'
import type { FeedSource, StreamSubscription } from './stream-subscription.ts'

interface OpenPartition extends Pick<StreamPartition, 'parent'> {
  readonly stream: Stream
}

/** The streams that a group reads, in order. `first` is the stream itself, or a super stream's first partition. */
export function partitionsOf(
  first: Stream,
  { superStream }: GroupOptions,
  { metadata: { current: metadata }, streamOf }: ConsumerDependencies,
): readonly OpenPartition[] {
  const { vhost, uid } = first.record
  if (metadata.queueByUid(uid) === undefined) return []
  if (superStream === undefined) return [{ stream: first, parent: undefined }]
  return (metadata.router.partitionsOf(vhost, superStream) ?? []).flatMap(({ name, parent }) => {
    const record = metadata.queue(vhost, name)
    return record === undefined ? [] : [{ stream: streamOf(record), parent }]
  })
}

export class GroupMember implements FeedSource, LinkedMember {
  readonly #first: Stream
  readonly #group: GroupOptions
  readonly #subscription: StreamSubscription
  readonly #dependencies: GroupDependencies
  readonly #identity: ReturnType<StreamGroups['identify']>
  readonly #stopped: () => void
  readonly #joined = new Map<Stream, GroupPartition>()
  #partitions: readonly OpenPartition[] = []
  /** Becomes `#partitions` once the permissions are checked. */
  #latest: readonly OpenPartition[] = []
  #assigned: readonly string[]
  #isStopped = false

  /** Call `refresh` to start. */
  constructor(
    first: Stream,
    group: GroupOptions,
    subscription: StreamSubscription,
    dependencies: GroupDependencies,
    stopped: () => void,
  ) {
    const { channelName, consumerTag, user } = subscription.options
    this.#first = first
    this.#group = group
    this.#subscription = subscription
    this.#dependencies = dependencies
    this.#stopped = stopped
    this.#identity = dependencies.groups.identify({
      group: group.name,
      label: `${channelName} ${consumerTag}`,
      user,
      filterDigest: group.filterDigest,
    })
    this.#assigned = group.superStream === undefined ? [first.record.name] : []
  }

  /** Follows the metadata. The consumer is cancelled if its first partition is gone, or it may not read a new one. */
  refresh(): void {
    const known = this.#latest
    const partitions = partitionsOf(this.#first, this.#group, this.#dependencies)
    const isSame =
      partitions.length === known.length && partitions.every(({ stream }, at) => stream === known[at]?.stream)
    if (this.#isStopped || (isSame && known.length > 0)) return
    this.#latest = partitions
    const checked = (isAllowed: boolean): void => {
      if (this.#isStopped || this.#latest !== partitions) return
      if (!isAllowed || partitions[0]?.stream !== this.#first) {
        this.#subscription.abort()
        return
      }
      this.#partitions = partitions
      this.#report()
      this.#join()
    }
    const names = partitions.map(({ stream }) => stream.record.name)
    this.#group.checkRead(this.#group.superStream === undefined ? [] : names, checked)
  }

  stop(): void {
    this.#isStopped = true
    this.#assigned = []
    this.#report()
    this.#join()
    this.#stopped()
  }

  report(): MemberReport {
    const partitions = this.#partitions.map(({ stream }): QueueName => stream.record.name)
    const { groups } = this.#dependencies
    const unreachable = this.#partitions.flatMap(({ stream }) => (groups.isDetached(stream) ? stream.record.name : []))
    const share = { superStream: this.#group.superStream ?? '', partitions, assigned: this.#assigned, unreachable }
    return { ...this.#identity, isLeaving: this.#isStopped, generation: 0, isHolding: false, share }
  }

  notified(notice: CoordinatorNotice): void {
    if (notice.kind === 'otherFilter') this.#cancelForFilter()
    if (notice.kind !== 'assign' || this.#isStopped) return
    this.#assigned = notice.partitions
    this.#join()
  }

  /** GROUP-8. The consumer has joined at the same time as one with other filters, or while the leader changed. */
  #cancelForFilter(): void {
    if (this.#isStopped) return
    const { name: stream, vhost } = this.#first.record
    const fields = { vhost, stream, group: this.#group.name, member: this.#identity.label }
    this.#dependencies.log.warn('consumer cancelled: the other members of its group have other filters', fields)
    this.#subscription.abort()
  }

  #report(): void {
    if (this.#group.superStream !== undefined) this.#dependencies.groups.update(this.#first, this)
  }

  /** Joins the assigned partitions, and leaves the others. */
  #join(): void {
    const assigned = new Set(this.#assigned)
    const wanted = new Map(
      this.#partitions
        .filter(({ stream }) => assigned.has(stream.record.name))
        .map((partition) => [partition.stream, partition]),
    )
    for (const [stream, partition] of this.#joined) {
      if (wanted.has(stream)) continue
      this.#joined.delete(stream)
      partition.stop()
    }
    for (const [stream, partition] of wanted) {
      if (this.#joined.has(stream)) continue
      const ancestors = this.#ancestorsOf(partition)
      this.#joined.set(
        stream,
        new GroupPartition(stream, ancestors, this.#identity, this.#subscription, this.#dependencies, () =>
          this.#cancelForFilter(),
        ),
      )
    }
  }

  /** A parent has a lower index than its child, so the chain ends. */
  #ancestorsOf({ parent }: OpenPartition): readonly Stream[] {
    const ancestor = parent === undefined ? undefined : this.#partitions[parent]
    return ancestor === undefined ? [] : [ancestor.stream, ...this.#ancestorsOf(ancestor)]
  }
}
