/**
 * Delivers a stream's committed chunks to one client, while it has credit and its connection has room. It continues
 * across leader changes. In a group it delivers only between its activation and its deactivation.
 */

import type { ChunkListener, OffsetSpec, QueueConsumerFacts, Stream, StreamConsumerFacts } from '@warren/broker'
import { countOffsets } from '@warren/broker'
import { chunkFirstOffset, chunkRecords, longstr } from '@warren/codec'
import type { Cause } from '@warren/kernel'
import type { ChannelTotals } from '../node/broker-counters.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { type ChunkFilter, type ChunkMemory, ChunkSource } from './chunk-source.ts'
import type { StreamEnd } from './stream-publisher.ts'

export interface StreamSubscriptionSpec {
  readonly id: number
  readonly stream: string
  readonly from: OffsetSpec
  /** In chunks. */
  readonly credit: number
  readonly filter: ChunkFilter | undefined
  /** The group in which only one subscription of the stream is active. */
  readonly group: { readonly name: string | undefined; readonly superStream: string | undefined } | undefined
  /** For operators. */
  readonly properties: ReadonlyMap<string, string>
}

export interface StreamSubscriptionSink {
  /** Hot path. The chunk is valid only during the call, unless its memory is retained. */
  deliver(buffer: Buffer, at: number, committedChunkOffset: number, memory: ChunkMemory): void
  /**
   * Only in a group. Deliveries begin, or another member is activated, after `answered`. An activated client may choose a
   * new position.
   */
  activityChanged(isActive: boolean, answered: (from: OffsetSpec | undefined) => void): void
  /** The protocol has to close the subscription. */
  ended(reason: StreamEnd): void
}

export type StreamSubscription = Pick<OpenSubscription, 'spec' | 'isActive' | 'addCredit' | 'close'>

export class OpenSubscription implements ChunkListener {
  readonly spec: StreamSubscriptionSpec
  readonly stream: Stream
  readonly sink: StreamSubscriptionSink
  isActive: boolean
  readonly #scope: ChannelScope
  readonly #totals: ChannelTotals
  /** Called when the subscription closes. */
  readonly #cleanups: (() => void)[]
  #source: ChunkSource | undefined = undefined
  #membership: { readonly mayDeliver: boolean } | undefined = undefined
  #credit: number
  #delivered = 0
  #lastChunkOffset = 0
  /** Changes with each activation and deactivation, and at the close, which makes earlier callbacks void. */
  #term = 0

  constructor(
    { scope, totals }: { readonly scope: ChannelScope; readonly totals: ChannelTotals },
    stream: Stream,
    spec: StreamSubscriptionSpec,
    sink: StreamSubscriptionSink,
    released: () => void,
  ) {
    this.#scope = scope
    this.#totals = totals
    this.#credit = spec.credit
    this.stream = stream
    this.spec = spec
    this.sink = sink
    this.isActive = spec.group === undefined
    this.#cleanups = [released, stream.addConsumer(() => this.consumerFacts())]
  }

  readFrom(offset: number): void {
    this.#source = new ChunkSource(this.stream, offset, this.spec.filter, this)
    this.readable()
  }

  /** In a super stream, `partitionIndex` spreads the active members over the group. */
  joinGroup(group: string, partitionIndex: number | undefined): void {
    const { broker, host } = this.#scope
    const label = `${host.name} (${this.spec.id})`
    const membership = broker.streamGroups.join(this.stream, { group, partitionIndex, label, user: host.user }, this)
    this.#membership = membership
    this.#cleanups.push(() => membership.leave())
  }

  resume(): void {
    this.readable()
  }

  activate(): void {
    const term = this.#beginTerm(true)
    this.sink.activityChanged(true, (from = this.spec.from) => {
      if (term !== this.#term) return
      this.stream.resolve(from, (offset) => {
        if (term !== this.#term) return
        if (offset.ok) this.readFrom(offset.value)
        else if (this.stream.isDeleted) this.end('deleted', 'queueDeleted')
        else this.end('unavailable', 'leaderUnreachable')
      })
    })
  }

  deactivate(done: () => void): void {
    this.#beginTerm(false)
    this.sink.activityChanged(false, done)
  }

  addCredit(chunks: number): void {
    this.#credit += chunks
    this.readable()
  }

  /** Hot path. */
  readable(): void {
    const { output } = this.#scope.host
    const source = this.#source
    if (source === undefined || this.#membership?.mayDeliver === false) return
    while (this.#credit > 0 && output.hasCapacity(source) && source.next()) {
      const { buffer, at } = source
      const records = chunkRecords(buffer, at)
      this.#credit -= 1
      this.#delivered += records
      this.#totals.deliveredNoAck += records
      this.stream.counts.delivered += records
      this.#lastChunkOffset = chunkFirstOffset(buffer, at)
      const committedOffset = Math.max(this.stream.committed.chunkOffset, this.#lastChunkOffset)
      this.sink.deliver(buffer, at, committedOffset, source.memory)
      source.delivered()
    }
  }

  releaseBatch(): number {
    return this.#source?.releaseBatch() ?? 0 // Without a source there is no reader that could ask.
  }

  deleted(): void {
    this.end('deleted', 'queueDeleted')
  }

  end(reason: StreamEnd, cause: Cause): void {
    this.#scope.host.record(cause, 'cancel', undefined, this.stream.record)
    this.sink.ended(reason)
  }

  close(): void {
    this.#beginTerm(false)
    for (const cleanUp of this.#cleanups.splice(0)) cleanUp()
  }

  consumerFacts(): QueueConsumerFacts {
    const { name: channelName, host } = this.#scope
    const { id, properties } = this.spec
    return {
      consumerTag: `stream.subid-${id}`,
      channelName,
      connectionId: host.ownerId,
      user: host.user,
      noAck: true,
      exclusive: false,
      priority: 0,
      prefetch: 0,
      arguments: Array.from(properties, ([name, value]) => ({ name, value: longstr(value) })),
      active: this.isActive,
    }
  }

  facts(): StreamConsumerFacts {
    const { id, stream, properties, group } = this.spec
    const nextOffset = this.#source?.nextOffset
    return {
      id,
      stream,
      properties: Object.fromEntries(properties),
      credits: this.#credit,
      consumed: this.#delivered,
      offset: this.#lastChunkOffset,
      offsetLag:
        nextOffset === undefined
          ? 0
          : countOffsets(nextOffset, this.stream.committed.endOffset, this.stream.committed.gaps),
      activity: group === undefined ? 'up' : this.isActive ? 'single_active' : 'waiting',
    }
  }

  #beginTerm(isActive: boolean): number {
    this.#source?.close()
    this.#source = undefined
    this.isActive = isActive
    this.#term += 1
    return this.#term
  }
}
