/**
 * The live messages of all queues by segment, as runs of consecutive messages of one queue in one segment. The second
 * pass of recovery can thus handle one segment at a time, without a separate list of all messages.
 */
import { headBodyBytes, headTtlMs, NO_TTL, type Position, type QueueUid } from '@warren/kernel'
import type { Pause } from '../../pause.ts'
import type { ReferenceCounts } from '../segments/reference-counts.ts'
import { RecoveredUsage } from '../tables/queue-usage.ts'
import type { RecoveredQueue, RecoveredQueues } from './recovered-queues.ts'
import { locationOffset, locationSegment, type RecoveryScan } from './recovery-scan.ts'

/** The work between two pauses: a few milliseconds. */
const STEP_MESSAGES = 100_000
/** The least cost of a queue or run, in messages. After a broadcast, a segment has a run for each of very many queues. */
const QUEUE_MESSAGES = 10
/** With more messages in one segment, sorting their locations would take longer than a step. */
const SORTED_MESSAGES_MAX = 50_000

/** A queue whose messages are still being loaded. */
type LoadingQueue = RecoveredQueue & { bodyBytes: number }

/** The runs of one segment. Run `i` has the messages of `queues[i]` from `froms[i]` up to `tos[i]`. */
interface Runs {
  readonly queues: LoadingQueue[]
  readonly uids: QueueUid[]
  readonly froms: number[]
  readonly tos: number[]
  messages: number
}

export class LiveRuns {
  /** Contains locations instead of positions until `setPositions` has been called for their segment. */
  readonly recovered: RecoveredQueues = new Map()
  /** Complete once `setPositions` has been called for all segments. */
  readonly usage = new RecoveredUsage()
  readonly #bySegment = new Map<number, Runs>()
  /** Reused for every part, because touching new OS pages costs more than the work done in them. */
  #buffer: LoadedPart = bufferFor(0)
  /** One bit for each byte of a segment. All are clear between two calls of `#distinctByBits`. */
  #offsetBits = new Int32Array(0)
  #messagesAtPause = 0

  /** Takes the live messages out of `scan`. */
  static async of(scan: RecoveryScan, pause: Pause): Promise<LiveRuns> {
    const runs = new LiveRuns()
    for (const uid of scan.queues.uids()) await runs.#addQueue(uid as QueueUid, scan, pause)
    return runs
  }

  /** The ordinals of the segments with live messages, ascending. */
  segments(): readonly number[] {
    return [...this.#bySegment.keys()].sort((left, right) => left - right)
  }

  /** Lists each live location of the segment once, even if it is in several queues. Valid until the next call. */
  async partOf(segment: number, pause: Pause): Promise<LoadedPart> {
    const { queues, froms, tos, messages } = this.#runsOf(segment)
    if (this.#buffer.locations.length < messages) this.#buffer = bufferFor(messages * 2)
    const all = this.#buffer.locations.subarray(0, messages)
    let filled = 0
    for (const [run, { positions }] of queues.entries()) {
      // A view would move the small array of a dormant queue out of V8's heap.
      const isWhole = froms[run] === 0 && tos[run] === positions.length
      const locations = isWhole ? positions : positions.subarray(froms[run], tos[run])
      all.set(locations, filled)
      filled += locations.length
      if (this.#isPauseDue(locations.length)) await pause()
    }
    const count = await this.#sortDistinct(all, pause)
    const { positions, bodies, sizes } = this.#buffer
    return {
      locations: all.subarray(0, count),
      positions: positions.subarray(0, count),
      bodies: bodies.subarray(0, count).fill(0),
      sizes: sizes.subarray(0, count).fill(0),
    }
  }

  /**
   * Replaces the locations of the segment's messages with their positions, and adds the references beyond the first.
   */
  async setPositions(
    segment: number,
    { locations, positions, bodies, sizes }: LoadedPart,
    references: Pick<ReferenceCounts, 'add'>,
    pause: Pause,
  ): Promise<void> {
    const { queues, uids, froms, tos, messages } = this.#runsOf(segment)
    const isReferenced = messages > locations.length ? new Uint8Array(locations.length) : undefined
    for (const [run, queue] of queues.entries()) {
      const to = tos[run] as number // `froms` and `tos` have one element per run.
      let at = -1
      let runBytes = 0
      let bodyBytes = 0
      for (let i = froms[run] as number; i < to; i += 1) {
        const location = queue.positions[i] as number // A run lies within its queue.
        // The next message of a queue is usually the next one in the log.
        at = locations[at + 1] === location ? at + 1 : indexOf(locations, location)
        const position = positions[at] as number // Every location is in `locations`.
        queue.positions[i] = position
        const body = bodies[at] as number
        queue.bodies[i] = body
        bodyBytes += body < 0 ? -1 - body : body
        runBytes += sizes[at] as number
        if (isReferenced === undefined) continue
        if (isReferenced[at] === 1) references.add(position as Position, 1)
        isReferenced[at] = 1
      }
      const count = to - (froms[run] as number)
      queue.bodyBytes += bodyBytes
      this.usage.add(uids[run] as QueueUid, runBytes, count)
      if (this.#isPauseDue(count)) await pause()
    }
    this.#bySegment.delete(segment)
  }

  async #addQueue(uid: QueueUid, { live, queues, notes }: RecoveryScan, pause: Pause): Promise<void> {
    const table = live.get(uid)
    live.delete(uid)
    const size = table?.size ?? 0
    const queue: LoadingQueue = {
      positions: new Float64Array(size),
      indexes: new Float64Array(size),
      bodies: new Int32Array(size),
      bodyBytes: 0,
      lastIndex: queues.lastIndex(uid),
      lastEpoch: queues.lastEpoch(uid),
      notes: notes.of(uid),
    }
    this.recovered.set(uid, queue)
    let filled = 0
    for (const { indexes, positions } of table?.takeAll() ?? []) {
      queue.indexes.set(indexes, filled)
      queue.positions.set(positions, filled)
      this.#addRuns(uid, queue, filled, filled + indexes.length)
      filled += indexes.length
      if (this.#isPauseDue(indexes.length)) await pause()
    }
    if (this.#isPauseDue(0)) await pause()
  }

  /** Counts the work on one queue or run with so many messages. */
  #isPauseDue(messages: number): boolean {
    this.#messagesAtPause += Math.max(messages, QUEUE_MESSAGES)
    if (this.#messagesAtPause < STEP_MESSAGES) return false
    this.#messagesAtPause = 0
    return true
  }

  /** Moves the distinct locations of one segment to the front, ascending, and returns their number. */
  async #sortDistinct(locations: Float64Array, pause: Pause): Promise<number> {
    if (isAscending(locations)) return locations.length
    return locations.length <= SORTED_MESSAGES_MAX ? distinct(locations.sort()) : this.#distinctByBits(locations, pause)
  }

  /** O(locations + segment bytes / 32), with pauses. */
  async #distinctByBits(locations: Float64Array, pause: Pause): Promise<number> {
    const start = (locations[0] as number) - locationOffset(locations[0] as number) // There are many locations.
    let lastWord = 0
    for (let from = 0; from < locations.length; from += STEP_MESSAGES) {
      lastWord = Math.max(lastWord, this.#setOffsetBits(locations.subarray(from, from + STEP_MESSAGES)))
      await pause()
    }
    return takeBits(this.#offsetBits.subarray(0, lastWord + 1), start, locations)
  }

  /** Returns the highest word that it has changed. */
  #setOffsetBits(locations: Float64Array): number {
    let lastWord = 0
    for (let i = 0; i < locations.length; i += 1) {
      const offset = locationOffset(locations[i] as number) // i < length.
      const word = offset >>> 5
      if (word >= this.#offsetBits.length) {
        const grown = new Int32Array(2 * (word + 1))
        grown.set(this.#offsetBits)
        this.#offsetBits = grown
      }
      this.#offsetBits[word] = (this.#offsetBits[word] as number) | (1 << (offset & 31))
      if (word > lastWord) lastWord = word
    }
    return lastWord
  }

  #addRuns(uid: QueueUid, queue: LoadingQueue, first: number, end: number): void {
    const { positions: locations } = queue
    for (let from = first, to = first; from < end; from = to) {
      const segment = locationSegment(locations[from] as number) // In bounds, as below.
      while (to < end && locationSegment(locations[to] as number) === segment) to += 1
      const runs = this.#runsOf(segment)
      runs.queues.push(queue)
      runs.uids.push(uid)
      runs.froms.push(from)
      runs.tos.push(to)
      runs.messages += to - from
    }
  }

  #runsOf(segment: number): Runs {
    const runs = this.#bySegment.get(segment) ?? { queues: [], uids: [], froms: [], tos: [], messages: 0 }
    this.#bySegment.set(segment, runs)
    return runs
  }
}

function bufferFor(messages: number): LoadedPart {
  return {
    locations: new Float64Array(messages),
    positions: new Float64Array(messages),
    bodies: new Int32Array(messages),
    sizes: new Uint32Array(messages),
  }
}

function isAscending(numbers: Float64Array): boolean {
  for (let i = 1; i < numbers.length; i += 1) if ((numbers[i] as number) <= (numbers[i - 1] as number)) return false
  return true
}

/** Moves the distinct values to the front and returns their number. */
function distinct(sorted: Float64Array): number {
  let count = 0
  for (let i = 0; i < sorted.length; i += 1) {
    if (count > 0 && sorted[i] === sorted[count - 1]) continue
    sorted[count] = sorted[i] as number // count <= i < length.
    count += 1
  }
  return count
}

/** Clears the bits, writes `start` plus the number of each that was set to `into`, and returns how many were set. */
function takeBits(words: Int32Array, start: number, into: Float64Array): number {
  let count = 0
  for (let word = 0; word < words.length; word += 1) {
    for (let bits = words[word] as number; bits !== 0; bits &= bits - 1) {
      into[count] = start + word * 32 + 31 - Math.clz32(bits & -bits)
      count += 1
    }
  }
  words.fill(0)
  return count
}

/** Binary search. The value must be present. */
function indexOf(sorted: Float64Array, value: number): number {
  let low = 0
  let high = sorted.length - 1
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((sorted[middle] as number) < value) low = middle + 1
    else high = middle
  }
  return low
}

/** The ascending locations of one segment's live messages, and the position, body size and record size found for each. */
export interface LoadedPart {
  readonly locations: Float64Array
  readonly positions: Float64Array
  readonly bodies: Int32Array
  readonly sizes: Uint32Array
}

/** The body size as encoded in `RecoveredQueue.bodies`. `head` is the offset of the message head in `buffer`. */
export function bodyOf(buffer: Buffer, head: number): number {
  const bodyBytes = headBodyBytes(buffer, head)
  return headTtlMs(buffer, head) === NO_TTL ? bodyBytes : -1 - bodyBytes
}
