// The floor's log: one preallocated file that is overwritten in a circle, with one synced write in progress at a time.
import { constants, openSync, write, writeFileSync } from 'node:fs'
import { ByteWriter } from '@warren/codec'
import { append } from './wire.ts'

/** Several times the messages that any row has in flight. */
const FILE_BYTES = 64 * 1024 * 1024

export class SyncedFile {
  readonly #descriptor: number
  readonly #onSynced: (runs: readonly number[]) => void
  /** The number of runs that were appended for each leader. */
  readonly #runs: number[]
  #filling = new ByteWriter()
  #writing = new ByteWriter()
  #position = 0
  #isBusy = false

  /** `onSynced` receives the number of runs of each leader that are on disk. */
  constructor(path: string, leaders: number, onSynced: (runs: readonly number[]) => void) {
    writeFileSync(path, Buffer.alloc(FILE_BYTES), { flush: true })
    this.#descriptor = openSync(path, constants.O_WRONLY | constants.O_DSYNC)
    this.#runs = Array.from({ length: leaders }, () => 0)
    this.#onSynced = onSynced
  }

  append(leader: number, input: Buffer, start: number, end: number): void {
    append(this.#filling, input, start, end)
    this.#runs[leader] = (this.#runs[leader] ?? 0) + 1
    if (this.#isBusy) return
    this.#isBusy = true
    setImmediate(() => this.#write())
  }

  #write(): void {
    const block = this.#filling
    this.#isBusy = block.length > 0
    if (!this.#isBusy) return
    this.#filling = this.#writing
    this.#filling.reset()
    this.#writing = block
    const runs = [...this.#runs]
    if (this.#position + block.length > FILE_BYTES) this.#position = 0
    write(this.#descriptor, block.buffer, 0, block.length, this.#position, (error, written) => {
      if (error !== null || written < block.length) throw new Error('writing the log failed', { cause: error })
      this.#onSynced(runs)
      setImmediate(() => this.#write()) // The input of this turn joins the next write.
    })
    this.#position += block.length
  }
}
