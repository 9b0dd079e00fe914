/**
 * Writes log lines to regular files on a thread of its own. Such a write blocks while the disk is slow or hung, and so
 * may every thread of libuv's pool.
 *
 * The caller waits briefly for each line, so that with a healthy disk the line survives a crash of the process. The
 * waits have a budget. Beyond it lines are buffered up to a limit, and then dropped and counted.
 */
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import type { LogRotation } from '@warren/config'

/** The bundle has the thread's program beside the folder of this code. */
const PROGRAM = new URL(import.meta.url.endsWith('.ts') ? './log-worker.ts' : '../log-worker.js', import.meta.url)
/** The thread allocates little, and a small heap keeps the resident memory low. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 1 }
const PENDING_LENGTH_MAX = 4 * 1_048_576
/** The caller waits for at most this share of the time, and for at most `WAIT_MS_MAX` at once. */
const WAIT_SHARE = 0.01
const WAIT_MS_MAX = 50
/** How long an exiting process waits for its lines. A thread that has just been created must start in this time. */
const EXIT_WAIT_MS = 3_000

export type LogDestination = { readonly descriptor: number } | { readonly path: string; readonly rotation: LogRotation }
/** A destination's number is its position among the `open` requests. */
export type LogRequest =
  | { readonly kind: 'open'; readonly destination: LogDestination }
  | { readonly kind: 'write'; readonly number: number; readonly line: string }

export interface LogFailure {
  readonly number: number
  readonly error: unknown
  /** The line that could not be written, if any. */
  readonly line?: string
}

type OnFailure = (error: unknown, line: string | undefined) => void

let shared: LogThread | undefined

/** All logs of a process, such as those of embedded brokers, share one thread, which starts on first use. */
export function logThread(): LogThread {
  shared ??= new LogThread()
  return shared
}

/** Call this before writing a last message to standard error, which may be the same file as the log. */
export function flushLogFiles(): void {
  shared?.drain()
}

export class LogThread {
  /** The total length of the lines that the thread has not written yet. */
  readonly #pendingLength = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  readonly #failures = new MessageChannel()
  readonly #worker: Worker
  readonly #failureHandlers: OnFailure[] = []
  #fatalError: unknown
  #budgetMs = WAIT_MS_MAX
  #budgetAtMs = performance.now()

  constructor() {
    const { port1, port2 } = this.#failures
    this.#worker = new Worker(PROGRAM, {
      workerData: { pendingLength: this.#pendingLength, failures: port2 },
      transferList: [port2],
      resourceLimits: RESOURCE_LIMITS,
      // The modules that the process preloads, also through NODE_OPTIONS, are not meant for this thread.
      execArgv: [],
      env: {},
    })
    this.#worker.on('error', (error) => (this.#fatalError = error)).unref()
    port1.on('message', (failure: LogFailure) => this.#report(failure)).unref()
    process.on('exit', () => this.drain())
  }

  /** `onDropped` receives the number of dropped lines before the next line that is accepted. */
  open(destination: LogDestination, onFailure: OnFailure, onDropped: (lines: number) => void): (line: string) => void {
    const number = this.#failureHandlers.push(onFailure) - 1
    this.#post({ kind: 'open', destination })
    let dropped = 0
    return (line) => {
      if (this.#fatalError !== undefined) return onFailure(this.#fatalError, line)
      // The buffer must empty by half, or a slow disk would get a report of dropped lines with each line.
      if (Atomics.load(this.#pendingLength, 0) > PENDING_LENGTH_MAX / (dropped > 0 ? 2 : 1)) {
        dropped += 1
        return
      }
      const lines = dropped
      dropped = 0
      if (lines > 0) onDropped(lines)
      this.#write(number, line)
    }
  }

  #write(number: number, line: string): void {
    const isBehind = Atomics.add(this.#pendingLength, 0, line.length) > 0
    this.#post({ kind: 'write', number, line })
    if (isBehind) return

    const startMs = performance.now()
    const budgetMs = Math.min(WAIT_MS_MAX, this.#budgetMs + (startMs - this.#budgetAtMs) * WAIT_SHARE)
    if (budgetMs > 0) Atomics.wait(this.#pendingLength, 0, line.length, budgetMs)
    this.#budgetAtMs = performance.now()
    this.#budgetMs = budgetMs - (this.#budgetAtMs - startMs)
  }

  #post(request: LogRequest): void {
    this.#worker.postMessage(request)
  }

  #report({ number, error, line }: LogFailure): void {
    this.#failureHandlers[number]?.(error, line)
  }

  /** The last lines usually say why the process exits, so those that a file refuses must still reach the console. */
  drain(): void {
    const deadlineMs = performance.now() + EXIT_WAIT_MS
    while (this.#fatalError === undefined && performance.now() < deadlineMs) {
      const length = Atomics.load(this.#pendingLength, 0)
      const failure = receiveMessageOnPort(this.#failures.port1)
      if (failure !== undefined) this.#report(failure.message)
      else if (length === 0) return
      else Atomics.wait(this.#pendingLength, 0, length, deadlineMs - performance.now())
    }
  }
}
