/**
 * The leader's view of one mirror. A replication session starts with a comparison: the leader sends the indexes of its
 * live messages, and the mirror reports which of them it has. The leader then sends the missing messages (the fill)
 * while it already streams new ones.
 *
 * PROGRESS-1 `acknowledged` never decreases while the mirror is in the sync set.
 * PROGRESS-2 The mirror's acknowledgements count only after the fill is complete, because older messages may be missing
 * until then.
 */
import type { IndexRuns } from './index-runs.ts'

/**
 * - closed: no replication session.
 * - comparing: waiting for the mirror to report its messages.
 * - draining: the missing messages are not sent; the leader waits until they have left the queue.
 * - filling: the missing messages are being sent.
 * - closing: all missing messages were sent; waiting for the mirror to confirm that they are durable.
 * - streaming: the mirror has every message except those in flight.
 */
type MirrorPhase = 'closed' | 'comparing' | 'draining' | 'filling' | 'closing' | 'streaming'

export class MirrorProgress {
  #phase: MirrorPhase = 'closed'
  /** The queue's last index when the session began. Later messages are streamed. */
  #joinIndex = 0
  #streamed = 0
  #acknowledged = 0
  #missing: IndexRuns | undefined = undefined
  #fillRun = 0
  #fillOffset = 0
  #sentCount = 0
  /** True while a fill slice waits for the mirror's confirmation. */
  #owesSlice = false
  /** The earliest time at which a rate limit allows the next slice. */
  #nextSliceAtMs = 0
  #isPaused = false
  #isWanted: boolean | undefined = undefined
  /** The time since which the mirror has been behind without making progress. */
  #owesSinceMs: number | undefined = undefined
  /** The incarnation of the mirror's node. */
  readonly incarnation: number
  /** Whether the mirror has been in the sync set since the queue opened on this leader. */
  hasJoined: boolean

  /**
   * `before` is the previous progress of the same mirror. An operator's sync request carries over unless the node
   * restarted.
   */
  constructor(incarnation = 0, before?: MirrorProgress) {
    this.incarnation = incarnation
    this.hasJoined = before?.hasJoined ?? false
    if (before?.incarnation === incarnation) this.#isWanted = before.isWanted
  }

  get phase(): MirrorPhase {
    return this.#phase
  }

  /** True if new messages are sent to the mirror as they arrive. */
  get isStreaming(): boolean {
    return this.#phase !== 'closed'
  }

  /**
   * True if an operator has requested a sync since the mirror was last in sync, false if one was cancelled. A full or
   * broken lane does not reset the request.
   */
  get isWanted(): boolean | undefined {
    return this.#isWanted
  }

  /** True if the next fill slice may be sent. */
  get mayFill(): boolean {
    return this.#phase === 'filling' && !this.#owesSlice && !this.#isPaused
  }

  /** The number of missing messages sent so far, or undefined if no fill is running. */
  get syncedCount(): number | undefined {
    const isSyncing = (this.#phase === 'filling' || this.#phase === 'closing') && this.#missing?.firsts[0] !== undefined
    return isSyncing ? this.#sentCount : undefined
  }

  /** The mirror has every message up to this index, as durably as required. */
  get acknowledged(): number {
    return this.#acknowledged
  }

  /** The latest index that the mirror has acknowledged, although it may lack earlier ones. No confirm relies on it. */
  get answered(): number {
    return this.#phase === 'streaming' ? this.#acknowledged : this.#streamed
  }

  /** True if the mirror may join the sync set. */
  get isInSync(): boolean {
    return this.#phase === 'streaming'
  }

  /** True if the current session has sent this live message, or the mirror is known to have it. */
  hasBeenSent(index: number): boolean {
    return this.#phase === 'streaming' || (index > this.#joinIndex && this.#phase !== 'closed')
  }

  /** Reports whether the mirror has this live message, for `MirrorLeader.holdersOf`. */
  reportOn(index: number): 'has' | 'lacks' | 'untold' {
    if (this.#phase === 'streaming') return 'has'
    // A message that the fill has passed is on its way, or has arrived.
    const unsentFrom = (this.#missing?.firsts[this.#fillRun] ?? Number.POSITIVE_INFINITY) + this.#fillOffset
    return index >= unsentFrom && index <= this.#joinIndex && this.#missing?.has(index) === true ? 'lacks' : 'untold'
  }

  /** Starts a session in which the leader has announced its live messages up to `lastIndex`. */
  opened(lastIndex: number): void {
    this.#phase = 'comparing'
    this.#joinIndex = lastIndex
    this.#streamed = 0
    this.#missing = undefined
  }

  closed(): void {
    this.#phase = 'closed'
    this.#missing = undefined
  }

  /** Records the live messages that the mirror lacks. They are sent if `shouldSync`, and drained otherwise. */
  compared(missing: IndexRuns, shouldSync = true): void {
    if (this.#phase !== 'comparing') return
    this.#phase = shouldSync ? 'filling' : 'draining'
    this.#owesSlice = false
    this.#isPaused = false
    this.#missing = missing
    this.#fillRun = 0
    this.#fillOffset = 0
    this.#sentCount = 0
  }

  /**
   * Starts or cancels the fill at an operator's request. Returns false if the mirror is neither filling nor draining.
   */
  setFilling(isFilling: boolean): boolean {
    this.#isWanted = isFilling
    if (this.#phase !== 'filling' && this.#phase !== 'draining') return false
    this.#phase = isFilling ? 'filling' : 'draining'
    return true
  }

  /** Stops the fill without an operator's request, until `continueCopy`. */
  pauseCopy(): void {
    if (this.#phase === 'filling') this.#phase = 'draining'
  }

  continueCopy(): void {
    if (this.#phase === 'draining') this.#phase = 'filling'
  }

  forgetCancellation(): void {
    if (this.#isWanted === false) this.#isWanted = undefined
  }

  /** While draining, skips the oldest missing messages that have left the queue. Returns true when none remain. */
  drain(isStored: (index: number) => boolean): boolean {
    if (this.#phase !== 'draining') return false
    for (;;) {
      const [run, offset] = [this.#fillRun, this.#fillOffset]
      const index = this.#next()
      if (index === undefined) {
        this.#phase = 'filling'
        return true
      }
      if (!isStored(index)) continue
      this.#fillRun = run
      this.#fillOffset = offset
      return false
    }
  }

  /** Returns the next index to send, or undefined if none remain. The message may have been settled in the meantime. */
  nextMissing(): number | undefined {
    if (this.#phase !== 'filling') return undefined
    const index = this.#next()
    if (index !== undefined) this.#sentCount += 1
    return index
  }

  /** Undoes the last `nextMissing`, whose message could not be sent yet. */
  undoNextMissing(): void {
    this.#sentCount -= 1
    if (this.#fillOffset === 0) {
      this.#fillRun -= 1
      this.#fillOffset = this.#missing?.counts[this.#fillRun] ?? 1
    }
    this.#fillOffset -= 1
  }

  #next(): number | undefined {
    const missing = this.#missing
    if (missing === undefined) return undefined
    const first = missing.firsts[this.#fillRun]
    if (first === undefined) return undefined
    const index = first + this.#fillOffset
    if (index > this.#joinIndex) return undefined // Later messages are streamed.
    this.#fillOffset += 1
    if (this.#fillOffset === missing.counts[this.#fillRun]) {
      this.#fillRun += 1
      this.#fillOffset = 0
    }
    return index
  }

  /** Pauses the fill until the mirror confirms this slice, and until `intervalMs` after the slice was due. */
  sliceSent(nowMs: number, intervalMs = 0): void {
    this.#owesSlice = true
    // A timer that fires late must not lower the rate.
    const isOnSchedule = nowMs - this.#nextSliceAtMs < intervalMs
    this.#nextSliceAtMs = (isOnSchedule ? Math.min(nowMs, this.#nextSliceAtMs) : nowMs) + intervalMs
  }

  /** Records that all missing messages were sent. */
  allSent(): void {
    if (this.#phase === 'filling') this.#phase = 'closing'
  }

  /**
   * Records that the mirror has synced the fill so far. Returns the delay after which `resumeFill` must be called, or 0.
   */
  confirmedFill(nowMs: number): number {
    const delayMs = this.#owesSlice ? this.#nextSliceAtMs - nowMs : 0
    this.#owesSlice = false
    this.#isPaused = this.#phase === 'filling' && delayMs > 0
    if (this.#phase !== 'closing') return this.#isPaused ? delayMs : 0
    this.#phase = 'streaming'
    this.#isWanted = undefined
    this.#advance(Math.max(this.#joinIndex, this.#streamed))
    return 0
  }

  /** Ends the delay between two slices. */
  resumeFill(): void {
    this.#isPaused = false
  }

  /** Records that the mirror has all streamed messages up to `index`. */
  acknowledge(index: number): void {
    this.#streamed = Math.max(this.#streamed, index)
    // Older messages may be missing until the fill is complete.
    if (this.#phase === 'streaming') this.#advance(this.#streamed)
  }

  /**
   * True if the mirror has been out of sync or behind `lastIndex` for `timeoutMs` without progress. Called on every
   * tick.
   */
  isOverdue(lastIndex: number, nowMs: number, timeoutMs: number): boolean {
    if (this.isInSync && this.#acknowledged >= lastIndex) {
      this.#owesSinceMs = undefined
      return false
    }
    this.#owesSinceMs ??= nowMs
    return nowMs - this.#owesSinceMs >= timeoutMs
  }

  #advance(index: number): void {
    if (index <= this.#acknowledged) return
    this.#acknowledged = index
    this.#owesSinceMs = undefined // A slow mirror does not time out while it makes progress.
  }
}
