/**
 * Detects duplicate messages in one queue by their ids. It checks all messages if the queue's arguments or policy say
 * so, and also those routed through an `x-message-deduplication` exchange. Each queue remembers the exchange's ids for
 * itself, so that an id is stored atomically with its message.
 *
 * DEDUP-5 An id that would outlast a new one when the clock is set back expires as if that step had not happened. So does
 * such an id that the node receives later. A restart of the node forgets the step.
 */

import { contentExchange, longstr, readContentHeaders, readPublishId } from '@warren/codec'
import type { LogIndex, MessageRef } from '@warren/kernel'
import type { DeduplicationSettings, QueueRecord } from '@warren/model'
import type { TurnTime } from '../../turn.ts'
import { CLOCK_TOLERANCE_MS, type ClockSetbacks, type Setback } from './clock-setbacks.ts'
import { SEQUENCE_SCOPE } from './committed-sequences.ts'
import type { DeduplicatingExchanges, ExchangesOnTheWay } from './deduplicating-exchanges.ts'
import { idOf, idTtlMs, isDeadLetteredOrMoved, isForeignDeadLetter, messageId } from './message-id.ts'
import { PublisherFloors } from './publisher-floors.ts'
import {
  FOR_EVER,
  type IdBudget,
  idNotes,
  type OpenedState,
  type RememberedId,
  RememberedIds,
  type RememberingQueue,
} from './remembered-ids.ts'

/** A queue may always remember this many ids, about 64 KiB, whatever other queues have taken. */
const IDS_ALLOWANCE = 128

export interface DeduplicatingQueue extends RememberingQueue {
  readonly record: QueueRecord
  readonly nextIndex: LogIndex
}

export interface DeduplicationDependencies {
  readonly deduplicating: DeduplicatingExchanges
  readonly time: TurnTime
  readonly idBudget: IdBudget
  readonly setbacks: ClockSetbacks
}

/** `exchange` is the deduplicating exchange, or empty for an id of the queue itself. */
export type ScopedId = RememberedId & { readonly exchange: string }

interface NewId {
  readonly ids: RememberedIds
  readonly settings: DeduplicationSettings
}

/**
 * The scope of the queue's own ids. An exchange's scope is the index of its declaration, so a new declaration starts
 * empty.
 */
const OWN = ''

export class Deduplication {
  readonly #queue: DeduplicatingQueue
  readonly #dependencies: DeduplicationDependencies
  readonly #scopes = new Map<string, RememberedIds>()
  #onTheWay: ExchangesOnTheWay = new Map()
  #generation = -1
  /** The id of the last admitted message, until that message is written or refused. */
  #id: string | undefined = undefined
  #ttlMs: number | undefined = undefined
  /** The longest lifetime that a message has asked for since the queue was opened. */
  #longestTtlMs = 0
  #isTransient = false
  readonly #takers: NewId[] = []
  #floors: PublisherFloors | undefined = undefined

  constructor(queue: DeduplicatingQueue, dependencies: DeduplicationDependencies) {
    this.#queue = queue
    this.#dependencies = dependencies
  }

  /** Restores the ids from the queue's notes. Undefined if there are none. */
  static recall(
    queue: DeduplicatingQueue,
    dependencies: DeduplicationDependencies,
    before: OpenedState,
  ): Deduplication | undefined {
    const scopes = [...idNotes(queue)].filter(([scope]) => !scope.startsWith(SEQUENCE_SCOPE))
    if (scopes.length === 0) return undefined
    const deduplication = new Deduplication(queue, dependencies)
    for (const [scope, notes] of scopes) deduplication.#idsOf(scope).recall(notes, before)
    deduplication.prune()
    return deduplication
  }

  get idCount(): number {
    return Array.from(this.#scopes.values()).reduce((sum, { size }) => sum + size, 0)
  }

  /** If this returns false, `note` then records the message's id, or `refused` discards it. */
  isDuplicate(message: MessageRef): boolean {
    this.refused()
    const own = this.#queue.record.settings.deduplication
    const exchange = this.#dependencies.deduplicating.isOn ? this.#exchangeOf(message) : undefined
    if (own === undefined && exchange === undefined) return false
    const headers = readContentHeaders(message.source, message.contentStart)
    const publishId = readPublishId(message.source, message.contentEnd)
    const id =
      publishId === undefined ? (headers.ok ? messageId(headers.value) : undefined) : idOf(longstr(publishId.id))
    if (!headers.ok || id === undefined || isForeignDeadLetter(headers.value, this.#queue.record.name)) return false
    if (
      own !== undefined &&
      (publishId !== undefined || !this.#dependencies.deduplicating.ignoresHeader(this.#queue.record))
    )
      this.#takers.push({ ids: this.#idsOf(OWN), settings: own })
    if (own !== undefined && publishId !== undefined) {
      this.#floors ??= new PublisherFloors()
      this.#floors.raise(id, publishId.floor, this.#idsOf(OWN))
    }
    if (exchange?.deduplication !== undefined)
      this.#takers.push({ ids: this.#idsOf(String(exchange.declaredAt)), settings: exchange.deduplication })
    const ttlMs = publishId?.ttlMs ?? idTtlMs(headers.value)
    this.#longestTtlMs = Math.max(this.#longestTtlMs, ttlMs ?? 0)
    const { time, setbacks } = this.#dependencies
    setbacks.check(time.wallMs, time.nowMs)
    // An exempt message still records its id, so that later duplicates are detected.
    const isExempt = message.isReplacement || isDeadLetteredOrMoved(headers.value)
    if (!isExempt && this.#takers.some((taker) => this.#isRemembered(taker, id))) {
      this.#takers.length = 0
      return true
    }
    this.#id = id
    this.#ttlMs = ttlMs
    this.#isTransient = !message.isPersistent
    return false
  }

  /** Whether `note` has an id to record. */
  get hasId(): boolean {
    return this.#id !== undefined
  }

  refused(): void {
    this.#id = undefined
    this.#takers.length = 0
  }

  /** Records the id of the message that is about to be written. */
  note(): void {
    if (this.#id === undefined) return
    const { wallMs } = this.#dependencies.time
    const isSpent = this.#dependencies.idBudget.isSpent(this.#queue.record.vhost)
    for (const { ids, settings } of this.#takers) {
      const ttlMs = this.#ttlMs ?? settings.ttlMs ?? (settings.idsMax === undefined ? 0 : FOR_EVER)
      const untilMs = ttlMs === 0 ? 0 : wallMs + ttlMs
      const entry = { id: this.#id, index: this.#queue.nextIndex, untilMs, isTransient: this.#isTransient }
      ids.take(entry, idsMaxOf(ids, settings, isSpent), wallMs)
    }
    this.refused()
  }

  *standingIds(): Iterable<ScopedId> {
    const names = new Map(Array.from(this.#exchanges().values(), ({ declaredAt, name }) => [String(declaredAt), name]))
    for (const [scope, ids] of this.#scopes) {
      const exchange = scope === OWN ? OWN : names.get(scope)
      if (exchange !== undefined)
        for (const id of ids.standing(this.#dependencies.time.wallMs)) yield { ...id, exchange }
    }
  }

  /** Records an id of a backup, unless its scope no longer applies to the queue. It must precede its message. */
  restore(exchangeName: string, id: RememberedId): void {
    const exchange = exchangeName === OWN ? undefined : this.#exchanges().get(exchangeName)
    const settings = exchangeName === OWN ? this.#queue.record.settings.deduplication : exchange?.deduplication
    if (settings === undefined) return
    const ids = this.#idsOf(exchange === undefined ? OWN : String(exchange.declaredAt))
    const isSpent = this.#dependencies.idBudget.isSpent(this.#queue.record.vhost)
    ids.take(id, idsMaxOf(ids, settings, isSpent), this.#dependencies.time.wallMs)
  }

  /** A purge forgets the queue's own ids up to `lastIndex`, as in RabbitMQ's plugin, but not those of exchanges. */
  purged(lastIndex = Number.POSITIVE_INFINITY): void {
    const newest = this.#queue.nextIndex - 1
    this.refused()
    this.#scopes.get(OWN)?.purged(Math.min(lastIndex, newest), lastIndex >= newest)
  }

  /** Forgets the scopes that no longer apply to the queue. */
  prune(): void {
    this.refused()
    const { record } = this.#queue
    const scopes = new Set(record.settings.deduplication === undefined ? [] : [OWN])
    for (const { declaredAt } of this.#exchanges().values()) scopes.add(String(declaredAt))
    for (const [scope, ids] of this.#scopes) {
      if (scopes.has(scope)) continue
      ids.clear()
      this.#scopes.delete(scope)
    }
  }

  #isRemembered({ ids, settings }: NewId, id: string): boolean {
    const { time, setbacks } = this.#dependencies
    if (!ids.has(id, time.wallMs)) return false
    const steps = setbacks.all
    if (steps.length === 0) return true

    // After the clock is set back, an id must not outlast a new one.
    const lifetimeMs = Math.max(this.#longestTtlMs, settings.ttlMs ?? 0) + CLOCK_TOLERANCE_MS
    const outlastsNewId = (wallMs: number): boolean => ids.has(id, wallMs + lifetimeMs)
    const hasLeftIdAhead = ({ lastIndexes, wallMs }: Setback): boolean =>
      ids.isUpTo(id, lastIndexes.get(this.#queue.record.uid) ?? 0) && outlastsNewId(wallMs)
    const step = steps.find(hasLeftIdAhead) ?? (outlastsNewId(time.wallMs) ? steps.at(-1) : undefined)
    return step === undefined || ids.has(id, Math.round(time.nowMs + step.formerOffsetMs))
  }

  #exchangeOf(message: MessageRef): ReturnType<ExchangesOnTheWay['get']> {
    const exchanges = this.#exchanges()
    return exchanges.size === 0 ? undefined : exchanges.get(contentExchange(message.source, message.contentStart))
  }

  #exchanges(): ExchangesOnTheWay {
    const { deduplicating } = this.#dependencies
    const { generation } = deduplicating
    if (generation !== this.#generation) {
      this.#generation = generation
      this.#onTheWay = deduplicating.isOn ? deduplicating.exchangesLeadingTo(this.#queue.record) : new Map()
    }
    return this.#onTheWay
  }

  #idsOf(scope: string): RememberedIds {
    const known = this.#scopes.get(scope)
    if (known !== undefined) return known
    const ids = new RememberedIds(this.#queue, scope, scope === OWN)
    this.#scopes.set(scope, ids)
    return ids
  }
}

/** While the node's memory for ids is used up, the ids of a scope do not grow beyond the allowance. */
function idsMaxOf({ size }: RememberedIds, { idsMax }: DeduplicationSettings, isSpent: boolean): number | undefined {
  return isSpent ? Math.min(Math.max(size, IDS_ALLOWANCE), idsMax ?? Number.POSITIVE_INFINITY) : idsMax
}
