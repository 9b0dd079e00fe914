/**
 * The data on disk differs from the data that was synced. The node refuses to start, because it would otherwise lose
 * confirmed messages silently. A torn last block is not corruption and is discarded without an error.
 */
export class CorruptLogError extends Error {
  override readonly name = 'CorruptLogError'
  readonly file: string
  readonly offset: number

  constructor(file: string, offset: number, reason: string) {
    super(`${file} is corrupt at byte ${offset}: ${reason}`)
    this.file = file
    this.offset = offset
  }
}
