/**
 * The messages of a stream run, and the rules that readers check.
 *
 * SIM-STREAM-1 An offset names the same bytes forever: all replicas commit the same chunks, and readers get only those.
 * SIM-STREAM-2 Offsets have no gaps.
 * SIM-STREAM-3 A confirmed message is committed, and every reader gets it, on every node, unless retention, a head
 * truncation or compaction may have removed it.
 * SIM-STREAM-4 No message is stored twice, although nodes resend batches and named publishers repeat messages.
 * SIM-STREAM-5 A message expires by its `max-age`, whatever the times of the messages before it are.
 */
import type { StreamLog } from '@warren/storage'
import type { World } from '../world/world.ts'
import { type StoredMessage, StreamHistory } from './stream-history.ts'
import type { StreamPlan } from './stream-plan.ts'

/** The size limit also counts the headers of the remaining segment files, which the history does not know. */
const SEGMENT_HEADERS_BYTES = 200

export interface Published {
  readonly atMs: number
  readonly key: string | undefined
  /** The id of the same connection's previous message with this key. */
  readonly previous: string | undefined
  stored: { readonly history: StreamHistory; readonly offset: number } | undefined
}

export class StreamLedger {
  readonly counts = { published: 0, confirmed: 0, failed: 0, read: 0, removed: 0 }
  readonly plan: StreamPlan
  readonly #world: World
  /** The latest time that any node's clock shows. */
  readonly #latestWallMs: () => number
  readonly #histories = new Map<string, StreamHistory>()
  readonly #published = new Map<string, Published>()
  readonly #lastAppends = new Map<string, { readonly log: StreamLog; readonly atMs: number }>()

  constructor(world: World, plan: StreamPlan, latestWallMs: () => number) {
    this.#world = world
    this.plan = plan
    this.#latestWallMs = latestWallMs
  }

  get histories(): readonly StreamHistory[] {
    return [...this.#histories.values()]
  }

  history(stream: string): StreamHistory {
    const history = this.#histories.get(stream) ?? new StreamHistory(this.#world, stream)
    this.#histories.set(stream, history)
    return history
  }

  /** Records the appends and commits of this log. */
  observe(stream: string, log: StreamLog): void {
    const history = this.history(stream)
    const [append, commit] = [log.append.bind(log), log.commit.bind(log)]
    log.append = (builder, epoch) => {
      if (builder.records > 0) this.#lastAppends.set(stream, { log, atMs: this.#world.nowMs })
      const chunk = append(builder, epoch)
      history.appended(Buffer.from(chunk)) // The log reuses the buffers of large chunks.
      return chunk
    }
    log.commit = (index) => {
      try {
        // A log that opens after the workload is not observed, so the history lacks the chunks of such a leader.
        const messages = this.#world.hasWorkloadEnded ? [] : history.committed(log, index)
        for (const message of messages) this.#stored(history, message)
      } catch (error) {
        this.#world.abort(error) // A commit may be called from a promise.
      }
      commit(index)
    }
  }

  find(id: string): Published {
    return this.#published.get(id) ?? this.#world.fail(`SIM-STREAM-1: ${id} was never published`)
  }

  published(id: string, key?: string, previous?: string): void {
    this.counts.published += 1
    this.#published.set(id, { atMs: this.#world.nowMs, key, previous, stored: undefined })
  }

  confirmed(id: string): void {
    this.#world.note('confirm', id)
    this.counts.confirmed += 1
    if (this.find(id).stored === undefined) this.#world.fail(`SIM-STREAM-3: ${id} was confirmed but is not committed`)
  }

  /** Checks a message that a reader got when it expected the offset `expected`. */
  read(reader: string, history: StreamHistory, expected: number, found: Pick<StoredMessage, 'offset' | 'bytes'>): void {
    this.counts.read += 1
    if (history.messages[found.offset]?.bytes !== found.bytes) {
      this.#world.fail(`SIM-STREAM-1: ${reader} read other bytes at ${history.name}:${found.offset} than are committed`)
    }
    this.skipped(reader, history, expected, found.offset)
  }

  skipped(reader: string, history: StreamHistory, from: number, to: number): void {
    for (let offset = from; offset < to; offset += 1) {
      this.counts.removed += 1
      if (!this.mayBeRemoved(history, offset))
        this.#world.fail(`SIM-STREAM-3: ${reader} did not get ${history.name}:${offset}`)
    }
  }

  mayBeRemoved(history: StreamHistory, offset: number): boolean {
    const { bytesMax, ageMsMax, isCompacted } = this.plan
    const { id, timeMs, appendedBefore } = history.messages[offset] as StoredMessage // The offset is committed.
    if (offset < history.headOffset) return true
    if (ageMsMax !== undefined) {
      const stepsMs = this.#world.clockSteps.since(this.find(id).atMs)
      return this.#latestWallMs() + stepsMs - timeMs >= ageMsMax
    }
    if (bytesMax !== undefined) {
      return history.appendedBytes - appendedBefore + SEGMENT_HEADERS_BYTES > bytesMax
    }
    const { key } = this.find(id)
    if (!isCompacted || key === undefined) return false
    return history.messages.some((later) => later.offset > offset && this.find(later.id).key === key)
  }

  /** The streams whose leader still has a message that it has appended after `sinceMs`, and after the last clock step. */
  unexpired(sinceMs: number): readonly string[] {
    if (this.plan.ageMsMax === undefined) return []
    return [...this.#lastAppends]
      .filter(([, { atMs }]) => atMs >= sinceMs && this.#world.clockSteps.since(atMs) === 0)
      .filter(([, { log }]) => log.firstOffset < log.endOffset)
      .map(([stream]) => `SIM-STREAM-5: ${stream} keeps messages beyond its max-age`)
  }

  #stored(history: StreamHistory, { id, offset }: StoredMessage): void {
    const published = this.find(id)
    this.#world.note('committed', history.name, offset, id)
    if (published.stored !== undefined) this.#world.fail(`SIM-STREAM-4: ${id} is stored twice`)
    published.stored = { history, offset }
  }
}
