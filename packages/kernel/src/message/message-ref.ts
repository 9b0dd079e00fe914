/**
 * A reusable reference to the message that is being passed to queues, the log or another node. Each sender owns one
 * object and refills it per message. A receiver copies what it needs during the call and must not keep the reference.
 *
 * `begin` fills it from a client's publish, which has no head yet. `read` fills it from a record, whose head is
 * forwarded with any fields that only a later version understands.
 *
 * Both make a run of one message. `addToRun` adds further publishes in the same `source` that differ only in their
 * contents (decision 0105). All fields and methods then refer to the message that `select` has chosen.
 */
import {
  contentStartOf,
  encodeHiddenKeys,
  HEAD_ARRIVED,
  HEAD_COMMITTED,
  HEAD_DEAD_LETTER,
  HEAD_DEATHS_SHIFT,
  HEAD_HIDDEN_KEYS,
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
  keysToStore,
  NO_TTL,
  RECENT_DEATHS_MAX,
  writeArrival,
  writeHead,
  writeHiddenKeys,
} from './message-head.ts'

const NO_HEAD = -1
/** Keeps the serial a small integer. A receiver remembers one for far fewer messages than this. */
const SERIAL_MASK = 0x3fffffff
const NO_SOURCE = Buffer.alloc(0)
/** `contentStart`, `contentEnd` and `bodyBytes`. */
const RUN_FIELDS = 3

/** A mandatory message goes back to its publisher when the last of its queues has missed it. */
interface PendingReturn {
  /** The queues that the message waits for, or has been sent to. */
  queueCount: number
  /** One object serves all messages of a channel, which clears `returned` when it closes. */
  readonly channel: { returned: ((message: MessageRef) => void) | undefined }
}

export class MessageRef {
  /** Holds the content in wire form (decision 0004) from `contentStart` to `contentEnd`, during the call only. */
  source: Buffer = NO_SOURCE
  contentStart = 0
  contentEnd = 0
  bodyBytes = 0
  /** The priority property: 1 to 255, `ZERO_PRIORITY`, or 0 if it is absent. */
  priority = 0
  /** The expiration property, or `NO_TTL`. */
  ttlMs = NO_TTL
  /** The client would not notice a nack, so the publish waits for an unreachable node. It is not part of the head. */
  mayWait = false
  /** Set with `mayWait`, for a mandatory message that reaches its queues only by waiting. */
  pendingReturn: PendingReturn | undefined = undefined
  /** Changes whenever the object is refilled, so that a receiver can recognise a message that it gets again. */
  serial = 0
  /** The number of messages in the run, and the position of the selected one. */
  runLength = 1
  selected = 0
  /** `RUN_FIELDS` numbers for each message. Valid only in a run of several. */
  #run: number[] | undefined = undefined
  #runContentBytes = 0
  /** The offset of the head in `source`, or `NO_HEAD` if a new head must be written. */
  #headStart = NO_HEAD
  #flags = 0
  #arrival = 0
  /** The encoded BCC keys for a new head. */
  #hiddenKeys: Buffer = NO_SOURCE

  /** Hot. Refers to a client's publish. */
  begin(
    source: Buffer,
    contentStart: number,
    contentEnd: number,
    isPersistent: boolean,
    bodyBytes: number,
    priority: number,
    ttlMs: number,
  ): void {
    this.serial = (this.serial + 1) & SERIAL_MASK
    this.source = source
    this.contentStart = contentStart
    this.contentEnd = contentEnd
    this.bodyBytes = bodyBytes
    this.priority = priority
    this.ttlMs = ttlMs
    this.mayWait = false
    this.runLength = 1
    this.selected = 0
    this.#headStart = NO_HEAD
    this.#flags = isPersistent ? HEAD_PERSISTENT : 0
    this.#arrival = 0
    this.#hiddenKeys = NO_SOURCE
  }

  /** Hot. Refers to the record from `start` to `end`, which must satisfy `isRecord`. */
  read(source: Buffer, start: number, end: number): void {
    this.serial = (this.serial + 1) & SERIAL_MASK
    this.source = source
    this.contentStart = contentStartOf(source, start)
    this.contentEnd = end
    this.bodyBytes = headBodyBytes(source, start)
    this.priority = headPriority(source, start)
    this.ttlMs = headTtlMs(source, start)
    this.mayWait = false
    this.runLength = 1
    this.selected = 0
    this.#headStart = start
    this.#flags = headFlags(source, start)
    this.#arrival = headArrival(source, start)
  }

  /** Hot. Appends a publish to the run that `begin` has started. */
  addToRun(contentStart: number, contentEnd: number, bodyBytes: number): void {
    if (this.runLength === 1) {
      this.#runContentBytes = 0
      this.#storeInRun(0, this.contentStart, this.contentEnd, this.bodyBytes)
    }
    this.#storeInRun(this.runLength, contentStart, contentEnd, bodyBytes)
    this.runLength += 1
  }

  #storeInRun(position: number, contentStart: number, contentEnd: number, bodyBytes: number): void {
    this.#run ??= []
    const run = this.#run
    run[position * RUN_FIELDS] = contentStart
    run[position * RUN_FIELDS + 1] = contentEnd
    run[position * RUN_FIELDS + 2] = bodyBytes
    this.#runContentBytes += contentEnd - contentStart
  }

  /** Hot. Refers to the message of the run at this position, which is below `runLength`. */
  select(position: number): void {
    if (position === this.selected) return
    const run = this.#run as number[] // The run has several messages.
    this.selected = position
    this.serial = (this.serial + 1) & SERIAL_MASK
    this.contentStart = run[position * RUN_FIELDS] as number // `addToRun` has stored all three.
    this.contentEnd = run[position * RUN_FIELDS + 1] as number
    this.bodyBytes = run[position * RUN_FIELDS + 2] as number
  }

  /** The sum of `recordBytes` over the run. */
  get runRecordBytes(): number {
    if (this.runLength === 1) return this.recordBytes
    const headBytes = this.recordBytes - (this.contentEnd - this.contentStart)
    return this.runLength * headBytes + this.#runContentBytes
  }

  /** Refers to the selected message of `other`. The caller must keep its source unchanged. */
  copyFrom(other: MessageRef): void {
    const { source, contentStart, contentEnd, isPersistent, bodyBytes, priority, ttlMs } = other
    this.begin(source, contentStart, contentEnd, isPersistent, bodyBytes, priority, ttlMs)
    this.mayWait = other.mayWait
    this.pendingReturn = other.pendingReturn
    this.#headStart = other.#headStart
    this.#flags = other.#flags
    this.#arrival = other.#arrival
    this.#hiddenKeys = other.#hiddenKeys
  }

  /** Hot. Drops the reference to the source buffer, which may be large. */
  dropSource(): void {
    this.source = NO_SOURCE
  }

  get isPersistent(): boolean {
    return (this.#flags & HEAD_PERSISTENT) !== 0
  }

  /** Makes the message persistent, regardless of the delivery mode in its properties. */
  persist(): void {
    this.#flags |= HEAD_PERSISTENT
  }

  /** The source queue keeps the original of a dead-lettered message until a target queue has accepted it. */
  get isDeadLetter(): boolean {
    return (this.#flags & HEAD_DEAD_LETTER) !== 0
  }

  /** `recentDeaths`: see `headRecentDeaths`. */
  markAsDeadLetter(recentDeaths = 0): void {
    this.#flags |= HEAD_DEAD_LETTER | (Math.min(recentDeaths, RECENT_DEATHS_MAX) << HEAD_DEATHS_SHIFT)
  }

  /** See `HEAD_PIPELINED`. */
  get isPipelined(): boolean {
    return (this.#flags & HEAD_PIPELINED) !== 0
  }

  markAsPipelined(): void {
    this.#flags |= HEAD_PIPELINED
  }

  /** See `HEAD_COMMITTED`. */
  get isCommitted(): boolean {
    return (this.#flags & HEAD_COMMITTED) !== 0
  }

  /** Also makes the message persistent, because its sequence must survive a restart with it. */
  markAsCommitted(): void {
    this.#flags |= HEAD_COMMITTED | HEAD_PERSISTENT
  }

  /** The message's sequence no longer counts. */
  unmarkAsCommitted(): void {
    this.#flags &= ~HEAD_COMMITTED
  }

  /** See `HEAD_REPLACES`. */
  get isReplacement(): boolean {
    return (this.#flags & HEAD_REPLACES) !== 0
  }

  markAsReplacement(): void {
    this.#flags |= HEAD_REPLACES
  }

  /** Stores the BCC keys of a publish in its head. Consumers do not see them, but dead-lettering routes by them. */
  hideKeys(keys: readonly string[]): void {
    this.#headStart = NO_HEAD
    this.#hiddenKeys = encodeHiddenKeys(keysToStore(keys, this.priority))
    this.#flags |= HEAD_HIDDEN_KEYS
  }

  /** Overrides the TTL, regardless of the expiration property. A record is then written with a new head. */
  limitTo(ttlMs: number): void {
    if (this.#headStart !== NO_HEAD) {
      const keys = headHiddenKeys(this.source, this.#headStart)
      this.#hiddenKeys = encodeHiddenKeys(keysToStore(keys, this.priority))
      this.#headStart = NO_HEAD
    }
    this.ttlMs = ttlMs
  }

  /** The size of head and content. */
  get recordBytes(): number {
    if (this.#headStart === NO_HEAD) {
      const headBytes = headBytesFor(this.#flags, this.priority, this.ttlMs) + this.#hiddenKeys.length
      return headBytes + this.contentEnd - this.contentStart
    }
    return this.contentEnd - this.#headStart
  }

  /**
   * The arrival time, if the queue leader accepts the message at `nowMs`. Time in transit counts towards the TTL. A
   * message that already arrived, under a previous leader or before a restart, keeps its time.
   */
  arrivalAt(nowMs: number): number {
    return (this.#flags & HEAD_ARRIVED) === 0 ? Math.max(0, nowMs - this.#arrival) : this.#arrival
  }

  /** Adds the time spent waiting on this node to the age of a message in transit. */
  waited(ms: number): void {
    if ((this.#flags & HEAD_ARRIVED) === 0) this.#arrival += ms
  }

  /** For a copy that was read from the bytes of `original`, which lack the time that `waited` has added. */
  takeAgeOf(original: MessageRef): void {
    this.#arrival = original.#arrival
  }

  /** Sets the arrival time by the receiving node's clock. Unlike an age, it ignores the time in transit. */
  setArrival(wallMs: number): void {
    this.#flags |= HEAD_ARRIVED
    this.#arrival = Math.max(0, wallMs)
  }

  /** Converts the arrival time into an age, because the receiving node's clock may differ. */
  depart(nowMs: number): void {
    if ((this.#flags & HEAD_ARRIVED) === 0) return
    this.#flags &= ~HEAD_ARRIVED
    this.#arrival = Math.max(0, nowMs - this.#arrival)
  }

  /** Hot. Writes the record of `recordBytes` bytes at `at`, with one copy. */
  write(target: Buffer, at: number): void {
    this.#write(target, at, this.#flags, this.#arrival, this.contentEnd)
  }

  /** Like `write`, but stops before the content. */
  writeWithoutContent(target: Buffer, at: number): void {
    this.#write(target, at, this.#flags, this.#arrival, this.contentStart)
  }

  /** Hot. Like `write`, but marks the message as accepted by the queue leader at `nowMs`. */
  writeArrived(target: Buffer, at: number, nowMs: number): void {
    this.#write(target, at, this.#flags | HEAD_ARRIVED, this.arrivalAt(nowMs), this.contentEnd)
  }

  #write(target: Buffer, at: number, flags: number, arrival: number, end: number): void {
    const { source } = this
    const headStart = this.#headStart
    if (headStart === NO_HEAD) {
      let content = writeHead(target, at, flags, this.priority, this.bodyBytes, arrival, this.ttlMs)
      if (this.#hiddenKeys.length > 0) content = writeHiddenKeys(target, at, this.#hiddenKeys)
      source.copy(target, content, this.contentStart, end)
    } else {
      source.copy(target, at, headStart, end)
      writeArrival(target, at, flags, arrival)
    }
  }
}
