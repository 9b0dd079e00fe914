/**
 * Limits the bytes that all queues and streams together have under way to the replicas on one peer that no confirm waits
 * for (decision 0093). The window follows the time that the peer takes to sync them, so a copy uses the throughput of the
 * link and the disk whatever their latency, and other traffic waits only briefly behind it.
 *
 * COPYWINDOW-1 A copy exceeds the window by at most one message or chunk.
 * COPYWINDOW-2 Copies take turns. One that gets no answer holds its part of the window for a limited time.
 */
import type { Clock, NodeId, Timers } from '@warren/kernel'

/** 13 ms of a link with 10 Mbit/s. */
const BYTES_MIN = 16_384
/** Covers a slow sync at full speed. */
const BYTES_MAX = 16_777_216
/** The window halves in each round trip that has waited longer than this, and doubles below half of it. */
const QUEUEING_MS_MAX = 100
/** The limit on a fast, short link, whose throughput needs no more. Other queues' confirms wait about this long. */
const FAST_LINK_QUEUEING_MS_MAX = 6
/** That limit shrinks no window below 6 ms of 1 Gbit/s. This is 63 ms of 100 Mbit/s, so it spares narrow links. */
const FAST_LINK_BYTES_MIN = 786_432
/** The limit rises between these round trips, because a link is idle while a slice waits for its acknowledgement. */
const SHORT_LINK_LATENCY_MS_MAX = 3
const LONG_LINK_LATENCY_MS_MIN = 10
/** Up to this size, a window without queueing quadruples. Each round trip takes one or two syncs of the peer. */
const FAST_GROWTH_BYTES_MAX = 1_048_576
/** A longer round trip is taken for queueing behind other traffic, which a larger window would make worse. */
const LATENCY_MS_MAX = 500
/** The round trip of a larger message shows the throughput, and not the latency. */
const LATENCY_SAMPLE_BYTES_MAX = 131_072
/** A copy that gets no answer holds its part of the window for this long. */
const UNANSWERED_MS_MAX = 10_000
/** After this time without a copy, the next one measures the link again. */
const IDLE_MS = 2_000
/** Each woken copy may read from the disk, and most of them find the window full again. */
const WOKEN_PER_TURN = 16

interface Time {
  readonly clock: Clock
  readonly timers: Timers
}

/** The copy of one queue or stream. */
export interface WindowUser {
  /** The window has capacity again. The copy must not continue inside this call. */
  pumpLater(): void
}

export class CatchUpWindow {
  readonly #time: Time
  readonly #underWay = new Map<WindowUser, { bytes: number; sentAtMs: number }>()
  readonly #waiting = new Set<WindowUser>()
  /** The copies that may send although others wait. */
  readonly #woken = new Set<WindowUser>()
  #sizeBytes = BYTES_MIN
  #underWayBytes = 0
  /** The shortest round trip since the window last had its smallest size. */
  #latencyMs = 0
  #usedAtMs = Number.NEGATIVE_INFINITY
  #isWaking = false

  constructor(time: Time) {
    this.#time = time
  }

  get isInUse(): boolean {
    return this.#underWayBytes > 0 || this.#time.clock.nowMs() - this.#usedAtMs < IDLE_MS
  }

  get waitingCount(): number {
    return this.#waiting.size
  }

  /** The bytes that the copy may send now. */
  capacityFor(user: WindowUser): number {
    const hasTurn = this.#waiting.size === 0 || this.#woken.has(user)
    return hasTurn ? Math.max(0, this.#sizeBytes - this.#underWayBytes) : 0
  }

  wait(user: WindowUser): void {
    this.#woken.delete(user)
    this.#waiting.add(user)
    this.#wakeSoon()
  }

  sent(user: WindowUser, bytes: number): void {
    this.#usedAtMs = this.#time.clock.nowMs()
    if (bytes === 0) return
    this.#underWay.set(user, { bytes: bytes + (this.#underWay.get(user)?.bytes ?? 0), sentAtMs: this.#usedAtMs })
    this.#underWayBytes += bytes
  }

  /** The peer has synced `bytes`, the last of which were sent at `sentAtMs`. */
  synced(user: WindowUser, bytes: number, sentAtMs: number): void {
    this.#usedAtMs = this.#time.clock.nowMs()
    if (bytes > 0) this.#resize(bytes, this.#usedAtMs - sentAtMs)
    this.#free(user, bytes)
  }

  /** The copy's session has ended. */
  release(user: WindowUser): void {
    this.#waiting.delete(user)
    this.#free(user, Number.POSITIVE_INFINITY)
  }

  tick(): void {
    if (!this.isInUse) this.#sizeBytes = BYTES_MIN
    for (const [user, { bytes, sentAtMs }] of this.#underWay) {
      if (this.#time.clock.nowMs() - sentAtMs < UNANSWERED_MS_MAX) continue
      this.#sizeBytes = BYTES_MIN
      this.#free(user, bytes)
    }
  }

  #resize(bytes: number, tookMs: number): void {
    const showsLatency = this.#sizeBytes === BYTES_MIN && bytes <= LATENCY_SAMPLE_BYTES_MAX
    this.#latencyMs = Math.min(tookMs, showsLatency ? LATENCY_MS_MAX : this.#latencyMs)

    // Bytes that arrive during a sync wait for that one and for their own.
    const queueingMs = tookMs - 2 * this.#latencyMs
    const size = this.#sizeBytes
    const limitMs = size < FAST_LINK_BYTES_MIN ? QUEUEING_MS_MAX : queueingLimitMs(this.#latencyMs)
    const mayGrow = queueingMs < limitMs / 2 && 2 * this.#underWayBytes >= size
    const growsFast = queueingMs < limitMs / 4 && size + 3 * bytes <= FAST_GROWTH_BYTES_MAX
    const bytesMin = queueingMs > QUEUEING_MS_MAX ? BYTES_MIN : FAST_LINK_BYTES_MIN
    if (queueingMs > limitMs) this.#sizeBytes = Math.max(bytesMin, size - Math.ceil(bytes / 2))
    else if (mayGrow) this.#sizeBytes = Math.min(BYTES_MAX, size + (growsFast ? 3 : 1) * bytes)
  }

  #free(user: WindowUser, bytes: number): void {
    this.#woken.delete(user)
    const part = this.#underWay.get(user)
    if (part === undefined) return

    this.#underWayBytes -= Math.min(bytes, part.bytes)
    part.bytes -= bytes
    if (part.bytes <= 0) this.#underWay.delete(user)
    this.#wakeSoon()
  }

  #wakeSoon(): void {
    if (this.#isWaking || this.#waiting.size === 0) return
    this.#isWaking = true
    this.#time.timers.soon(() => {
      this.#isWaking = false
      if (this.#underWayBytes < this.#sizeBytes) this.#wakeSome()
    })
  }

  #wakeSome(): void {
    let count = 0
    for (const user of this.#waiting) {
      this.#waiting.delete(user)
      this.#woken.add(user)
      user.pumpLater()
      count += 1
      if (count === WOKEN_PER_TURN) break
    }
    this.#wakeSoon()
  }
}

/** The queueing that a window of at least `FAST_LINK_BYTES_MIN` may cause on a link with this round trip. */
function queueingLimitMs(latencyMs: number): number {
  const length = (latencyMs - SHORT_LINK_LATENCY_MS_MAX) / (LONG_LINK_LATENCY_MS_MIN - SHORT_LINK_LATENCY_MS_MAX)
  const share = Math.min(1, Math.max(0, length))
  return FAST_LINK_QUEUEING_MS_MAX + share * (QUEUEING_MS_MAX - FAST_LINK_QUEUEING_MS_MAX)
}

/** A node's windows, by peer. */
export class CatchUpWindows {
  readonly #time: Time
  readonly #windows = new Map<NodeId, CatchUpWindow>()

  constructor(time: Time) {
    this.#time = time
  }

  of(node: NodeId): CatchUpWindow {
    const window = this.#windows.get(node) ?? new CatchUpWindow(this.#time)
    this.#windows.set(node, window)
    return window
  }

  tick(isMember: (node: NodeId) => boolean): void {
    for (const [node, window] of this.#windows) {
      if (isMember(node)) window.tick()
      else this.#windows.delete(node)
    }
  }
}
