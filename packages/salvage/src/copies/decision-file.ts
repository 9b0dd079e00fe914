/**
 * The file `kept-aside/decisions`: this node's copies on which a decision was taken, as they were at that time. A record
 * outlives its copy's messages, for the other replicas that return later (SAVED-2 in saved-copy.ts).
 */
import type { Disk, Log } from '@warren/kernel'
import { parseJson } from '@warren/model'
import { isSavedCopy, type SavedCopy } from './saved-copy.ts'

const FOLDER = 'kept-aside'
const FILE = 'decisions'
const FORMAT_VERSION = 1

export class DecisionFile {
  readonly #disk: Disk
  #records: ReadonlyMap<string, SavedCopy>
  #lastWrite: Promise<unknown> = Promise.resolve()

  private constructor(disk: Disk, records: readonly SavedCopy[]) {
    this.#disk = disk
    this.#records = new Map(records.map((record) => [record.id, record]))
  }

  /** An unreadable file counts as empty, so the messages are kept until an operator decides again. */
  static async open(dataDirectory: Disk, log: Log): Promise<DecisionFile> {
    const disk = await dataDirectory.subdirectory(FOLDER)
    const bytes = await disk.readFile(FILE)
    if (bytes === undefined) return new DecisionFile(disk, [])

    const json = parseJson(new TextDecoder().decode(bytes)) as { formatVersion?: unknown; copies?: unknown } | undefined
    const copies = json?.formatVersion === FORMAT_VERSION ? json.copies : undefined
    if (Array.isArray(copies) && copies.every(isSavedCopy)) return new DecisionFile(disk, copies)
    log.error('salvage: unreadable file: decide again to republish or discard the saved messages', {
      file: `${FOLDER}/${FILE}`,
    })
    return new DecisionFile(disk, [])
  }

  /** By the id of the copy. Has only what is on disk. */
  get records(): ReadonlyMap<string, SavedCopy> {
    return this.#records
  }

  /** Applies `edit` to the records once all earlier changes are written. Nothing changes if the write fails. */
  change(edit: (records: Map<string, SavedCopy>) => void): Promise<void> {
    const write = async (): Promise<void> => {
      const records = new Map(this.#records)
      edit(records)
      if (records.size > 0) {
        const json = { formatVersion: FORMAT_VERSION, copies: [...records.values()] }
        await this.#disk.replaceFile(FILE, new TextEncoder().encode(JSON.stringify(json)))
      } else if (this.#records.size > 0) await this.#disk.remove(FILE)
      this.#records = records
    }
    const written = this.#lastWrite.then(write, write)
    this.#lastWrite = written
    return written
  }

  /** Resolves once no write is in progress. The callers of `change` receive the errors. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#lastWrite])
  }
}
