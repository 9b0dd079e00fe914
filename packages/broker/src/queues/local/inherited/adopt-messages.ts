/** What a queue has when it is opened on its leader: each message with the time that it has left, its priority, and how often it has come back. */
import { type LogIndex, NO_TTL, type Position, type PositionBatch } from '@warren/kernel'
import { MESSAGE_REDELIVERED, MESSAGE_TIMED, type QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { TurnTime } from '../../../turn-time.ts'
import type { Note, QueueNotes } from '../../notes/queue-notes.ts'
import type { LocalRequest } from '../pump/queue-pump.ts'
import type { TtlEras } from '../../notes/ttl-eras.ts'

const RETURNS_NOTE = 'returns '

/** The key of the note that tells how often the message has come back. */
export function returnsNote(index: LogIndex): string {
  return RETURNS_NOTE + index
}

/** What it says: how often, and of a message that rests until when (ms since 1970), and its group (0 for none). */
export function returnsText(returns: number, untilMs: number, group: number): string {
  return untilMs === 0 ? String(returns) : `${returns} ${Math.ceil(untilMs)} ${group}`
}

/** The leader's note for a mirror whose clock is `aheadMs` ahead: a retry delay ends at the same moment on both. */
export function inMirrorTime(note: Note, aheadMs: number): Note {
  const [key, text] = note
  if (aheadMs === 0 || !key.startsWith(RETURNS_NOTE)) return note
  const [returns = 0, untilMs = 0, group = 0] = text.split(' ').map(Number)
  return untilMs === 0 ? note : [key, returnsText(returns, untilMs + aheadMs, group)]
}

export interface AdoptionOptions {
  readonly machine: QueueMachine<LocalRequest>
  readonly eras: TtlEras
  readonly hasPriorities: boolean
  readonly messageLog: MessageLog
  readonly time: TurnTime
  /** Those that count as seen, although they lie above what the queue's reach covers; undefined when all do. */
  readonly seen: ReadonlySet<number> | undefined
}

/**
 * Hands one message after the other to the machine, ascending; `meta` as in message-meta.ts. Heads are looked at only where they matter. A
 * time to live goes on by the clocks of those who had the message: what a clock is behind that comes later.
 */
export function adoptWith(options: AdoptionOptions): (batch: PositionBatch) => void {
  const { machine, eras, hasPriorities, messageLog, time, seen } = options
  const { nowMs, wallMs } = time
  const marked = (index: LogIndex, meta: number, priority: number): number => {
    const isMarked = seen === undefined || machine.reach.covers(index, priority) || (seen.size > 0 && seen.has(index))
    return isMarked ? (meta | MESSAGE_REDELIVERED) >>> 0 : meta
  }
  const adoptByHead = (index: LogIndex, position: Position, meta: number): void => {
    messageLog.readHead(position)
    const { ttlMs: ownTtlMs, arrivalMs, priority } = messageLog.head
    const ttlMs = ownTtlMs === NO_TTL ? eras.ttlOf(index) : Math.min(ownTtlMs, eras.ttlOf(index))
    const ageMs = Math.max(0, wallMs - arrivalMs)
    machine.adopt(index, position, marked(index, meta, priority), priority, nowMs - ageMs + ttlMs)
  }
  const needsHeads = hasPriorities || eras.hasAny
  return ({ indexes, positions, metas }) => {
    for (let i = 0; i < indexes.length; i += 1) {
      const index = indexes[i] as LogIndex // i < length, as below.
      const meta = metas[i] as number
      if (needsHeads || (meta & MESSAGE_TIMED) !== 0) adoptByHead(index, positions[i] as Position, meta)
      else machine.adopt(index, positions[i] as Position, marked(index, meta, 0))
    }
  }
}

/** Those that have come back, or that another leader had handed out before this queue got them. */
export function seenOf(notes: QueueNotes): ReadonlySet<number> {
  return new Set(notes.startingWith(RETURNS_NOTE).map(([key]) => Number(key.slice(RETURNS_NOTE.length))))
}

/**
 * How often messages that are here have come back; the notes of others are forgotten. Those that rested go on with that, by the clocks of those
 * who had them: no longer than the queue lets any rest.
 */
export function recallReturns(machine: QueueMachine<LocalRequest>, notes: QueueNotes, time: TurnTime): void {
  const { nowMs, wallMs } = time
  for (const [key, text] of notes.startingWith(RETURNS_NOTE)) {
    const index = Number(key.slice(RETURNS_NOTE.length)) as LogIndex
    if (!machine.held.has(index)) {
      notes.set(key, '')
      continue
    }
    const [returns = 0, untilMs = 0, group = 0] = text.split(' ').map(Number)
    machine.returns.recall(index, returns)
    // It was waiting to be dead-lettered. Without a target it stays, because a policy may only now have lowered the limit.
    if (returns > (machine.returns.max ?? returns) && machine.endings.isDeadLettering && machine.pull(index)) {
      machine.settle(index, 'requeue', nowMs)
      continue
    }
    const restMs = Math.min(untilMs - wallMs, machine.returns.longestMs)
    if (restMs > 0) machine.restOn(index, nowMs + restMs, group)
  }
}
