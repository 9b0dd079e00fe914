/**
 * Appends lines to files whose names depend on the time. Writing never blocks the broker: lines are buffered, and beyond
 * a limit they are dropped and counted. Buffered lines are written when the process exits.
 */
import { appendFileSync, mkdirSync } from 'node:fs'
import { appendFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Log } from '@warren/kernel'

const FLUSH_MS = 500
const WAITING_MAX = 100_000
/** The files reveal who uses the broker. */
const OWNER_ONLY = { mode: 0o600 }

interface LineFilesOptions {
  readonly directory: string
  readonly log: Log
  /** Names the files in warnings: `HTTP log`. */
  readonly what: string
  readonly nameOf: (now: Date) => string
}

export class LineFiles {
  readonly #options: LineFilesOptions
  #lines: string[] = []
  #dropped = 0
  /** Set from the first buffered line until its write has finished. */
  #timer: NodeJS.Timeout | undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(options: LineFilesOptions) {
    this.#options = options
  }

  /** `line` has no line ending. */
  readonly write = (line: string): void => {
    if (this.#lines.length >= WAITING_MAX) this.#dropped += 1
    else this.#lines.push(line)
    if (this.#timer !== undefined) return
    process.on('exit', this.#flushAtExit)
    this.#schedule()
  }

  /** Resolves when every line written so far is in its file. */
  flush(): Promise<void> {
    this.#writing = this.#writing.then(() => this.#append())
    return this.#writing
  }

  #schedule(): void {
    this.#timer = setTimeout(() => void this.flush(), FLUSH_MS).unref()
  }

  /** Never rejects: clients are served even if the file cannot be written. */
  async #append(): Promise<void> {
    const { directory, log, what } = this.#options
    clearTimeout(this.#timer)
    try {
      if (this.#lines.length > 0) {
        await mkdir(directory, { recursive: true })
        await appendFile(this.#file(), this.#takeText(), OWNER_ONLY)
      }
    } catch (error) {
      this.#lines = []
      log.warn(`the ${what} cannot be written: its lines are lost`, { error })
    }
    if (this.#dropped > 0) log.warn(`lines of the ${what} were dropped`, { lines: this.#dropped })
    this.#dropped = 0
    this.#timer = undefined
    if (this.#lines.length > 0) this.#schedule()
    else process.off('exit', this.#flushAtExit)
  }

  /** For a crash or a failed start, when nothing asynchronous runs any more. */
  readonly #flushAtExit = (): void => {
    const { directory, log, what } = this.#options
    if (this.#lines.length === 0) return
    try {
      mkdirSync(directory, { recursive: true })
      appendFileSync(this.#file(), this.#takeText(), OWNER_ONLY)
    } catch (error) {
      log.warn(`the ${what} cannot be written: its lines are lost`, { error })
    }
  }

  #file(): string {
    return join(this.#options.directory, this.#options.nameOf(new Date()))
  }

  #takeText(): string {
    return `${this.#lines.splice(0).join('\n')}\n`
  }
}
