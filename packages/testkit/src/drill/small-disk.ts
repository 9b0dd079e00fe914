// A small file system of its own for one node, which the drill fills as another program would. Mounting needs root.
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'

export class SmallDisk {
  readonly #folder: string
  readonly #filler: string
  readonly #unmount = (): void => void spawnSync('umount', ['--lazy', this.#folder])

  constructor(folder: string, sizeMib: number) {
    mkdirSync(folder)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMib}m`, 'tmpfs', folder])
    this.#folder = folder
    this.#filler = join(folder, 'other-program')
    process.once('exit', this.#unmount)
  }

  /** Uses that much more space, or all that is left. */
  fill(bytes = Number.POSITIVE_INFINITY): void {
    const { bavail, bsize } = statfsSync(this.#folder)
    try {
      appendFileSync(this.#filler, Buffer.alloc(Math.min(bytes, bavail * bsize)))
    } catch (error) {
      // The node writes at the same time, and may have taken the last blocks.
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    }
  }

  free(): void {
    rmSync(this.#filler)
  }

  close(): void {
    process.off('exit', this.#unmount)
    this.#unmount()
  }
}
