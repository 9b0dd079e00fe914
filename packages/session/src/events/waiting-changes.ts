import type { ChangeEntry } from '@warren/model'

/** The entries that wait to be recorded. A full list makes space at the expense of the share with the most entries. */
export class WaitingChanges {
  readonly #entriesMax: number
  #entries: ChangeEntry[] = []
  readonly #countByShare = new Map<string, number>()

  constructor(entriesMax: number) {
    this.#entriesMax = entriesMax
  }

  /** Oldest first. */
  get entries(): readonly ChangeEntry[] {
    return this.#entries
  }

  /** Returns the entry that was dropped, if any: the given one, or the newest of a larger share. */
  add(entry: ChangeEntry): ChangeEntry | undefined {
    const dropped = this.#entries.length < this.#entriesMax ? undefined : this.#displacedBy(entry)
    if (dropped === entry) return dropped
    if (dropped !== undefined) this.remove([dropped])
    this.#entries.push(entry)
    this.#count(entry, 1)
    return dropped
  }

  /** Ignores the entries that are not in the list. */
  remove(entries: readonly ChangeEntry[]): void {
    const removed = new Set(entries)
    for (const entry of this.#entries) if (removed.has(entry)) this.#count(entry, -1)
    this.#entries = this.#entries.filter((entry) => !removed.has(entry))
  }

  #displacedBy(entry: ChangeEntry): ChangeEntry {
    let largest: string | undefined
    let countMax = (this.#countByShare.get(shareOf(entry)) ?? 0) + 1
    for (const [share, count] of this.#countByShare) if (count > countMax) [largest, countMax] = [share, count]
    if (largest === undefined) return entry
    return this.#entries.findLast((each) => shareOf(each) === largest) ?? entry
  }

  #count(entry: ChangeEntry, step: number): void {
    const share = shareOf(entry)
    const count = (this.#countByShare.get(share) ?? 0) + step
    if (count === 0) this.#countByShare.delete(share)
    else this.#countByShare.set(share, count)
  }
}

/** Each vhost has one share for requests, and one for automatic deletions. */
function shareOf({ vhost, cause }: ChangeEntry): string {
  return `${cause === undefined ? 'requested' : 'automatic'} ${vhost}`
}
