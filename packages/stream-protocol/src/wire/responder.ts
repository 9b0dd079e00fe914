/** Responds to the current request. A connection processes one request at a time. */
import { Code, Key, RESPONSE_BIT } from './commands.ts'
import type { FrameWriter } from './frame-writer.ts'

/** These responses have their fields also after an error: an empty list or map, or a 64-bit zero. */
const WITH_LIST: ReadonlySet<number> = new Set([Key.route, Key.partitions, Key.streamStats])
const WITH_NUMBER: ReadonlySet<number> = new Set([Key.querySequence, Key.queryOffset])

export class Responder {
  key = 0
  readonly #frames: FrameWriter
  readonly #errorCounts: Map<number, number>
  #correlation: number | undefined = undefined

  constructor(frames: FrameWriter, errorCounts: Map<number, number>) {
    this.#frames = frames
    this.#errorCounts = errorCounts
  }

  /** Counts an error for the metrics. `code` does so itself. */
  count(code: number): void {
    if (code !== Code.ok) this.#errorCounts.set(code, (this.#errorCounts.get(code) ?? 0) + 1)
  }

  /** `correlation` is undefined for a command that has no response. */
  begin(key: number, correlation: number | undefined): void {
    this.key = key
    this.#correlation = correlation
  }

  /** Begins a response that has no code. */
  start(): FrameWriter {
    return this.#frames.command(this.key | RESPONSE_BIT).u32(this.#correlation ?? 0)
  }

  /** Begins a successful response, to which the caller adds its fields. */
  ok(): FrameWriter {
    return this.start().u16(Code.ok)
  }

  /** Sends a response that has only a code. */
  code(code: number): void {
    this.count(code)
    if (this.#correlation === undefined) return
    const frame = this.start().u16(code)
    if (WITH_LIST.has(this.key)) frame.u32(0)
    else if (WITH_NUMBER.has(this.key)) frame.i64(0)
    frame.send()
  }
}
