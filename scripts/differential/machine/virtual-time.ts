// Puts this thread's timers, date and random numbers on a simulated world, so that client libraries run on virtual time.
import type { World } from '@warren/sim'

/** Every clock starts at this date. It precedes the simulator's own dates, because a wall clock can only be set back. */
const EPOCH_MS = 1.5e12
/** As in a simulated process. */
export const TURN_MS = 0.01
/** Node runs all ticks and promises between two immediates, so many events can share one turn of the real event loop. */
const EVENTS_PER_TURN = 256
/** Several times the length of the longest script. */
const RUN_MS_MAX = 900_000

const realSetImmediate = setImmediate
let current: World | undefined

type Callback = (...args: unknown[]) => void

class VirtualTimer {
  #event: ReturnType<World['schedule']> | undefined

  constructor(callback: () => void, delayMs: number, repeats: boolean) {
    const fire = (): void => {
      if (repeats) this.#event = current?.schedule(delayMs, fire)
      callback()
    }
    this.#event = current?.schedule(delayMs, fire)
  }

  cancel(): void {
    if (this.#event !== undefined) this.#event.run = undefined
  }

  unref(): this {
    return this
  }
}

/** Call it before the libraries are imported, because some of them keep the functions that they find. */
export function installVirtualTime(): void {
  const timer =
    (repeats: boolean) =>
    (callback: Callback, delayMs = 1, ...args: unknown[]): VirtualTimer =>
      new VirtualTimer(() => callback(...args), Math.max(1, delayMs), repeats)
  const clear = (handle: unknown): void => {
    if (handle instanceof VirtualTimer) handle.cancel()
  }
  Object.assign(globalThis, {
    setTimeout: timer(false),
    setInterval: timer(true),
    setImmediate: (callback: Callback, ...args: unknown[]) => new VirtualTimer(() => callback(...args), TURN_MS, false),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  })
  Date.now = () => EPOCH_MS + Math.floor(current?.nowMs ?? 0)
  performance.now = () => current?.nowMs ?? 0
  Math.random = () => current?.random.next() ?? 0
  process.on('uncaughtException', (error) => {
    if (current === undefined) throw error
    current.abort(error)
  })
}

/** Runs the world's events until `program` has ended. Rejects if the program, a node or a client throws. */
export function runOnVirtualTime<Value>(world: World, program: () => Promise<Value>): Promise<Value> {
  current = world
  const { promise, resolve, reject } = Promise.withResolvers<Value>()
  let isOver = false
  const step = (): void => {
    if (isOver) return
    try {
      world.throwIfAborted()
      if (!world.run(RUN_MS_MAX, () => true)) world.fail(`the script has not ended after ${RUN_MS_MAX} ms`)
      realSetImmediate(step)
    } catch (error) {
      reject(error)
    }
  }
  for (let i = 0; i < EVENTS_PER_TURN; i += 1) realSetImmediate(step)
  program().then(resolve, reject)
  return promise.finally(() => {
    isOver = true
  })
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
