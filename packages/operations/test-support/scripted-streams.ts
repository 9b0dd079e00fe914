/** Answers the requests of actions to the streams of a node and to their consumer groups. */

import type { GroupRequest, OffsetSpec, QueueHandle, StreamDone, StreamStatus, StreamTracking } from '@warren/broker'
import type { TrackingEntry } from '@warren/codec'
import { type Fake, fake } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { isStream } from '@warren/model'
import type { Place } from '../src/node/node-control.ts'

/** Holds the offsets from 10 up to `end`. Offset n was written at n seconds. */
class StreamLeader {
  readonly kind = 'stream'
  first = 10
  end = 100
  /** The method or the kind of group request that fails. */
  failing: string | undefined
  /** By name: the facts that differ from those of an idle group. */
  groups: Record<string, { position?: number; members?: object[] }> = {}
  readonly activated: string[] = []
  readonly entries = { offset: new Map(), sequence: new Map(), state: new Map(), head: new Map() }
  replicas = []

  status(done: StreamDone<StreamStatus>): void {
    this.#answer('status', done, () => ({
      firstOffset: this.first,
      committed: { endOffset: this.end },
      replicas: this.replicas,
      readers: {},
    }))
  }

  resolve(spec: OffsetSpec, done: StreamDone<number>): void {
    this.#answer('resolve', done, () => {
      if (spec.kind === 'first') return this.first
      if (spec.kind === 'offset') return Math.max(this.first, spec.offset)
      return Math.max(this.first, spec.kind === 'timestamp' ? spec.timeMs / 1000 : this.end)
    })
  }

  timeAt(offset: number, done: StreamDone<number | undefined>): void {
    this.#answer('timeAt', done, () => offset * 1000)
  }

  flush(done: StreamDone<void>): void {
    this.#answer('flush', done, () => undefined)
  }

  truncate(offset: number, done: StreamDone<number>): void {
    this.#answer('truncate', done, () => {
      const removed = offset - this.first
      this.first = offset
      return removed
    })
  }

  tracking(done: StreamDone<StreamTracking>): void {
    this.#answer('tracking', done, () => ({ offsets: this.entries.offset, sequences: this.entries.sequence }))
  }

  tracked(kind: 'sequence' | 'offset', name: string, done: StreamDone<bigint | undefined>): void {
    this.#answer('tracked', done, () => this.entries[kind].get(name))
  }

  track(entries: readonly TrackingEntry[], done: StreamDone<void>): void {
    this.#answer('track', done, () => {
      for (const { kind, name, value } of entries) this.entries[kind].set(name, value)
    })
  }

  request(request: GroupRequest, done: Parameters<Place['app']['streams']['streamGroups']['request']>[2]): void {
    const { kind } = request
    const group = 'group' in request ? request.group : ''
    this.#answer(kind, done, () => {
      if (kind === 'describe')
        return {
          groups: Object.entries(this.groups).map(([name, facts]) => ({
            name,
            lag: 0,
            missed: 0,
            members: [],
            ...facts,
          })),
        }
      if (kind === 'delete' && this.groups[group]?.members !== undefined) return { refusal: 'inUse' as const }

      if (kind === 'delete') delete this.groups[group]
      if (kind === 'rewind') this.groups[group] = { position: request.position }
      if (kind === 'activate') this.activated.push(group)
      if (kind === 'position' && request.start !== undefined) this.groups[group] ??= { position: request.start }
      return { isKnown: group in this.groups }
    })
  }

  #answer<Value>(name: string, done: StreamDone<Value>, perform: () => NoInfer<Fake<Value>>): void {
    done(this.failing === name ? fail({ kind: 'unavailable', text: 'no leader' }) : ok(fake<Value>(perform())))
  }
}

/** The result finds the leader of a stream by name, also before the stream is declared. */
export function scriptStreams({ app }: Place): (name: string) => StreamLeader {
  const leaders = new Map()
  const leaderOf = (name: string): StreamLeader => {
    if (!leaders.has(name)) leaders.set(name, new StreamLeader())
    return leaders.get(name)
  }
  app.streams.queue = (record) => fake<QueueHandle>(isStream(record) ? leaderOf(record.name) : { kind: 'local' })
  const request = (leader: StreamLeader, ...input: Parameters<StreamLeader['request']>) => leader.request(...input)
  Object.assign(app.streams, { streamGroups: { request } })
  return leaderOf
}
