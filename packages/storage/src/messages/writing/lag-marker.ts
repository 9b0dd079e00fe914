/**
 * Records that the log's user has acted on entries that a full disk could not store, so that the next start knows that
 * its notes may be outdated. The marker is the name of an empty file, because a rename needs no disk space.
 *
 * LAG-1 After `mark` has returned true, every start finds the marker until the entries appended before are durable.
 */
import { type Disk, DiskFullError } from '@warren/kernel'

const CURRENT = 'log.current'
const BEHIND = 'log.behind'
type MarkerName = typeof CURRENT | typeof BEHIND

export class LagMarker {
  /** Whether this start found the marker. The user of the log must then correct its notes and call `mark`. */
  readonly wasSet: boolean
  readonly #disk: Disk
  readonly #onFailure: (error: Error) => void
  /** Undefined until the file is created. */
  #name: MarkerName | undefined
  /** False for a name found at the start, which may be only in the OS page cache. */
  #isSynced = false
  #change: Promise<void> | undefined = undefined
  #neededSequence = 0
  #isClosed = false

  constructor(disk: Disk, listed: readonly string[], onFailure: (error: Error) => void) {
    this.#disk = disk
    this.#onFailure = onFailure
    this.#name = ([BEHIND, CURRENT] as const).find((name) => listed.includes(name))
    this.wasSet = this.#name === BEHIND
  }

  /** Starts to set the marker for the entries up to `sequence`, and returns true if it is durable. Callers poll. */
  mark(sequence: number): boolean {
    this.#neededSequence = sequence
    if (this.#name === BEHIND && this.#isSynced && this.#change === undefined) return true
    this.#changeTo(BEHIND)
    return false
  }

  /** Call periodically. Clears the marker once the log has caught up, and creates the file while there is space. */
  maintain(durableSequence: number): void {
    if (this.#disk.isWaitingForSpace === true) return // A marker that is cleared now could not be set again.
    if (this.#name !== CURRENT && durableSequence >= this.#neededSequence) this.#changeTo(CURRENT)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#change
  }

  #changeTo(name: MarkerName): void {
    if (this.#change !== undefined || this.#isClosed) return
    this.#change = this.#store(name)
      .catch((cause: unknown) => {
        if (cause instanceof DiskFullError) return // The next call tries again.
        this.#isClosed = true
        this.#onFailure(new Error(`writing the file ${name} failed`, { cause }))
      })
      .finally(() => {
        this.#change = undefined
      })
  }

  async #store(name: MarkerName): Promise<void> {
    this.#isSynced = false
    if (this.#name === undefined) await (await this.#disk.open(name, 'create')).close()
    else if (this.#name !== name) await this.#disk.rename(this.#name, name)
    this.#name = name
    await this.#disk.syncDirectory()
    this.#isSynced = true
  }
}
