/**
 * Writes the log to standard output without blocking. The reader may stall (Ctrl-S in a terminal, `| less`, a
 * container's log driver), and a blocking write would then stall the node. Lines that cannot be written are buffered up
 * to a limit, beyond which they are dropped and counted. A line that can be written reaches the operating system before
 * `write` returns, so it survives a crash of the process.
 */
import { constants, fstatSync, openSync, writeSync } from 'node:fs'
import { isatty } from 'node:tty'

const DESCRIPTORS = { stdout: 1, stderr: 2 }
const WAITING_BYTES_MAX = 1_048_576
const AGAIN_MS = 25
/** How long an exiting process waits for a slow reader. */
const END_WAIT_MS = 500
const END_STEP_MS = 10

export class LogOutput {
  readonly #file: number
  readonly #onDropped: (lines: number) => void
  /** The bytes that the last attempt could not write. `#lines` holds the lines logged since. */
  #rest: Buffer = Buffer.alloc(0)
  #lines: string[] = []
  #waitingBytes = 0
  #dropped = 0
  #timer: NodeJS.Timeout | undefined = undefined

  /** `onDropped` receives the number of dropped lines once the output accepts data again. */
  constructor(onDropped: (lines: number) => void, file: number) {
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

  /** Writes as much pending output as possible. Returns the write error, which cannot be logged. */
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
    if (this.#lines.length > 0) {
      const added = Buffer.from(this.#lines.join(''))
      this.#rest = this.#rest.length === 0 ? added : Buffer.concat([this.#rest, added])
    }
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

/** True if the reader has not consumed the earlier output yet. */
function isFull(error: unknown): boolean {
  return Error.isError(error) && 'code' in error && error.code === 'EAGAIN'
}

/**
 * Returns a non-blocking descriptor. A pipe or terminal is opened again, because other processes such as the shell may
 * share the inherited descriptor. A regular file has no such mode, and needs a `LogThread`.
 */
export function openConsole(stream: keyof typeof DESCRIPTORS): number {
  const inherited = DESCRIPTORS[stream]
  if (fstatSync(inherited).isFile()) return inherited
  // /dev/tty is the fallback: after `su`, another user's terminal cannot be opened through /proc, and macOS has no
  // /proc.
  for (const path of [`/proc/self/fd/${inherited}`, ...(isatty(inherited) ? ['/dev/tty'] : [])]) {
    try {
      return openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
    } catch {
      // A socket, such as the one that systemd provides, cannot be opened by path.
    }
  }
  void process[stream] // Creating the stream makes a socket or pipe non-blocking.
  return inherited
}
