/** The file in which a standby member stores its lag, so that it can report it after a disaster and a restart. */
import { jsonObject } from '@warren/cluster'
import { type Disk, errorMessage, type Log, type Timer, UnreadableError } from '@warren/kernel'
import type { Dependencies } from '../interfaces/dependencies.ts'

export const LAG_FILE = 'standby-lag.json'
const VERSION = 1
/** A write costs two syncs. The stored time is older than the known one by at most this, and so is still true. */
const WRITE_INTERVAL_MS = 1_000

export interface StoredLag {
  /** As in `SitesRecord`. With another value there, the first copy is not known to be complete. */
  readonly assignedAt: number
  /** As in `StandbyLag`. */
  readonly confirmedBeforeMs: number
  /** The same moment by this node's wall clock. */
  readonly localWallMs: number
}

const CODEC = jsonObject<StoredLag & { readonly version: number }>(
  ({ version, assignedAt, confirmedBeforeMs, localWallMs }) =>
    version === VERSION && [assignedAt, confirmedBeforeMs, localWallMs].every(Number.isFinite),
)

/** A damaged file counts as none, because it must not keep a standby member from starting after a disaster. */
export async function readStoredLag(disk: Disk, log: Log): Promise<StoredLag | undefined> {
  const ignore = (reason: string): undefined => {
    log.warn('stored standby lag ignored: the lag is unknown until the primary site reports it', { reason })
    return undefined
  }

  try {
    const bytes = await disk.readFile(LAG_FILE)
    if (bytes === undefined) return undefined
    const stored = CODEC.decode(bytes)
    return stored.ok ? stored.value : ignore(stored.error)
  } catch (error) {
    if (!(error instanceof UnreadableError)) throw error
    return ignore(error.message)
  }
}

export class LagWriter {
  readonly #disk: Disk
  readonly #dependencies: Dependencies
  #unwritten: StoredLag | undefined = undefined
  /** From the start of a write until the interval after its end has passed. */
  #isBusy = false
  #writing: Promise<void> = Promise.resolve()
  #timer: Timer | undefined = undefined
  #hasWarned = false
  #isStopped = false

  constructor(disk: Disk, dependencies: Dependencies) {
    this.#disk = disk
    this.#dependencies = dependencies
  }

  store(lag: StoredLag): void {
    this.#unwritten = lag
    if (!this.#isBusy) this.#writeNext()
  }

  /** Writes the latest lag, which a promotion reports while the application is stopped. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    await this.#writing
    await this.#write()
  }

  #writeNext(): void {
    this.#isBusy = this.#unwritten !== undefined
    if (!this.#isBusy || this.#isStopped) return

    this.#writing = this.#write().then(() => {
      if (!this.#isStopped) this.#timer = this.#dependencies.timers.after(WRITE_INTERVAL_MS, () => this.#writeNext())
    })
  }

  /** A failure leaves the old or the new file, and both are true. */
  async #write(): Promise<void> {
    const lag = this.#unwritten
    if (lag === undefined) return
    this.#unwritten = undefined

    try {
      await this.#disk.replaceFile(LAG_FILE, CODEC.encode({ version: VERSION, ...lag }))
      this.#hasWarned = false
    } catch (error) {
      if (this.#hasWarned) return
      this.#hasWarned = true
      const fields = { reason: errorMessage(error) }
      this.#dependencies.log.warn('standby lag not stored: after a restart this node reports a longer lag', fields)
    }
  }
}
