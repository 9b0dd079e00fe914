/** Starts and stops one I/O thread, and measures its load. */
import { Worker } from 'node:worker_threads'
import { createLinkEnds, type LinkEnd } from './thread-link.ts'
import type { ThreadMemory } from './thread-memory.ts'
import { type ThreadEvents, ThreadSockets } from './thread-sockets.ts'

/** The bundle has the thread's program beside the folder of this code. */
const PROGRAM = new URL(import.meta.url.endsWith('.ts') ? './io-worker.ts' : '../io-worker.js', import.meta.url)
/** A thread closes its sockets in milliseconds. This covers one that has to finish its start on a busy machine. */
const STOP_MS = 5_000
/** The rings, the stack and the runtime's own memory, which V8 does not report. */
const RUNTIME_BYTES = 8 * 1024 * 1024

export interface WorkerSettings {
  readonly end: LinkEnd
  readonly inputWindow: Int32Array
  /** One number, which only the thread writes: the time for which it has waited for the main thread. */
  readonly blockedMs: Float64Array
  /** Likewise: see `ThreadHeap`. */
  readonly heapBytes: Float64Array
}

export class IoThread {
  readonly sockets: ThreadSockets
  /** Resolves when the thread has loaded its program, or with the reason why it could not. */
  readonly started: Promise<Error | undefined>
  readonly #worker: Worker
  readonly #blockedMs = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT))
  readonly #heapBytes = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT))
  readonly #exited: Promise<void>
  #isStarted = false
  #isStopping = false

  /** `onFailure` is only for a thread that has started. Throws if the system refuses a further thread. */
  constructor(name: string, memory: ThreadMemory, events: ThreadEvents, onFailure: (error: Error) => void) {
    const [own, end] = createLinkEnds()
    const start = Promise.withResolvers<Error | undefined>()
    this.started = start.promise
    // Records are published when the current callback has returned, which is usually the end of a turn.
    this.sockets = new ThreadSockets(own, { later: process.nextTick }, memory, {
      ready: events.ready,
      message: (message) => {
        if (message.kind !== 'started') return events.message(message)
        this.#isStarted = true
        start.resolve(undefined)
      },
    })
    this.#worker = new Worker(PROGRAM, {
      name,
      workerData: {
        end,
        inputWindow: memory.inputWindow,
        blockedMs: this.#blockedMs,
        heapBytes: this.#heapBytes,
      } satisfies WorkerSettings,
      transferList: [end.port],
      // The modules that the process preloads, also through NODE_OPTIONS, are not meant for this thread.
      execArgv: [],
      env: {},
    })
    // Node.js rebuilds a thread's error as a plain object, for which `Error.isError` is false.
    let failure: Error | undefined
    this.#worker.on('error', (error: Error) => {
      failure = error
    })
    this.#exited = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        this.sockets.close()
        resolve()
        if (!this.#isStarted) {
          start.resolve(new Error(failure?.message ?? `exit code ${code}`, { cause: failure }))
          return
        }
        if (this.#isStopping && failure === undefined) return
        const reason = failure?.stack ?? failure?.message ?? `exit code ${code}`
        onFailure(new Error(`I/O thread ${name} failed: ${reason}`, { cause: failure }))
      })
    })
    this.sockets.link.listen()
  }

  /** The time for which the thread has worked since its start. */
  get busyMs(): number {
    return this.#worker.performance.eventLoopUtilization().active - (this.#blockedMs[0] ?? 0)
  }

  /** The thread's memory, as `ThreadHeap` has last published it. */
  get usedBytes(): number {
    return RUNTIME_BYTES + (this.#heapBytes[0] ?? 0)
  }

  /** The thread first carries out the writes and closes that it has been sent. */
  async stop(): Promise<void> {
    this.#isStopping = true
    this.sockets.link.post({ kind: 'stop' })
    const timer = setTimeout(() => void this.#worker.terminate(), STOP_MS)
    await this.#exited
    clearTimeout(timer)
  }
}
