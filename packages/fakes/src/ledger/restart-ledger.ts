/** Checks the contents of one queue of numbered messages after each restart of its node. */
export class RestartLedger {
  readonly queue: string
  /** Acknowledged, and the acknowledgement is known to be on disk. */
  readonly gone = new Set<number>()
  /** Acknowledged shortly before the node was killed, so the message may or may not come back. */
  readonly unsure = new Set<number>()

  constructor(queue: string) {
    this.queue = queue
  }

  /** Throws unless `numbers` has every confirmed message that is not acknowledged, once and in order, and none that is gone. */
  check(numbers: readonly number[], confirmed: ReadonlySet<number>): void {
    const { queue, gone, unsure } = this
    const present = new Set(numbers)
    const missing = [...confirmed].filter((number) => !present.has(number) && !gone.has(number) && !unsure.has(number))
    if (missing.length > 0) {
      throw new Error(`${queue}: ${missing.length} confirmed messages are missing, first ${missing[0]}`)
    }
    const back = numbers.filter((number) => gone.has(number))
    if (back.length > 0) throw new Error(`${queue}: ${back.length} acknowledged messages came back, first ${back[0]}`)
    let previous = 0
    for (const number of numbers) {
      if (number <= previous) throw new Error(`${queue}: message ${number} came after ${previous}`)
      previous = number
    }
    for (const number of unsure) if (!present.has(number)) gone.add(number)
    unsure.clear()
  }
}
