// An ext4 file system in an image file. The image has only the blocks that the kernel has written to the loop device, so
// a copy of it is the disk after a power failure.
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, renameSync } from 'node:fs'
import { basename, join } from 'node:path'
import { until } from '../nodes/index.ts'

/** With these options, ext4 writes as little as possible without a sync. */
const MOUNT_OPTIONS = 'loop,noatime,commit=600,noauto_da_alloc,noinit_itable'
const COPY_MS = 120_000

export class Volume {
  readonly path: string
  readonly #image: string

  /** Creates the image in `folder`, and mounts it in the subfolder `name`. */
  constructor(folder: string, name = 'volume') {
    this.path = join(folder, name)
    this.#image = join(folder, 'image')
    mkdirSync(this.path, { recursive: true })
    execFileSync('mkfs.ext4', ['-q', '-E', 'lazy_journal_init=1', this.#image, '8G'])
    this.#mount()
  }

  /** Detaches the volumes that a killed process has left below a folder. */
  static detachAllIn(folder: string): void {
    const paths = execFileSync('findmnt', ['-lno', 'TARGET'], { encoding: 'utf8' }).split('\n')
    for (const path of paths) if (path.startsWith(`${folder}/`)) spawnSync('umount', ['--lazy', path])
  }

  /** Discards everything that has not reached the device. The processes that use the volume must have been killed. */
  async losePower(): Promise<void> {
    const device = basename(execFileSync('findmnt', ['-no', 'SOURCE', this.path], { encoding: 'utf8' }).trim())
    const read = (file: string): string => readFileSync(`/sys/block/${device}/${file}`, 'utf8')
    const copy = `${this.#image}.copy`
    // A copy that overlaps a write could have a state that the device never had.
    const copyWhileIdle = (): boolean => {
      const before = read('stat')
      execFileSync('cp', ['--sparse=always', this.#image, copy])
      return !/[1-9]/.test(read('inflight')) && read('stat') === before
    }
    await until('the image is copied', copyWhileIdle, COPY_MS)
    await until('the volume is unmounted', () => spawnSync('umount', [this.path]).status === 0)
    renameSync(copy, this.#image)
    this.#mount()
  }

  /** The kernel releases the loop device when the last user of the volume has exited. */
  detach(): void {
    spawnSync('umount', ['--lazy', this.path])
  }

  #mount(): void {
    execFileSync('mount', ['-o', MOUNT_OPTIONS, this.#image, this.path])
  }
}
