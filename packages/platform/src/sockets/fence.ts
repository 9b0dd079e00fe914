/**
 * Keeps a node that did not run for a while (suspended, a machine that slept, a very long turn) from answering as if nothing had
 * happened: the others may have declared it down. Looked at before each octet from a client is processed and before each one is
 * sent; the clock tells, for the sockets' callbacks come before any timer. What comes meanwhile waits until the cluster has been
 * asked; if it has declared this node down, it is dropped when the application stops.
 *
 * What clients send waits besides while this node may not know what others have answered (it has lost its leader, or lags).
 */
import type { Log } from '@warren/kernel'

interface FenceOptions {
  /** Milliseconds. Several, for a machine that sleeps stops one and not the other; a false alarm costs a question. */
  readonly clocks: readonly (() => number)[]
  /** Not running for longer than this may have gone unnoticed here, and noticed elsewhere. */
  readonly staleMs: number
  /** Resolves to whether this node still is who it was. */
  readonly verify: () => Promise<boolean>
  /** Whether requests of clients may be carried out now. Cheap. */
  readonly mayServe: () => boolean
  readonly log: Log
}

type Held = { readonly go: () => void; readonly drop: () => void }

const BEATS = 8 // In `staleMs`: an idle loop must not look like a stopped one.
const ASK_AGAIN_MS = 200
/** Most waits for a new leader's word end with an election. */
const LOOK_AGAIN_MS = 10

export class Fence {
  readonly #options: FenceOptions
  readonly #timer: NodeJS.Timeout
  #beatsAtMs: readonly number[]
  #waiting: Held[] = []
  #inputs: Held[] = []
  #inputTimer: NodeJS.Timeout | undefined = undefined
  #isShut = false
  /** How often it was found that this node had not run, shut or not. */
  #gaps = 0
  #isStopped = false

  constructor(options: FenceOptions) {
    this.#options = options
    this.#beatsAtMs = options.clocks.map((clock) => clock())
    this.#timer = setInterval(() => this.#beat(), options.staleMs / BEATS)
    this.#timer.unref()
  }

  /** Whether to hold back what is to be sent: then hand over what to do later to `wait`. */
  get isShut(): boolean {
    if (!this.#isShut) this.#look()
    return this.#isShut
  }

  /** `go` is called once the node may go on, in the order of the calls; else `drop`. */
  wait(go: () => void, drop: () => void): void {
    this.#waiting.push({ go, drop })
  }

  /** As `isShut`, for what clients have sent; then `waitWithInput`. Who waits already comes first. */
  get holdsInput(): boolean {
    return this.isShut || this.#inputs.length > 0 || !(this.#isStopped || this.#options.mayServe())
  }

  waitWithInput(go: () => void, drop: () => void): void {
    this.#inputs.push({ go, drop })
    this.#lookAgain()
  }

  /** Clients are sent away anyway: what waits is dropped, and their farewell may go out. */
  dropAll(): void {
    this.#release('drop')
  }

  /** Holds nothing back any more. */
  stop(): void {
    this.#isStopped = true
    clearInterval(this.#timer)
    this.#release('drop')
  }

  #beat(): void {
    this.#look()
    this.#beatsAtMs = this.#options.clocks.map((clock) => clock())
  }

  #look(): void {
    const { clocks, staleMs, log } = this.#options
    if (this.#isStopped) return
    let missedMs = 0
    for (let i = 0; i < clocks.length; i += 1) {
      missedMs = Math.max(missedMs, (clocks[i]?.() ?? 0) - (this.#beatsAtMs[i] ?? 0))
    }
    if (missedMs < staleMs) return
    this.#gaps += 1
    this.#beatsAtMs = clocks.map((clock) => clock())
    if (this.#isShut) return
    this.#isShut = true
    log.warn('this node did not run for a while; it asks the cluster before it goes on', { missedMs })
    void this.#verify()
  }

  async #verify(): Promise<void> {
    while (this.#isShut) {
      const gaps = this.#gaps
      const isWell = await this.#options.verify()
      this.#look() // The answer may have lain in the socket while this node did not run again: then it is old.
      if (isWell && this.#gaps !== gaps) continue
      if (isWell) return this.#release('go')
      await new Promise((resolve) => setTimeout(resolve, ASK_AGAIN_MS))
    }
  }

  /** What this leads to (an answer to what was held) finds the fence shut still, and goes behind what waited before. */
  #release(how: 'go' | 'drop'): void {
    this.#beatsAtMs = this.#options.clocks.map((clock) => clock())
    for (const held of this.#waiting) held[how]() // It may grow meanwhile.
    this.#waiting = []
    this.#isShut = false
    if (how === 'drop' || this.#options.mayServe()) this.#releaseInputs(how)
  }

  #lookAgain(): void {
    this.#inputTimer ??= setTimeout(() => {
      this.#inputTimer = undefined
      if (this.#inputs.length === 0) return
      if (this.isShut || !this.#options.mayServe()) this.#lookAgain()
      else this.#releaseInputs('go')
    }, LOOK_AGAIN_MS)
  }

  #releaseInputs(how: 'go' | 'drop'): void {
    const inputs = this.#inputs
    this.#inputs = []
    for (const held of inputs) held[how]()
  }
}
