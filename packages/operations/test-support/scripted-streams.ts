/** Answers the requests of actions to the streams of a node and to their consumer groups. */
import { fail, ok } from '@warren/kernel'
import { isStream } from '@warren/model'

/** Holds the offsets from 10 up to `end`. Offset n was written at n seconds. */
class StreamLeader {
  readonly kind = 'stream'
  first = 10
  end = 100
  /** The method or the kind of group request that fails. */
  failing: string | undefined
  /** By name: the facts that differ from those of an idle group. */
  groups = {}
  readonly activated = []
  readonly entries = { offset: new Map(), sequence: new Map(), state: new Map() }
  replicas = []

  status(done): void {
    this.#answer('status', done, () => ({
      firstOffset: this.first,
      committed: { endOffset: this.end },
      replicas: this.replicas,
      readers: {},
    }))
  }

  resolve({ kind, offset, timeMs }, done): void {
    this.#answer('resolve', done, () =>
      Math.max(this.first, { first: this.first, next: this.end, offset, timestamp: timeMs / 1000 }[kind]),
    )
  }

  timeAt(offset, done): void {
    this.#answer('timeAt', done, () => offset * 1000)
  }

  flush(done): void {
    this.#answer('flush', done, () => undefined)
  }

  truncate(offset, done): void {
    this.#answer('truncate', done, () => {
      const removed = offset - this.first
      this.first = offset
      return removed
    })
  }

  tracking(done): void {
    this.#answer('tracking', done, () => ({ offsets: this.entries.offset, sequences: this.entries.sequence }))
  }

  tracked(kind, name, done): void {
    this.#answer('tracked', done, () => this.entries[kind].get(name))
  }

  track(entries, done): void {
    this.#answer('track', done, () => {
      for (const { kind, name, value } of entries) this.entries[kind].set(name, value)
    })
  }

  request({ kind, group, position, start }, done): void {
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
      if (kind === 'delete' && this.groups[group]?.members !== undefined) return { refusal: 'inUse' }

      if (kind === 'delete') delete this.groups[group]
      if (kind === 'rewind') this.groups[group] = { position }
      if (kind === 'activate') this.activated.push(group)
      if (start !== undefined) this.groups[group] ??= { position: start }
      return { isKnown: group in this.groups }
    })
  }

  #answer(name, done, perform): void {
    done(this.failing === name ? fail({ kind: 'unavailable' }) : ok(perform()))
  }
}

/** The result finds the leader of a stream by name, also before the stream is declared. */
export function scriptStreams({ app }): (name: string) => StreamLeader {
  const leaders = new Map()
  const leaderOf = (name) => {
    if (!leaders.has(name)) leaders.set(name, new StreamLeader())
    return leaders.get(name)
  }
  app.streams.queue = (record) => (isStream(record) ? leaderOf(record.name) : { kind: 'local' })
  app.streams.streamGroups = { request: (leader, request, done) => leader.request(request, done) }
  return leaderOf
}
