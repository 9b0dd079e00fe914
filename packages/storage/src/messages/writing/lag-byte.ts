/**
 * The second form of the lag marker (LAG-1): a file of one byte, which is allocated in advance and overwritten in place.
 * That changes no metadata, so it works while the directory waits for disk space.
 */
import { type Disk, DiskFullError, UnreadableError } from '@warren/kernel'
import { sync, write } from '../segments/segment-files.ts'

const NAME = 'log.lag'
const BYTES = { clear: 0, set: 1 } as const
/** `unknown` during a write, after a failed one, and for a set byte that may be only in the OS page cache. */
type State = keyof typeof BYTES | 'unknown' | 'absent'

export class LagByte {
  /** Whether this start found the byte set, or could not read it. */
  readonly wasSet: boolean
  readonly #disk: Disk
  #state: State

  /** `Disk` has made the name of a listed file durable, because only `replaceFile` creates it. */
  static async read(disk: Disk, listed: readonly string[]): Promise<LagByte> {
    if (!listed.includes(NAME)) return new LagByte(disk, 'absent', false)
    const content = await disk.readFile(NAME).catch((error: unknown) => {
      if (!(error instanceof UnreadableError)) throw error
    })
    if (content?.length !== 1) return new LagByte(disk, 'absent', true) // The damaged file is replaced.
    return content[0] === BYTES.clear ? new LagByte(disk, 'clear', false) : new LagByte(disk, 'unknown', true)
  }

  private constructor(disk: Disk, state: State, wasSet: boolean) {
    this.#disk = disk
    this.#state = state
    this.wasSet = wasSet
  }

  get state(): State {
    return this.#state
  }

  /** Also resolves if the disk is full, so the caller checks `state`. Calls must not overlap. */
  async store(value: keyof typeof BYTES): Promise<void> {
    const content = Uint8Array.of(BYTES[value])
    try {
      if (this.#state === 'absent') await this.#disk.replaceFile(NAME, content)
      else await this.#overwrite(content)
      this.#state = value
    } catch (cause) {
      if (!(cause instanceof DiskFullError)) throw new Error(`writing the file ${NAME} failed`, { cause })
    }
  }

  async #overwrite(content: Uint8Array): Promise<void> {
    this.#state = 'unknown'
    const file = await this.#disk.open(NAME, 'existing')
    try {
      await write(file, [content], 0)
      await sync(file)
    } finally {
      await file.close()
    }
  }
}
