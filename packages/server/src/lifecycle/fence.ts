/**
 * Keeps a node that was stalled (a suspended process, a sleeping machine, a very long turn) from serving clients with
 * stale state, because the other nodes may have declared it down.
 *
 * The fence is checked before client input is processed and before output is sent. It reads the clocks itself, because
 * socket callbacks run before any timer. After a stall, input and output wait until the cluster has confirmed this
 * node. A node that was declared unreachable is confirmed once it has returned, and has destroyed the connections that
 * cannot continue (ABSENCE-6). If the incarnation has ended, they are dropped when the application stops.
 *
 * Input also waits while this node's metadata may be stale, because it has lost the Raft leader or lags behind.
 *
 * FENCE-1 A client receives a prefix of its connection's output, so a connection is destroyed when any of its output is
 * dropped. Later output would hide the gap: a stream consumer would skip a chunk, and a publisher would take a
 * `basic.ack` with `multiple` for the confirm of a message whose nack was dropped.
 * FENCE-2 Held input is released in order and within the scheduler's budget (SCHEDULER-1), so a release may take many
 * turns. Connections without held input are read meanwhile, or a busy node would never finish the release. The listener
 * keeps each connection's order: while a connection has a chunk held, its further input goes to `waitWithInput` too.
 * A logged-in client's orderly close follows that input, unless the node writes to the closed socket first
 * (`SocketTransport.socketClosed`).
 */
import {
  type Cause,
  type Clock,
  Fifo,
  type Log,
  type Scheduler,
  SHARED_TICK_MS,
  type Timer,
  type Timers,
  WorkSource,
} from '@warren/kernel'

interface FenceOptions {
  /** Sleep may stop the monotonic clock, so the wall clock is read too. A false alarm costs only one check. */
  readonly clock: Pick<Clock, 'nowMs' | 'wallMs'>
  /** After a stall of this length, other nodes may have declared this node down. */
  readonly staleMs: () => number
  /** Resolves to true if the cluster still accepts this incarnation of the node. */
  readonly verify: () => Promise<boolean>
  /** Whether client requests may be processed now. Called for every input, so it must be cheap. */
  readonly mayServe: (nowMs: number) => boolean
  readonly scheduler: Scheduler
  readonly timers: Timers
  readonly log: Log
}

export interface FencedConnection {
  /** Nothing that is written afterwards may reach the client. It may be called more than once. */
  destroy(cause: Cause, detail: string): void
}

type Deferred = { readonly go: () => void; readonly drop: () => void }

const DROPPED_TEXT = 'the node was stalled, and the cluster has not confirmed its membership'

const BEATS = 8 // Clock readings per `staleMs`, so that an idle loop does not look stalled.
/** `staleMs` can fall to 500 ms between two readings, when a peer starts with the lowest `failover_timeout`. */
const BEAT_MS_MAX = 320
const VERIFY_RETRY_MS = 200
/** Short, because most waits for a Raft leader end with the next election. */
const INPUT_POLL_MS = 10

export class Fence {
  /** While set, all client input waits. Output is not affected. */
  isInputHeld = false
  readonly #options: FenceOptions
  readonly #work = new WorkSource('broker', 'held client input')
  #timer: Timer
  /** The readings of both clocks at the last beat. */
  #beatAtMs = 0
  #beatAtWallMs = 0
  #waiting: Deferred[] = []
  #inputs = new Fifo<Deferred>()
  /** Held input is being released, now or in a deferred task. */
  #isReleasing = false
  #inputTimer: Timer | undefined = undefined
  #isShut = false
  /** The number of stalls detected, including those while the fence was already shut. */
  #stalls = 0
  #isStopped = false

  constructor(options: FenceOptions) {
    this.#options = options
    this.#recordBeat()
    this.#timer = this.#beatLater()
  }

  /** True if output must be deferred with `wait`. */
  get isShut(): boolean {
    if (!this.#isShut) this.#detectStall()
    return this.#isShut
  }

  /** Calls `go` once the node may continue, in the order of the calls. Otherwise destroys `connection` and calls `dropped`. */
  wait(connection: FencedConnection, go: () => void, dropped?: () => void): void {
    const drop = (): void => {
      connection.destroy('nodeIsolated', DROPPED_TEXT) // Later output would hide the gap from the client.
      dropped?.()
    }
    this.#waiting.push({ go, drop })
  }

  /** True if client input must be deferred with `waitWithInput`. During a release, see FENCE-2. */
  get holdsInput(): boolean {
    if (this.#isShut) return true
    const nowMs = this.#options.clock.nowMs()
    this.#detectStall(nowMs)
    return this.#isShut || (this.#inputs.size > 0 && !this.#isReleasing) || !(this.#isStopped || this.#mayServe(nowMs))
  }

  waitWithInput(go: () => void, drop: () => void): void {
    this.#inputs.push({ go, drop })
    this.#pollInputs()
  }

  /** For when all clients are disconnected: drops everything that waits, and opens the fence for the close frames. */
  dropAll(): void {
    this.#release('drop')
  }

  /** Drops everything that waits, and disables the fence. */
  stop(): void {
    this.#isStopped = true
    this.#timer.cancel()
    this.#release('drop')
  }

  #mayServe(nowMs = this.#options.clock.nowMs()): boolean {
    return !this.isInputHeld && this.#options.mayServe(nowMs)
  }

  #recordBeat(): void {
    const { clock } = this.#options
    this.#beatAtMs = clock.nowMs()
    this.#beatAtWallMs = clock.wallMs()
  }

  #beatLater(): Timer {
    const { timers, staleMs } = this.#options
    const beat = (): void => {
      this.#timer = this.#beatLater()
      this.#detectStall()
      this.#recordBeat()
    }

    // A late beat would look like a stall, so the next shared tick is used only if it comes soon enough.
    const beatMs = Math.min(staleMs() / BEATS, BEAT_MS_MAX)
    const shared = beatMs >= SHARED_TICK_MS ? timers.onSharedTick?.(0, beat) : undefined
    return shared ?? timers.after(beatMs, beat)
  }

  #detectStall(nowMs = this.#options.clock.nowMs()): void {
    const { clock, staleMs, log } = this.#options
    if (this.#isStopped) return
    const missedMs = Math.max(nowMs - this.#beatAtMs, clock.wallMs() - this.#beatAtWallMs)
    if (missedMs < staleMs()) return
    this.#stalls += 1
    this.#recordBeat()
    if (this.#isShut) return
    this.#isShut = true
    log.warn('node was stalled: pausing clients until the cluster confirms its membership', { missedMs })
    void this.#verify()
  }

  async #verify(): Promise<void> {
    while (this.#isShut) {
      const stalls = this.#stalls
      const isConfirmed = await this.#options.verify()
      this.#detectStall() // A response that waited in the socket during another stall is stale.
      if (isConfirmed && this.#stalls !== stalls) continue
      if (isConfirmed) return this.#release('go')
      await new Promise<void>((resolve) => this.#options.timers.after(VERIFY_RETRY_MS, resolve))
    }
  }

  /** The fence stays shut during the callbacks, so output that they cause is queued behind the earlier output. */
  #release(how: 'go' | 'drop'): void {
    this.#recordBeat()
    for (const deferred of this.#waiting) deferred[how]() // The list may grow during the loop.
    this.#waiting = []
    this.#isShut = false
    if (how === 'drop') this.#dropInputs()
    else this.#releaseInputs()
  }

  #pollInputs(): void {
    this.#inputTimer ??= this.#options.timers.after(INPUT_POLL_MS, () => {
      this.#inputTimer = undefined
      this.#releaseInputs()
    })
  }

  #releaseInputs(): void {
    if (this.#isReleasing || this.#inputs.size === 0) return
    this.#isReleasing = true
    this.#options.scheduler.runAs(this.#work, () => this.#continueRelease())
  }

  /** FENCE-2. The node may stall or lose the Raft leader during a release, so each chunk is checked again. */
  #continueRelease(): void {
    const { scheduler } = this.#options
    while (this.#inputs.size > 0 && !this.isShut && this.#mayServe()) {
      if (!scheduler.mayRun(this.#work)) {
        scheduler.defer(this.#work, () => this.#continueRelease())
        return
      }
      this.#inputs.shift()?.go()
    }

    this.#isReleasing = false
    if (this.#inputs.size > 0) this.#pollInputs()
  }

  #dropInputs(): void {
    const inputs = this.#inputs
    this.#inputs = new Fifo()
    while (inputs.size > 0) inputs.shift()?.drop()
  }
}
