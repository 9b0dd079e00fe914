/**
 * The message that is being handed on: from who received it to the queues, the log, a lane. One object for each who hands messages on,
 * filled anew for each of them; whoever is given it takes what it needs during the call and keeps nothing of it.
 *
 * It is filled either from a client's publish (`begin`: content without a head, and the facts that make one) or from a record
 * (`read`), whose head is handed on as it is, with what only a later version knows in it.
 */
import {
  contentStartOf,
  encodeHiddenKeys,
  HEAD_ARRIVED,
  HEAD_DEATHS_SHIFT,
  HEAD_HIDDEN_KEYS,
  HEAD_LETTER,
  HEAD_PERSISTENT,
  HEAD_PIPELINED,
  HEAD_REPLACES,
  headArrival,
  headBodyBytes,
  headBytesFor,
  headFlags,
  headHiddenKeys,
  headPriority,
  headTtlMs,
  NO_TTL,
  RECENT_DEATHS_MAX,
  writeArrival,
  writeHead,
  writeHiddenKeys,
} from './message-head.ts'

const NO_HEAD = -1
const NO_SOURCE = Buffer.alloc(0)

export class MessageRef {
  /** Holds the content in wire form (decision 0004) from `contentStart` to `contentEnd`, during the call only. */
  source: Buffer = NO_SOURCE
  contentStart = 0
  contentEnd = 0
  bodyBytes = 0
  /** Property priority, 0 to 255. */
  priority = 0
  /** Property expiration; `NO_TTL` when it has none. */
  ttlMs = NO_TTL
  /** Where in `source` its head begins; the content follows it. */
  #headStart = NO_HEAD
  #flags = 0
  #arrival = 0
  /** Of a publish that is given some. */
  #hiddenKeys: Buffer = NO_SOURCE

  /** Hot. A publish, as a client has sent it. */
  begin(
    source: Buffer,
    contentStart: number,
    contentEnd: number,
    isPersistent: boolean,
    bodyBytes: number,
    priority: number,
    ttlMs: number,
  ): void {
    this.source = source
    this.contentStart = contentStart
    this.contentEnd = contentEnd
    this.bodyBytes = bodyBytes
    this.priority = priority
    this.ttlMs = ttlMs
    this.#headStart = NO_HEAD
    this.#flags = isPersistent ? HEAD_PERSISTENT : 0
    this.#arrival = 0
    this.#hiddenKeys = NO_SOURCE
  }

  /** Hot. The record from `start` to `end`, which must be one (`isRecord`). */
  read(source: Buffer, start: number, end: number): void {
    this.source = source
    this.contentStart = contentStartOf(source, start)
    this.contentEnd = end
    this.bodyBytes = headBodyBytes(source, start)
    this.priority = headPriority(source, start)
    this.ttlMs = headTtlMs(source, start)
    this.#headStart = start
    this.#flags = headFlags(source, start)
    this.#arrival = headArrival(source, start)
  }

  /** Hot. It has been handed on: its octets, which may be many, are not kept for its sake. */
  letGo(): void {
    this.source = NO_SOURCE
  }

  get isPersistent(): boolean {
    return (this.#flags & HEAD_PERSISTENT) !== 0
  }

  /** It is kept on disk, whatever its properties say to whoever reads it. */
  persist(): void {
    this.#flags |= HEAD_PERSISTENT
  }

  /** A dead letter: whoever wrote it keeps the message that it tells of until a queue has taken it. */
  get isDeadLetter(): boolean {
    return (this.#flags & HEAD_LETTER) !== 0
  }

  /** `recentDeaths`: see `headRecentDeaths`. */
  markAsDeadLetter(recentDeaths = 0): void {
    this.#flags |= HEAD_LETTER | (Math.min(recentDeaths, RECENT_DEATHS_MAX) << HEAD_DEATHS_SHIFT)
  }

  /** See `HEAD_PIPELINED`. */
  get isPipelined(): boolean {
    return (this.#flags & HEAD_PIPELINED) !== 0
  }

  markAsPipelined(): void {
    this.#flags |= HEAD_PIPELINED
  }

  /** See `HEAD_REPLACES`. */
  get isReplacement(): boolean {
    return (this.#flags & HEAD_REPLACES) !== 0
  }

  markAsReplacement(): void {
    this.#flags |= HEAD_REPLACES
  }

  /** Routing keys that its readers are not shown: for a publish. Its dead letters go by them too. */
  hideKeys(keys: readonly string[]): void {
    this.#hiddenKeys = encodeHiddenKeys(keys)
    this.#flags |= HEAD_HIDDEN_KEYS
  }

  /** It has that time to live from now on, whatever its properties say: a record is handed on with a head that says so. */
  limitTo(ttlMs: number): void {
    if (this.#headStart !== NO_HEAD) {
      this.#hiddenKeys = encodeHiddenKeys(headHiddenKeys(this.source, this.#headStart))
      this.#headStart = NO_HEAD
    }
    this.ttlMs = ttlMs
  }

  /** Of head and content. */
  get recordBytes(): number {
    if (this.#headStart === NO_HEAD) {
      return headBytesFor(this.ttlMs) + this.#hiddenKeys.length + this.contentEnd - this.contentStart
    }
    return this.contentEnd - this.#headStart
  }

  /**
   * When it arrives, in ms since 1970, if the leader of its queue takes it in now. One that has arrived before (its queue led elsewhere
   * then, or was on disk) keeps that time, so that a time to live goes on where it was; the time on the way here counts.
   */
  arrivalAt(nowMs: number): number {
    return (this.#flags & HEAD_ARRIVED) === 0 ? Math.max(0, nowMs - this.#arrival) : this.#arrival
  }

  /** On its way to the leader it lay here for so long. */
  waited(ms: number): void {
    if ((this.#flags & HEAD_ARRIVED) === 0) this.#arrival += ms
  }

  /** It leaves whoever had it, for a node whose clock may say something else: from now on its age counts, not when it arrived. */
  depart(nowMs: number): void {
    if ((this.#flags & HEAD_ARRIVED) === 0) return
    this.#flags &= ~HEAD_ARRIVED
    this.#arrival = Math.max(0, nowMs - this.#arrival)
  }

  /** Hot. Writes the record, `recordBytes` of it, at `at`: with one copy. */
  write(target: Buffer, at: number): void {
    this.#write(target, at, this.#flags, this.#arrival)
  }

  /** Hot. As `write`, for the leader of its queue, which takes it in now. */
  writeArrived(target: Buffer, at: number, nowMs: number): void {
    this.#write(target, at, this.#flags | HEAD_ARRIVED, this.arrivalAt(nowMs))
  }

  #write(target: Buffer, at: number, flags: number, arrival: number): void {
    const { source, contentEnd } = this
    const headStart = this.#headStart
    if (headStart === NO_HEAD) {
      let content = writeHead(target, at, flags, this.priority, this.bodyBytes, arrival, this.ttlMs)
      if (this.#hiddenKeys.length > 0) content = writeHiddenKeys(target, at, this.#hiddenKeys)
      source.copy(target, content, this.contentStart, contentEnd)
    } else {
      source.copy(target, at, headStart, contentEnd)
      writeArrival(target, at, flags, arrival)
    }
  }
}
