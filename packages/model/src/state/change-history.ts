/**
 * The recent changes of the cluster's objects. The history is part of the metadata, so Raft replicates it and snapshots
 * store it (decision 0151). No decision reads it, and the state hash omits it.
 *
 * CHANGES-1 Nodes that have applied the same log have the same history, whether they replayed it or restored a snapshot.
 * CHANGES-2 Each section has a limit in entries and bytes, and an entry displaces only entries of its own section.
 * CHANGES-3 A full section drops the oldest entries of the vhosts that have more than an equal share.
 * CHANGES-4 An entry that is reported again is stored once. It can only add its number of messages.
 * CHANGES-5 An entry from the losing side of a partition is inserted by its time, so it displaces no newer entry first.
 */
import type { ChangeEntry } from '../schema/change-entry.ts'

/** A smaller entry counts as this many bytes, so one budget limits both the entries and their bytes. */
const ENTRY_BYTES_MIN = 256
/** The numbers, codes and field headers of an encoded entry. */
const FIXED_BYTES = 96
/**
 * Together 10,000 entries and 2.56 MB, which every snapshot of the metadata may have to write. They take at most 8 MiB
 * of heap, under 5 % of the smallest supported node's watermark, so no memory account is charged.
 */
const ENTRIES_MAX = { removals: 4_000, others: 4_000, temporary: 1_000, failures: 1_000 } as const
/** A full section is trimmed to this part, so that one pass over it serves many additions. */
const TRIMMED_PART = 7 / 8

export interface StoredChange {
  readonly entry: ChangeEntry
  /** The Raft index of the command that added the entry. */
  readonly index: number
  readonly bytes: number
}

export class ChangeHistory {
  readonly #sections = {
    removals: new Section(ENTRIES_MAX.removals),
    others: new Section(ENTRIES_MAX.others),
    temporary: new Section(ENTRIES_MAX.temporary),
    failures: new Section(ENTRIES_MAX.failures),
  }

  /** A copy, by section and then oldest first. Adding them in this order restores the history. */
  all(): StoredChange[] {
    return Object.values(this.#sections).flatMap(({ changes }) => changes)
  }

  add(entry: ChangeEntry, index: number): void {
    this.#sectionOf(entry).add({ entry, index, bytes: bytesOf(entry) })
  }

  /** CHANGES-4. O(entries of two sections). */
  addOnce(entry: ChangeEntry, index: number): void {
    // The number of messages can decide the section, and only one of the two reports may have it.
    const candidates = [entry.messages, undefined, 1].map((messages) => this.#sectionOf({ ...entry, messages }))
    for (const section of new Set(candidates)) {
      const at = section.changes.findLastIndex((stored) => isSameChange(stored.entry, entry))
      const known = section.changes[at]
      if (known === undefined) continue

      const counted = { ...known, entry: { ...known.entry, messages: known.entry.messages ?? entry.messages } }
      const target = this.#sectionOf(counted.entry)
      if (target === section) section.changes[at] = counted
      else {
        section.remove(at)
        target.add(counted)
      }
      return
    }

    const change = { entry, index, bytes: bytesOf(entry) }
    if (entry.isOfLosingSide === true) this.#sectionOf(entry).insertByTime(change)
    else this.#sectionOf(entry).add(change)
  }

  /** The time of the last recorded deletion of each vhost. O(removals). */
  vhostDeletionTimes(): ReadonlyMap<string, number> {
    const deletions = this.#sections.removals.changes.filter(({ entry }) => isVhostDeletion(entry))
    return new Map(deletions.map(({ entry }) => [entry.name, entry.atMs]))
  }

  /** O(entries). */
  markVhostDeleted(vhost: string): void {
    for (const { changes } of Object.values(this.#sections)) {
      changes.forEach((known, at) => {
        if (known.entry.vhost === vhost) changes[at] = { ...known, entry: { ...known.entry, isOfDeletedVhost: true } }
      })
    }
  }

  /** Deletions and purges have their own section, so that an import of many definitions does not displace them. */
  #sectionOf({ error, isTemporary, isDurable, action, kind, cause, messages }: ChangeEntry): Section {
    const sections = this.#sections
    if (error !== undefined) return sections.failures
    // A persistent MQTT session, or a durable queue with an expiry, is temporary although its messages are not.
    if (isDurable === true && cause === undefined && (messages ?? 0) > 0) return sections.removals
    // Some applications purge an empty queue in a loop.
    if (isTemporary === true || (action === 'purge' && messages === 0)) return sections.temporary
    // Applications that route by bindings remove them as often as they add them.
    const isRemoval = action === 'purge' || (action === 'delete' && kind !== 'binding')
    return isRemoval ? sections.removals : sections.others
  }
}

export function isVhostDeletion({ action, kind, error }: ChangeEntry): boolean {
  return action === 'delete' && kind === 'vhost' && error === undefined
}

class Section {
  changes: StoredChange[] = []
  readonly #bytesMax: number
  #bytes = 0

  constructor(entriesMax: number) {
    this.#bytesMax = entriesMax * ENTRY_BYTES_MIN
  }

  add(change: StoredChange): void {
    this.changes.push(change)
    this.#grow(change.bytes)
  }

  /** CHANGES-5. Other entries are appended, so that a node with a slow clock does not lose its entries first. */
  insertByTime(change: StoredChange): void {
    const before = this.changes.findLastIndex(({ entry }) => entry.atMs <= change.entry.atMs)
    this.changes.splice(before + 1, 0, change)
    this.#grow(change.bytes)
  }

  remove(at: number): void {
    for (const { bytes } of this.changes.splice(at, 1)) this.#bytes -= bytes
  }

  #grow(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes > this.#bytesMax) this.#trim(this.#bytesMax * TRIMMED_PART)
  }

  #trim(targetBytes: number): void {
    // Temporary queues cause a trim every few hundred commands, and they are usually in one vhost.
    const firstVhost = this.changes[0]?.entry.vhost
    if (this.changes.every(({ entry }) => entry.vhost === firstVhost)) {
      let count = 0
      for (; this.#bytes > targetBytes; count += 1) this.#bytes -= (this.changes[count] as StoredChange).bytes // Within bounds.
      this.changes = this.changes.slice(count)
      return
    }

    const byVhost = new Map<string, number>()
    for (const { entry, bytes } of this.changes) byVhost.set(entry.vhost, (byVhost.get(entry.vhost) ?? 0) + bytes)
    const share = equalShare([...byVhost.values()], targetBytes)
    const kept: StoredChange[] = []
    for (const change of this.changes) {
      const { vhost } = change.entry
      const used = this.#bytes > targetBytes ? (byVhost.get(vhost) ?? 0) : 0
      if (used > share) {
        byVhost.set(vhost, used - change.bytes)
        this.#bytes -= change.bytes
      } else kept.push(change)
    }
    this.changes = kept
  }
}

/** The most that each user of `total` may keep, if the smaller users keep all that they have. */
function equalShare(used: readonly number[], total: number): number {
  let left = total
  for (const [at, bytes] of used.toSorted((one, other) => one - other).entries()) {
    const share = left / (used.length - at)
    if (bytes > share) return share
    left -= bytes
  }
  return total
}

function bytesOf({ node, vhost, name, related = '', detail = '', actor }: ChangeEntry): number {
  const by = actor === undefined ? '' : actor.user + actor.protocol + actor.address + actor.connection + actor.client
  return Math.max(ENTRY_BYTES_MIN, FIXED_BYTES + Buffer.byteLength(node + vhost + name + related + detail + by))
}

function isSameChange(one: ChangeEntry, other: ChangeEntry): boolean {
  return (
    one.atMs === other.atMs &&
    one.serial === other.serial &&
    one.node === other.node &&
    one.action === other.action &&
    one.kind === other.kind &&
    one.vhost === other.vhost &&
    one.name === other.name &&
    one.related === other.related &&
    one.detail === other.detail
  )
}
