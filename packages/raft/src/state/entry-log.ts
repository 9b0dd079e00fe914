/**
 * The log in memory: a base, which a snapshot covers, and the entries after it.
 *
 * base <= applied <= min(committed, stable), and stable <= last. On a follower, committed may exceed stable.
 *
 * `stable` is the last index that the host has persisted. Later entries go into the next Ready. A truncation lowers
 * both `stable` and the index that the Ready in flight is about to make stable (`#persistingTo`).
 */
import { assert, present } from '@warren/kernel'
import { type Configuration, isVoter, type PeerId } from '../protocol/configuration.ts'
import type { Entry, Snapshot } from '../protocol/message.ts'

const ENTRY_OVERHEAD_BYTES = 64 // The approximate overhead of an entry in memory and in messages.

/**
 * A literal would share its hidden class with others that begin with `index`. V8 deprecates that class at the first large
 * message index, and then deoptimises the readers of an older object again and again.
 */
class IndexedConfiguration {
  readonly index: number
  readonly configuration: Configuration

  constructor(index: number, configuration: Configuration) {
    this.index = index
    this.configuration = configuration
  }
}

export class EntryLog {
  #baseIndex: number
  #baseTerm: number
  #entries: Entry[] = []
  #stableIndex: number
  #persistingTo = 0
  #commitIndex: number
  #appliedIndex: number
  #bytes = 0
  /** Ascending by index. The first is the configuration at the base, and the last is the active one. */
  #configurations: IndexedConfiguration[]

  constructor(options: {
    baseIndex: number
    baseTerm: number
    configuration: Configuration
    entries: readonly Entry[]
    commitIndex: number
    appliedIndex: number
  }) {
    this.#baseIndex = options.baseIndex
    this.#baseTerm = options.baseTerm
    this.#configurations = [new IndexedConfiguration(options.baseIndex, options.configuration)]
    this.#commitIndex = options.baseIndex
    this.#appliedIndex = Math.max(options.appliedIndex, options.baseIndex)
    this.#stableIndex = options.baseIndex
    this.append(options.entries)
    this.#stableIndex = this.lastIndex
    this.#commitIndex = Math.max(Math.min(options.commitIndex, this.lastIndex), this.#appliedIndex)
    assert(this.#appliedIndex <= this.lastIndex, 'more was applied than the log holds')
  }

  get firstIndex(): number {
    return this.#baseIndex + 1
  }

  get lastIndex(): number {
    return this.#baseIndex + this.#entries.length
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#baseTerm
  }

  get stableIndex(): number {
    return this.#stableIndex
  }

  get commitIndex(): number {
    return this.#commitIndex
  }

  get appliedIndex(): number {
    return this.#appliedIndex
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The active configuration: the latest in the log, whether committed or not (dissertation §4.1). */
  get configuration(): Configuration {
    return present(this.#configurations.at(-1)).configuration
  }

  get configurationIndex(): number {
    return present(this.#configurations.at(-1)).index
  }

  /**
   * Whether `peer` is a voter in the committed configuration or a later one. A leader that made itself a learner
   * and crashed may be the only server with that entry. Unless it campaigns again, no leader can be elected
   * (dissertation §4.2.2).
   */
  mayLead(peer: PeerId): boolean {
    for (let i = this.#configurations.length - 1; i >= 0; i -= 1) {
      const placed = present(this.#configurations[i])
      if (isVoter(placed.configuration, peer)) return true
      if (placed.index <= this.#commitIndex) return false
    }
    return false
  }

  /** `index` must be at or after the base. O(configurations in the log). */
  configurationAt(index: number): Configuration {
    assert(index >= this.#baseIndex && index <= this.lastIndex, 'index outside the log')
    let found = present(this.#configurations[0])
    for (const placed of this.#configurations) if (placed.index <= index) found = placed
    return found.configuration
  }

  /** Undefined if `index` is before the base or after the last entry. */
  termAt(index: number): number | undefined {
    if (index === this.#baseIndex) return this.#baseTerm
    return this.#entries[index - this.#baseIndex - 1]?.term
  }

  /** Whether a log that ends with this index and term is at least as up to date as this log (Raft §5.4.1). */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)
  }

  /** The entries must continue the log without a gap. */
  append(entries: readonly Entry[]): void {
    let { lastIndex, lastTerm } = this
    // At startup this loop handles thousands of entries in unoptimised code, where an iterator would double the time.
    for (let i = 0; i < entries.length; i += 1) {
      const entry = entries[i] as Entry // Within bounds.
      assert(entry.index === lastIndex + 1, 'a gap in the log')
      assert(entry.term >= lastTerm, 'terms in a log never fall')
      lastIndex = entry.index
      lastTerm = entry.term
      this.#entries.push(entry)
      this.#bytes += entryBytes(entry)
      if (entry.kind === 'configuration') {
        this.#configurations.push(new IndexedConfiguration(entry.index, present(entry.configuration)))
      }
    }
  }

  /** Raft §5.3: keeps matching entries, drops a conflicting tail and adds the rest. The previous entry must match. */
  merge(entries: readonly Entry[]): void {
    for (let i = 0; i < entries.length; i += 1) {
      const entry = present(entries[i])
      if (this.termAt(entry.index) === entry.term) continue
      if (entry.index <= this.lastIndex) this.truncateFrom(entry.index)
      this.append(i === 0 ? entries : entries.slice(i))
      return
    }
  }

  truncateFrom(index: number): void {
    assert(index > this.#commitIndex, 'a committed entry is never removed')
    for (const entry of this.#entries.splice(index - this.#baseIndex - 1)) this.#bytes -= entryBytes(entry)
    this.#stableIndex = Math.min(this.#stableIndex, index - 1)
    this.#persistingTo = Math.min(this.#persistingTo, index - 1)
    while (present(this.#configurations.at(-1)).index >= index) this.#configurations.pop()
  }

  /** Returns the entries from `from` to `to` inclusive, up to `bytesMax`, but at least one if the range has any. */
  slice(from: number, to: number, bytesMax: number): readonly Entry[] {
    assert(from >= this.firstIndex, 'entry compacted away')
    const start = from - this.#baseIndex - 1
    const endMax = Math.min(to - this.#baseIndex, this.#entries.length)
    let end = start
    let bytes = 0
    while (end < endMax) {
      bytes += entryBytes(present(this.#entries[end]))
      if (bytes > bytesMax && end > start) break
      end += 1
    }
    return this.#entries.slice(start, end)
  }

  /** Bytes of the entries in (after, to]. */
  bytesBetween(after: number, to: number): number {
    let bytes = 0
    for (let index = after + 1; index <= to; index += 1) {
      bytes += entryBytes(present(this.#entries[index - this.#baseIndex - 1]))
    }
    return bytes
  }

  /** The highest index up to `index` with a term of at most `term`. A log with that entry cannot match beyond it. */
  agreementHint(index: number, term: number): number {
    let candidate = Math.min(index, this.lastIndex)
    while (candidate > this.#baseIndex && present(this.termAt(candidate)) > term) candidate -= 1
    return candidate
  }

  /** Raises the commit index, at most to the last index. Returns whether it changed. */
  commitTo(index: number): boolean {
    const target = Math.min(index, this.lastIndex)
    if (target <= this.#commitIndex) return false
    this.#commitIndex = target
    return true
  }

  /** Returns the entries that are not persisted yet and marks them as in flight. */
  takeUnstable(): readonly Entry[] {
    this.#persistingTo = this.lastIndex
    return this.#entries.slice(this.#stableIndex - this.#baseIndex)
  }

  get hasUnstable(): boolean {
    return this.#stableIndex < this.lastIndex
  }

  /** Marks the entries from `takeUnstable` as stable, except those truncated since. */
  persisted(): void {
    if (this.#persistingTo > this.#stableIndex) this.#stableIndex = this.#persistingTo
  }

  /** Returns up to `entriesMax` entries that are committed, persisted and not yet applied. */
  applicable(entriesMax: number): readonly Entry[] {
    const to = Math.min(this.#commitIndex, this.#stableIndex, this.#appliedIndex + entriesMax)
    if (to <= this.#appliedIndex) return []
    return this.#entries.slice(this.#appliedIndex - this.#baseIndex, to - this.#baseIndex)
  }

  applied(index: number): void {
    assert(index >= this.#appliedIndex && index <= this.#commitIndex, 'applied out of order')
    this.#appliedIndex = index
  }

  /** Drops the entries up to `index`, which must be applied. */
  compact(index: number): void {
    assert(index <= this.#appliedIndex, 'only what is applied can be compacted')
    if (index <= this.#baseIndex) return
    const term = present(this.termAt(index))
    const configuration = this.configurationAt(index)
    for (const entry of this.#entries.splice(0, index - this.#baseIndex)) this.#bytes -= entryBytes(entry)
    this.#baseIndex = index
    this.#baseTerm = term
    this.#configurations = [
      new IndexedConfiguration(index, configuration),
      ...this.#configurations.filter((placed) => placed.index > index),
    ]
  }

  /** Replaces the log with a snapshot from the leader. The host must still persist and apply it. */
  restore(snapshot: Snapshot): void {
    assert(snapshot.index > this.#commitIndex, 'a snapshot never undoes a commit')
    this.#entries = []
    this.#bytes = 0
    this.#baseIndex = snapshot.index
    this.#baseTerm = snapshot.term
    this.#stableIndex = snapshot.index
    this.#persistingTo = 0
    this.#commitIndex = snapshot.index
    this.#configurations = [new IndexedConfiguration(snapshot.index, snapshot.configuration)]
  }
}

/** The size that counts against the limits. */
export function entryBytes(entry: Entry): number {
  return entry.data.length + ENTRY_OVERHEAD_BYTES
}
