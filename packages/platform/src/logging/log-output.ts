/**
 * Standard output for the log. Whoever reads it may stop to: Ctrl-S in a terminal, `| less`, the stuck log driver of a container. A write
 * would then wait, and the whole node with it. So the descriptor does not block, and what finds no room waits here, up to a bound;
 * lines beyond it are dropped and counted. A line that finds room is with the system before `write` returns: it survives the process.
 */
import { constants, fstatSync, openSync, writeSync } from 'node:fs'
import { isatty } from 'node:tty'

const STANDARD_OUTPUT = 1
const WAITING_BYTES_MAX = 1_048_576
const AGAIN_MS = 25
/** How long the end of the process waits for a reader that lags behind. */
const END_WAIT_MS = 500
const END_STEP_MS = 10

export class LogOutput {
  readonly #file: number
  readonly #onDropped: (lines: number) => void
  /** What is left of the last attempt, and the lines since. */
  #rest: Buffer = Buffer.alloc(0)
  #lines: string[] = []
  #waitingBytes = 0
  #dropped = 0
  #timer: NodeJS.Timeout | undefined = undefined

  /** `onDropped` is told how many lines were lost once there is room again: it writes a line that says so. */
  constructor(onDropped: (lines: number) => void, file = openStandardOutput()) {
    this.#file = file
    this.#onDropped = onDropped
    process.on('exit', () => this.#end())
  }

  write(line: string): void {
    const bytes = Buffer.byteLength(line)
    if (this.#waitingBytes + bytes > WAITING_BYTES_MAX) {
      this.#dropped += 1
      return
    }
    this.#lines.push(line)
    this.#waitingBytes += bytes
    if (this.#timer === undefined) this.#flush()
  }

  /** Everything that waits, as far as there is room. Returns why there is none; there is nowhere to say it. */
  #flush(): unknown {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const error = this.#writeAll()
    if (error !== undefined) {
      this.#timer = setTimeout(() => this.#flush(), AGAIN_MS).unref()
      return error
    }
    const dropped = this.#dropped
    this.#dropped = 0
    if (dropped > 0) this.#onDropped(dropped)
    return undefined
  }

  #writeAll(): unknown {
    if (this.#lines.length > 0) this.#rest = Buffer.concat([this.#rest, Buffer.from(this.#lines.join(''))])
    this.#lines = []
    try {
      while (this.#rest.length > 0) this.#rest = this.#rest.subarray(writeSync(this.#file, this.#rest))
      return undefined
    } catch (error) {
      return error
    } finally {
      this.#waitingBytes = this.#rest.length
    }
  }

  #end(): void {
    const sleeper = new Int32Array(new SharedArrayBuffer(4))
    for (let waitedMs = 0; waitedMs < END_WAIT_MS && isFull(this.#flush()); waitedMs += END_STEP_MS) {
      Atomics.wait(sleeper, 0, 0, END_STEP_MS)
    }
  }
}

/** The reader has yet to make room. */
function isFull(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EAGAIN'
}

/**
 * A descriptor that does not block. Of a pipe or a terminal one of its own, for others may hold the one that was inherited: the
 * shell, say. A file never makes one wait.
 */
function openStandardOutput(): number {
  if (fstatSync(STANDARD_OUTPUT).isFile()) return STANDARD_OUTPUT
  // The terminal by its other name: another user's, after su, cannot be opened by the first, and macOS has no /proc.
  for (const path of ['/proc/self/fd/1', ...(isatty(STANDARD_OUTPUT) ? ['/dev/tty'] : [])]) {
    try {
      return openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
    } catch {
      // A socket, as systemd gives one, has no name.
    }
  }
  void process.stdout // Its making takes the blocking from a socket or pipe.
  return STANDARD_OUTPUT
}
