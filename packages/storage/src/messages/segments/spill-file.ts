import type { BlockOwner } from '../../block.ts'
import type { SegmentFile } from './segment.ts'

export interface SpillSegment {
  readonly file: SegmentFile
  readonly owner: BlockOwner
}

export class SpillFile {
  readonly file: SegmentFile
  readonly owner: BlockOwner
  /** The number of pages in this file that are still needed. */
  pages = 0
  isFull = false
  readonly #remove: (file: SpillFile) => void

  constructor({ file, owner }: SpillSegment, remove: (file: SpillFile) => void) {
    this.file = file
    this.owner = owner
    this.#remove = remove
  }

  /** Call when a page in this file is no longer needed. */
  release(): void {
    this.pages -= 1
    this.removeIfDone()
  }

  removeIfDone(): void {
    if (this.isFull && this.pages === 0) this.#remove(this)
  }
}
