/** Messages that leave a queue in one operation. A single message is a run of one. */

/** Bounds the memory of a run. Longer runs save no more time. */
const RUN_LENGTH_MAX = 128

/** All queues share the unused run, so that its arrays stay in the CPU cache. */
let spare: MessageRun | undefined

export class MessageRun {
  /** Only this many elements of the arrays are valid. */
  count = 0
  readonly indexes = new Float64Array(RUN_LENGTH_MAX)
  readonly positions = new Float64Array(RUN_LENGTH_MAX)
  readonly metas = new Uint32Array(RUN_LENGTH_MAX)

  /** Hot. Returns an empty run, which belongs to the caller until `release`. */
  static borrow(): MessageRun {
    const run = spare ?? new MessageRun()
    spare = undefined
    return run
  }

  get isFull(): boolean {
    return this.count === RUN_LENGTH_MAX
  }

  /** Hot. The run must not be full. */
  push(index: number, position: number, meta: number): void {
    const { count } = this
    this.indexes[count] = index
    this.positions[count] = position
    this.metas[count] = meta
    this.count = count + 1
  }

  release(): void {
    this.count = 0
    spare = this
  }
}
