/**
 * The queues that the messages in a vhost's schedule are addressed to, on the schedule's leader. The index is built when
 * an expiring queue first asks, and catches up at each question, so a publish costs nothing here.
 *
 * Only messages for the default exchange name their queues. Any other message is routed when it is due.
 */
import { contentExchange, contentRoutingKey, readAcceptedHeaders, readContentHeaders } from '@warren/codec'
import { type LogIndex, type QueueUid, type Scheduler, SLICE_UNITS } from '@warren/kernel'
import { addressedQueueUids, type QueueRecord } from '@warren/model'
import { keysOf } from '../dead-letters/dead-letter.ts'
import { forwardedFrom } from '../publishing/forwarded-message.ts'
import type { PeekedMessage } from '../queues/leader/browsing/message-peek.ts'
import type { LocalHandle } from '../queues/leader/local-handle.ts'

/** About half a millisecond of work. */
const INDEXED_PER_SLICE = 128
/** The index is built again once it has this many messages more than twice those that the schedule still holds. */
const OBSOLETE_MESSAGES_MIN = 1_024

export class ScheduleIndex {
  readonly #schedule: LocalHandle
  readonly #scheduler: Scheduler
  /** By the name and by the uid of each target, in ascending order. Messages that have left are removed lazily. */
  readonly #indexes = new Map<string | QueueUid, LogIndex[]>()
  #indexedTo = 0
  #indexedCount = 0
  /** The callers of `catchUp`, each with the last index that it needs, in ascending order. A scan runs while there is one. */
  readonly #waiting: { readonly upTo: number; readonly done: () => void }[] = []

  constructor(schedule: LocalHandle, scheduler: Scheduler) {
    this.#schedule = schedule
    this.#scheduler = scheduler
  }

  /** Calls `done` once the index has all present messages, or the schedule has closed. */
  catchUp(done: () => void): void {
    const { lastIndex, readyCount, machine } = this.#schedule.awake()
    this.#waiting.push({ upTo: lastIndex, done })
    if (this.#waiting.length > 1) return

    if (this.#indexedCount > 2 * (readyCount + machine.endings.table.size) + OBSOLETE_MESSAGES_MIN) {
      this.#indexes.clear()
      this.#indexedTo = 0
      this.#indexedCount = 0
    }
    this.#scanLater()
  }

  /** A message that is due counts until its queue has confirmed it. */
  hasMessageFor({ uid, name, former }: QueueRecord): boolean {
    const schedule = this.#schedule.awake()
    return [uid, name, ...(former?.names ?? [])].some((key) => {
      const indexes = this.#indexes.get(key) ?? []
      indexes.length = indexes.findLastIndex((index) => schedule.holds(index)) + 1
      return indexes.length > 0
    })
  }

  #scanLater(): void {
    this.#scheduler.defer(this.#scheduler.ofVhost(this.#schedule.record.vhost), () => this.#scanSlice())
  }

  #scanSlice(): void {
    const peek = this.#schedule.isClosed ? undefined : this.#schedule.awake().peek()
    const indexes = peek?.near(this.#indexedTo + 1, false, INDEXED_PER_SLICE) ?? []
    const readFrom = (at: number): void => {
      const index = indexes[at]
      if (index === undefined || this.#schedule.isClosed) {
        this.#release(indexes.length === 0 ? Number.POSITIVE_INFINITY : this.#indexedTo)
        return
      }
      peek?.read(index, (message) => {
        this.#scheduler.charge(SLICE_UNITS / INDEXED_PER_SLICE)
        if (message !== undefined) this.#add(message)
        this.#indexedTo = index
        readFrom(at + 1)
      })
    }
    readFrom(0)
  }

  #release(indexedTo: number): void {
    const firstUnserved = this.#waiting.findIndex(({ upTo }) => upTo > indexedTo)
    const served = this.#waiting.splice(0, firstUnserved < 0 ? this.#waiting.length : firstUnserved)
    if (this.#waiting.length > 0) this.#scanLater()
    for (const { done } of served) done()
  }

  #add({ index, source, recordStart, contentStart }: PeekedMessage): void {
    if (contentExchange(source, contentStart) !== '') return
    const { record } = this.#schedule
    const read = readContentHeaders(source, contentStart, readAcceptedHeaders)
    const headers = read.ok ? read.value : []
    const hiddenKeys = recordStart === undefined ? [] : forwardedFrom(record, source, recordStart).hiddenKeys
    const names = [contentRoutingKey(source, contentStart), ...keysOf(headers, 'CC'), ...hiddenKeys]

    this.#indexedCount += 1
    for (const key of [...names, ...addressedQueueUids(headers, record.uid)]) {
      const indexes = this.#indexes.get(key)
      if (indexes === undefined) this.#indexes.set(key, [index])
      else indexes.push(index)
    }
  }
}
