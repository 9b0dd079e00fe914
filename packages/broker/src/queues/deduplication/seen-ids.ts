/**
 * Ids that a queue has taken, each with the index of its message, as notes of the queue: so mirrors and log keep them, and whoever leads next
 * goes on with them.
 *
 * S1 The note of an id stands in front of its message, in the log and in the replication session to mirrors. So a message is never there without its id. An
 *    id may be there without its message, where the end of a log or a replication session was lost: its index is beyond the last one there, and it is void.
 *    The ids that a mirror receives when its replication session begins are `sure`: valid whatever their index, because their messages may have been
 *    consumed long ago. The mirror stores a sure id of a live message only after that message (`WithheldIds`).
 * S2 An id is as durable as its message: that of a transient one is void after a restart, as the message is gone.
 * S3 There are as many notes as ids at the most: a new id takes the place of one that is over, or of the oldest once there is no room.
 * S4 After a purge an id stands for a message that is still there, and for nothing else: one note says up to which index.
 */
import { type Log, type LogIndex, NumberRing } from '@warren/kernel'
import type { Note } from '../notes/queue-notes.ts'

const PREFIX = 'id '
/** S4. */
const VOID = 'ids-void'
/** Each takes some 400 octets of memory, and its own length twice. */
const IDS_MAX = 1_000_000
/** Instead of a time: as long as there is room. */
export const FOR_EVER = Number.POSITIVE_INFINITY
/** Of the oldest, with each new one: so that they become fewer again. */
const LOOKED_AT = 2

const TRANSIENT = '~'
const SURE = '+'

interface SeenId {
  readonly id: string
  /** Of its message. */
  readonly index: LogIndex
  /** A time, 0 or `FOR_EVER`. */
  readonly untilMs: number
  readonly isTransient: boolean
}

/** What the queue had when it was opened here. */
export interface SeenBefore {
  readonly lastIndex: number
  /** From the log alone: nobody has kept what was in memory. */
  readonly isRestart: boolean
}

export interface SeeingQueue {
  readonly notes: { get(key: string): string | undefined; startingWith(prefix: string): readonly Note[] }
  note(key: string, text: string): void
  holds(index: LogIndex): boolean
}

export class SeenIds {
  readonly #queue: SeeingQueue
  readonly #scope: string
  /** An id stands for its message as long as the queue has that, whatever its time. */
  readonly #isWhileHeld: boolean
  readonly #slots = new Map<string, number>()
  /** Slots, the oldest id first. */
  readonly #order = new NumberRing()
  readonly #free: number[] = []
  #slotCount = 0
  /** S4, and how many of those that are here it concerns. */
  #voidTo = 0
  #voidCount = 0

  /** `scope`: ids of one are nothing to the others. */
  constructor(queue: SeeingQueue, scope: string, isWhileHeld: boolean) {
    this.#queue = queue
    this.#scope = scope
    this.#isWhileHeld = isWhileHeld
  }

  get size(): number {
    return this.#order.size - this.#voidCount
  }

  /** When the queue is opened here: what the notes of this scope say. S1, S2. */
  recall(notes: readonly SeenNote[], { lastIndex, isRestart }: SeenBefore): void {
    const slots = new Set<number>()
    this.#voidTo = this.#isWhileHeld ? Number(this.#queue.notes.get(VOID) ?? 0) : 0
    for (const { slot, text } of notes.toSorted(
      (one, other) => readSeen(one.text).index - readSeen(other.text).index,
    )) {
      const { index, id, isTransient, isSure } = readSeen(text)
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

  /** The message with that id comes next, under `index`. `idsMax` undefined: as many as there is room for. */
  take({ id, index, untilMs, isTransient }: SeenId, idsMax: number | undefined, nowMs: number): void {
    const slot = this.#vacate(idsMax, nowMs)
    this.#order.push(slot)
    this.#slots.set(id, slot)
    this.#queue.note(
      this.#key(slot),
      `${isTransient ? TRANSIENT : ''}${index} ${untilMs === FOR_EVER ? '-' : untilMs} ${id}`,
    )
  }

  /** The queue is purged: what came up to `index` may come again, but for messages that somebody has. */
  purged(index: number): void {
    if (this.#order.size === 0) return
    this.#voidTo = index
    this.#voidCount = this.#order.size
    this.#queue.note(VOID, String(index))
  }

  clear(): void {
    if (this.#voidTo > 0) this.#queue.note(VOID, '')
    this.#voidTo = 0
    this.#voidCount = 0
    while (this.#order.size > 0) this.#queue.note(this.#key(this.#order.shift()), '')
    this.#slots.clear()
    this.#free.length = 0
    this.#slotCount = 0
  }

  /** S3. */
  #vacate(idsMax: number | undefined, nowMs: number): number {
    const order = this.#order
    let vacant: number | undefined
    for (let looked = 0; looked < LOOKED_AT && order.size > 0; looked += 1) {
      const slot = order.at(0)
      if (order.size < Math.min(idsMax ?? IDS_MAX, IDS_MAX) && this.#isStanding(slot, nowMs)) {
        if (idsMax !== undefined) break
        order.push(order.shift()) // Those behind it may be over, and there is no order to keep.
        continue
      }
      order.shift()
      const { id, index } = readSeen(this.#textOf(slot))
      if (index <= this.#voidTo) this.#voidCount -= 1
      if (this.#slots.get(id) === slot) this.#slots.delete(id)
      if (vacant === undefined) vacant = slot
      else {
        this.#queue.note(this.#key(slot), '')
        this.#free.push(slot)
      }
    }
    vacant ??= this.#free.pop()
    if (vacant !== undefined) return vacant
    this.#slotCount += 1
    return this.#slotCount - 1
  }

  #isStanding(slot: number, nowMs: number): boolean {
    const { untilMs, index } = readSeen(this.#textOf(slot))
    return (untilMs > nowMs && index > this.#voidTo) || (this.#isWhileHeld && this.#queue.holds(index))
  }

  #textOf(slot: number): string {
    return this.#queue.notes.get(this.#key(slot)) ?? ''
  }

  #key(slot: number): string {
    return `${PREFIX}${slot} ${this.#scope}`
  }
}

interface SeenNote {
  readonly slot: number
  readonly text: string
}

/** The notes of ids, by scope. */
export function seenNotes(queue: SeeingQueue): ReadonlyMap<string, readonly SeenNote[]> {
  const scopes = new Map<string, SeenNote[]>()
  for (const [key, text] of queue.notes.startingWith(PREFIX)) {
    const [, slot, scope = ''] = key.split(' ')
    const notes = scopes.get(scope)
    const note = { slot: Number(slot), text }
    if (notes === undefined) scopes.set(scope, [note])
    else notes.push(note)
  }
  return scopes
}

/** As its leader tells a mirror that begins: S1. Other notes stay as they are. */
export function sureNote(note: Note): Note {
  const [key, text] = note
  return !key.startsWith(PREFIX) || text.startsWith(SURE) ? note : [key, SURE + text]
}

/** Undefined for a note that is not an id. */
export function seenIdOf([key, text]: Note): SeenId | undefined {
  return key.startsWith(PREFIX) && text !== '' ? readSeen(text) : undefined
}

/** The keys of the ids that a restart invalidates (S2). */
export function transientIdKeys(notes: SeeingQueue['notes']): readonly string[] {
  return notes.startingWith(PREFIX).flatMap(([key, text]) => (readSeen(text).isTransient ? [key] : []))
}

function readSeen(text: string): SeenId & { readonly isSure: boolean } {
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

/** They take some 800 MB. */
const NODE_IDS_MAX = 2_000_000
/** They are counted anew after so many new ones. */
const IDS_BETWEEN = 4096

/** How many ids the queues of a node may remember together, whatever each of them is told: beyond it a new one takes the place of its queue's oldest. */
export class IdBudget {
  readonly #count: () => number
  readonly #log: Log
  readonly #max: number
  #left = 0
  #isSpent = false

  /** `count`: of those that are remembered now. */
  constructor(count: () => number, log: Log, max = NODE_IDS_MAX) {
    this.#count = count
    this.#log = log
    this.#max = max
  }

  /** To be asked for each new id. */
  isSpent(): boolean {
    this.#left -= 1
    if (this.#left > 0) return this.#isSpent
    this.#left = IDS_BETWEEN
    const before = this.#isSpent
    this.#isSpent = this.#count() + IDS_BETWEEN > this.#max
    if (this.#isSpent && !before)
      this.#log.warn('ids of messages are forgotten early: there are too many', { max: this.#max })
    return this.#isSpent
  }
}
