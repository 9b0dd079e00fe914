/**
 * The deduplication ids of one queue and scope, each with the index of its message. They are stored as notes, so the
 * log and the mirrors have them, and the next leader continues with them.
 *
 * DEDUP-1 The note of an id precedes its message, in the log and in the replication session. So a message never exists
 * without its id. An id may exist without its message if the end of the log or session was lost; its index is then
 * above the last one, and it is void. The ids that a mirror receives at the start of a session are `sure`: valid
 * whatever their index, because their messages may have been consumed long ago. The mirror stores the sure id of a
 * queued message only after that message (`WithheldIds`).
 * DEDUP-2 An id is as durable as its message: a restart voids the ids of transient messages.
 * DEDUP-3 There are never more notes than ids, except after `recycle`. A new id reuses the slot of an expired one, or
 * of the oldest one at the limit.
 * DEDUP-4 After a purge, an older id counts only while its message is still in the queue. One note records the purged
 * index.
 */

import { type Log, type LogIndex, NumberRing, type VhostName } from '@warren/kernel'
import type { Account, Lease } from '@warren/resources'
import { VhostLeases } from '@warren/resources'
import { NOTES, type Note } from '../records/notes/note-kinds.ts'

/** Each id takes about 400 bytes of memory, plus twice its length. */
const IDS_MAX = 1_000_000
/** The expiry time of an id that is remembered until the limit evicts it. */
export const FOR_EVER = Number.POSITIVE_INFINITY
/** Each new id checks this many of the oldest for expiry. With more than one, the number of ids can shrink. */
const EXPIRY_CHECKS = 2
/** The keys of this many slots are kept, because a new string must be flattened and hashed at each use. */
const CACHED_KEYS_MAX = 4_096

const TRANSIENT = '~'
const SURE = '+'

export interface RememberedId {
  readonly id: string
  /** The index of the id's message. */
  readonly index: LogIndex
  /** The expiry time: milliseconds since 1970, 0 or `FOR_EVER`. */
  readonly untilMs: number
  readonly isTransient: boolean
  /** The id is valid without a message (DEDUP-1). */
  readonly isSure?: boolean
}

/** The state of the queue when it was opened here. */
export interface OpenedState {
  readonly lastIndex: number
  /** The queue was recovered from the log, so its transient messages are gone. */
  readonly isRestart: boolean
}

export interface RememberingQueue {
  readonly notes: { get(key: string): string | undefined; startingWith(prefix: string): readonly Note[] }
  note(key: string, text: string): void
  holds(index: LogIndex): boolean
}

export class RememberedIds {
  readonly #queue: RememberingQueue
  readonly #scope: string
  /** An id counts for as long as its message is in the queue, even after its expiry time. */
  readonly #isWhileStored: boolean
  readonly #slots = new Map<string, number>()
  /** Slots, the oldest id first. */
  readonly #order = new NumberRing()
  readonly #free: number[] = []
  /** The slots of recycled ids, whose notes still exist. */
  readonly #recycled: number[] = []
  readonly #keys: string[] = []
  #slotCount = 0
  /** The index of the last purge (DEDUP-4), and the number of stored ids up to it. */
  #voidTo = 0
  #voidCount = 0

  /** The ids of different scopes are independent. */
  constructor(queue: RememberingQueue, scope: string, isWhileStored: boolean) {
    this.#queue = queue
    this.#scope = scope
    this.#isWhileStored = isWhileStored
  }

  get size(): number {
    return this.#order.size - this.#voidCount
  }

  /**
   * Restores the ids from this scope's notes when the queue is opened, and deletes the void ones (DEDUP-1, DEDUP-2).
   */
  recall(notes: readonly IdNote[], { lastIndex, isRestart }: OpenedState): void {
    const slots = new Set<number>()
    this.#voidTo = this.#isWhileStored ? Number(this.#queue.notes.get(NOTES.idsVoid) ?? 0) : 0
    for (const { slot, text } of notes.toSorted(
      (one, other) => parseIdNote(one.text).index - parseIdNote(other.text).index,
    )) {
      const { index, id, isTransient, isSure } = parseIdNote(text)
      this.#slotCount = Math.max(this.#slotCount, slot + 1)
      if ((index > lastIndex && !isSure) || (isRestart && isTransient)) {
        this.#queue.note(this.#key(slot), '')
        continue
      }
      slots.add(slot)
      if (index <= this.#voidTo) this.#voidCount += 1
      this.#order.push(slot)
      this.#slots.set(id, slot)
    }
    for (let slot = 0; slot < this.#slotCount; slot += 1) if (!slots.has(slot)) this.#free.push(slot)
  }

  has(id: string, nowMs: number): boolean {
    const slot = this.#slots.get(id)
    return slot !== undefined && this.#isStanding(slot, nowMs)
  }

  /** Whether the id's message has this index or a lower one. */
  isUpTo(id: string, index: number): boolean {
    const slot = this.#slots.get(id)
    return slot !== undefined && parseIdNote(this.#textOf(slot)).index <= index
  }

  *standing(nowMs: number): Iterable<RememberedId> {
    for (const slot of this.#slots.values()) if (this.#isStanding(slot, nowMs)) yield parseIdNote(this.#textOf(slot))
  }

  /** Records the id of the message that is enqueued next. If `idsMax` is undefined, only `IDS_MAX` applies. */
  take({ id, index, untilMs, isTransient, isSure }: RememberedId, idsMax: number | undefined, nowMs: number): void {
    const slot = this.#vacate(idsMax, nowMs)
    this.#order.push(slot)
    this.#slots.set(id, slot)
    this.#queue.note(
      this.#key(slot),
      `${isSure === true ? SURE : ''}${isTransient ? TRANSIENT : ''}${index} ${untilMs === FOR_EVER ? '-' : untilMs} ${id}`,
    )
  }

  /**
   * The queue was purged. The ids up to `index` are accepted again, except those of unacknowledged messages. O(ids),
   * unless the purge `isWhole` and so covers every id.
   */
  purged(index: number, isWhole = true): void {
    if (this.#order.size === 0 || (!isWhole && index <= this.#voidTo)) return
    this.#voidTo = index
    this.#voidCount = this.#order.size
    for (let at = 0; !isWhole && at < this.#order.size; at += 1) {
      if (parseIdNote(this.#textOf(this.#order.at(at))).index > index) this.#voidCount -= 1
    }
    this.#queue.note(NOTES.idsVoid, String(index))
  }

  /**
   * Forgets the ids, but leaves their notes for the next ids to overwrite, which halves the writes. A note that remains
   * is deleted by the next call. It must do no harm if a later leader recalls it.
   */
  recycle(): void {
    this.#deleteRecycled()
    while (this.#order.size > 0) this.#recycled.push(this.#order.shift())
    this.#slots.clear()
  }

  /** As `recycle`, for some of the ids. O(ids). */
  recycleIf(isObsolete: (id: string) => boolean): void {
    this.#deleteRecycled()
    for (let left = this.#order.size; left > 0; left -= 1) {
      const slot = this.#order.shift()
      const { id, index } = parseIdNote(this.#textOf(slot))
      if (!isObsolete(id)) {
        this.#order.push(slot)
        continue
      }
      if (index <= this.#voidTo) this.#voidCount -= 1
      if (this.#slots.get(id) === slot) this.#slots.delete(id)
      this.#recycled.push(slot)
    }
  }

  clear(): void {
    this.#deleteRecycled()
    if (this.#voidTo > 0) this.#queue.note(NOTES.idsVoid, '')
    this.#voidTo = 0
    this.#voidCount = 0
    while (this.#order.size > 0) this.#queue.note(this.#key(this.#order.shift()), '')
    this.#slots.clear()
    this.#free.length = 0
    this.#slotCount = 0
  }

  #deleteRecycled(): void {
    for (const slot of this.#recycled.splice(0)) {
      this.#queue.note(this.#key(slot), '')
      this.#free.push(slot)
    }
  }

  /** Returns the slot for a new id (DEDUP-3). */
  #vacate(idsMax: number | undefined, nowMs: number): number {
    const order = this.#order
    let vacant: number | undefined
    for (let looked = 0; looked < EXPIRY_CHECKS && order.size > 0; looked += 1) {
      const slot = order.at(0)
      if (order.size < Math.min(idsMax ?? IDS_MAX, IDS_MAX) && this.#isStanding(slot, nowMs)) {
        if (idsMax !== undefined) break
        order.push(order.shift()) // Later ids may have expired, and without a limit the order does not matter.
        continue
      }
      order.shift()
      const { id, index } = parseIdNote(this.#textOf(slot))
      if (index <= this.#voidTo) this.#voidCount -= 1
      if (this.#slots.get(id) === slot) this.#slots.delete(id)
      if (vacant === undefined) vacant = slot
      else {
        this.#queue.note(this.#key(slot), '')
        this.#free.push(slot)
      }
    }
    vacant ??= this.#recycled.pop() ?? this.#free.pop()
    if (vacant !== undefined) return vacant
    this.#slotCount += 1
    return this.#slotCount - 1
  }

  #isStanding(slot: number, nowMs: number): boolean {
    const { untilMs, index } = parseIdNote(this.#textOf(slot))
    return (untilMs > nowMs && index > this.#voidTo) || (this.#isWhileStored && this.#queue.holds(index))
  }

  #textOf(slot: number): string {
    return this.#queue.notes.get(this.#key(slot)) ?? ''
  }

  #key(slot: number): string {
    const key = this.#keys[slot] ?? `${NOTES.id}${slot} ${this.#scope}`
    if (slot === this.#keys.length && slot < CACHED_KEYS_MAX) this.#keys.push(key)
    return key
  }
}

interface IdNote {
  readonly slot: number
  readonly text: string
}

/** The notes of ids, by scope. */
export function idNotes(queue: Pick<RememberingQueue, 'notes'>): ReadonlyMap<string, readonly IdNote[]> {
  const scopes = new Map<string, IdNote[]>()
  for (const [key, text] of queue.notes.startingWith(NOTES.id)) {
    const [, slot, scope = ''] = key.split(' ')
    const notes = scopes.get(scope)
    const note = { slot: Number(slot), text }
    if (notes === undefined) scopes.set(scope, [note])
    else notes.push(note)
  }
  return scopes
}

/** Marks an id as sure for the start of a replication session (DEDUP-1). Other notes are returned unchanged. */
export function sureNote(note: Note): Note {
  const [key, text] = note
  return !key.startsWith(NOTES.id) || text.startsWith(SURE) ? note : [key, SURE + text]
}

/** The note for a replica that logs transient messages too, so that a restart must not invalidate their ids. */
export function durableNote(note: Note): Note {
  const [key, text] = note
  if (!key.startsWith(NOTES.id)) return note
  const at = text.startsWith(SURE) ? SURE.length : 0
  return text.startsWith(TRANSIENT, at) ? [key, text.slice(0, at) + text.slice(at + TRANSIENT.length)] : note
}

/** Undefined for a note that is not an id. */
export function idOfNote([key, text]: Note): RememberedId | undefined {
  return key.startsWith(NOTES.id) && text !== '' ? parseIdNote(text) : undefined
}

/** The keys of the ids that a restart invalidates (DEDUP-2). */
export function transientIdKeys(notes: RememberingQueue['notes']): readonly string[] {
  return notes.startingWith(NOTES.id).flatMap(([key, text]) => (parseIdNote(text).isTransient ? [key] : []))
}

function parseIdNote(text: string): RememberedId & { readonly isSure: boolean } {
  const isSure = text.startsWith(SURE)
  const start = isSure ? 1 : 0
  const isTransient = text.startsWith(TRANSIENT, start)
  const afterIndex = text.indexOf(' ')
  const afterTime = text.indexOf(' ', afterIndex + 1)
  const until = text.slice(afterIndex + 1, afterTime)
  return {
    index: Number(text.slice(isTransient ? start + 1 : start, afterIndex)) as LogIndex, // As `take` wrote it.
    isTransient,
    isSure,
    untilMs: until === '-' ? FOR_EVER : Number(until),
    id: text.slice(afterTime + 1),
  }
}

/** The ids are measured again after this many new ones. */
const IDS_BETWEEN = 1024
/** Ids stay at their limit for good, so the rest of the share is left for the publisher names and offsets of streams. */
const IDS_PART = 0.9

/** The memory of the ids that are remembered now. */
export interface IdBytes {
  /** The ids of the open and dormant queues that this node leads. */
  readonly byVhost: ReadonlyMap<VhostName, number>
  /** The ids of replicas, which their leaders have admitted. */
  readonly otherBytes: number
}

/**
 * Charges the ids of all queues and mirrors on a node, whatever their settings. While their share is used up, a new id
 * replaces the oldest one of its queue, first in the vhost that has the most. The ids are measured, because their notes
 * pass between a queue and its mirror.
 */
export class IdBudget {
  readonly #measure: () => IdBytes
  readonly #account: Account
  readonly #log: Log
  readonly #lease: Lease
  readonly #vhostLeases: VhostLeases
  #maxBytes = Number.POSITIVE_INFINITY
  #left = IDS_BETWEEN
  #isSpent = false

  constructor(measure: () => IdBytes, account: Account, log: Log) {
    this.#measure = measure
    this.#account = account
    this.#lease = account.lease('deduplication')
    this.#vhostLeases = new VhostLeases(account, 'deduplication')
    this.#log = log
  }

  /** Whether the limit is reached for the vhost. Must be called once for each new id. */
  isSpent(vhost: VhostName): boolean {
    this.#left -= 1
    if (this.#left <= 0) this.update()
    if (!this.#isSpent) return false

    const { node } = this.#account
    return node.shares.deduplication.bytes > node.vhost(vhost).withOverdraft('deduplication', this.#maxBytes)
  }

  /** Call it periodically too, because mirrors gain ids and deleted queues lose theirs. */
  update(): void {
    // The ids are stored already, so their memory cannot be refused.
    const { byVhost, otherBytes } = this.#measure()
    this.#vhostLeases.resizeAllAdmitted(byVhost)
    this.#lease.resizeAdmitted(otherBytes)
    this.#left = IDS_BETWEEN

    // The full limit, because an evicted id is lost, and a shortage that other uses cause may be brief.
    const share = this.#account.node.shares.deduplication
    const maxBytes = Math.floor(share.fullLimitBytes * IDS_PART)
    if (share.bytes > maxBytes && !this.#isSpent)
      this.#log.warn('too many deduplication ids on this node: forgetting the oldest early', { maxBytes })
    this.#isSpent = share.bytes > maxBytes
    this.#maxBytes = maxBytes
  }
}
