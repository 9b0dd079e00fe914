/**
 * Whether a queue has had a message, by its id: of all that come to it, if its arguments or its policy say so, and of those that came
 * through an exchange of type `x-message-deduplication`, which each queue remembers for itself. So an id is taken in one step with its message.
 */
import { contentExchange, readContentHeaders } from '@warren/codec'
import type { LogIndex, MessageRef } from '@warren/kernel'
import type { DeduplicationSettings, QueueRecord } from '@warren/model'
import type { TurnTime } from '../../turn.ts'
import type { DeduplicatingExchanges, ExchangesOnTheWay } from './deduplicating-exchanges.ts'
import { idTtlMs, isDeadLetteredOrMoved, isForeignDeadLetter, messageId } from './message-id.ts'
import { FOR_EVER, type IdBudget, type SeeingQueue, type SeenBefore, SeenIds, seenNotes } from './seen-ids.ts'

export interface DeduplicatingQueue extends SeeingQueue {
  readonly record: QueueRecord
  readonly nextIndex: LogIndex
}

export interface DeduplicationDependencies {
  readonly deduplicating: DeduplicatingExchanges
  readonly time: TurnTime
  readonly idBudget: IdBudget
  /** What is published next has an id that is to be noted before. */
  awaitId(): void
}

interface NewId {
  readonly ids: SeenIds
  readonly settings: DeduplicationSettings
}

/** Ids of all that comes to the queue. Those that came through an exchange have its declaration as their scope: it may be declared anew. */
const OWN = ''

export class Deduplication {
  /** Messages that were left out since the queue was opened here. */
  duplicates = 0
  readonly #queue: DeduplicatingQueue
  readonly #dependencies: DeduplicationDependencies
  readonly #scopes = new Map<string, SeenIds>()
  #onTheWay: ExchangesOnTheWay = new Map()
  #generation = -1
  /** Of the message that was let in last, until it is published: it may yet be refused. */
  #id: string | undefined = undefined
  #ttlMs: number | undefined = undefined
  #isTransient = false
  readonly #takers: NewId[] = []

  constructor(queue: DeduplicatingQueue, dependencies: DeduplicationDependencies) {
    this.#queue = queue
    this.#dependencies = dependencies
  }

  /** Of a queue that is opened here. */
  static recall(
    queue: DeduplicatingQueue,
    dependencies: DeduplicationDependencies,
    before: SeenBefore,
  ): Deduplication | undefined {
    const scopes = seenNotes(queue)
    if (scopes.size === 0) return undefined
    const deduplication = new Deduplication(queue, dependencies)
    for (const [scope, notes] of scopes) deduplication.#idsOf(scope).recall(notes, before)
    deduplication.prune()
    return deduplication
  }

  get idCount(): number {
    return Array.from(this.#scopes.values()).reduce((sum, { size }) => sum + size, 0)
  }

  /** If not, its id is taken with it by `note`, or let go by `refused`. */
  isDuplicate(message: MessageRef): boolean {
    this.refused()
    const own = this.#queue.record.settings.deduplication
    const exchange = this.#dependencies.deduplicating.isOn ? this.#exchangeOf(message) : undefined
    if (own === undefined && exchange === undefined) return false
    const headers = readContentHeaders(message.source, message.contentStart)
    const id = headers.ok ? messageId(headers.value) : undefined
    if (!headers.ok || id === undefined || isForeignDeadLetter(headers.value, this.#queue.record.name)) return false
    if (own !== undefined) this.#takers.push({ ids: this.#idsOf(OWN), settings: own })
    if (exchange?.deduplication !== undefined)
      this.#takers.push({ ids: this.#idsOf(String(exchange.declaredAt)), settings: exchange.deduplication })
    const { wallMs } = this.#dependencies.time
    // An exempt message still records its id, so that it keeps later duplicates out.
    const isExempt = message.isReplacement || isDeadLetteredOrMoved(headers.value)
    if (!isExempt && this.#takers.some(({ ids }) => ids.has(id, wallMs))) {
      this.#takers.length = 0
      this.duplicates += 1
      return true
    }
    this.#id = id
    this.#ttlMs = idTtlMs(headers.value)
    this.#isTransient = !message.isPersistent
    this.#dependencies.awaitId()
    return false
  }

  refused(): void {
    this.#id = undefined
    this.#takers.length = 0
  }

  /** The message is published now. */
  note(): void {
    if (this.#id === undefined) return
    const { wallMs } = this.#dependencies.time
    const isSpent = this.#dependencies.idBudget.isSpent()
    for (const { ids, settings } of this.#takers) {
      const ttlMs = this.#ttlMs ?? settings.ttlMs ?? (settings.idsMax === undefined ? 0 : FOR_EVER)
      const untilMs = ttlMs === 0 ? 0 : wallMs + ttlMs
      const seen = { id: this.#id, index: this.#queue.nextIndex, untilMs, isTransient: this.#isTransient }
      ids.take(seen, isSpent ? Math.min(ids.size, settings.idsMax ?? ids.size) : settings.idsMax, wallMs)
    }
    this.refused()
  }

  /** The queue has been purged: its own ids go, as with RabbitMQ's plugin; not those of exchanges. */
  purged(): void {
    this.refused()
    this.#scopes.get(OWN)?.purged(this.#queue.nextIndex - 1)
  }

  /** Ids that nobody asks for any more go. */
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

  #exchangeOf(message: MessageRef): ReturnType<ExchangesOnTheWay['get']> {
    const exchanges = this.#exchanges()
    return exchanges.size === 0 ? undefined : exchanges.get(contentExchange(message.source, message.contentStart))
  }

  #exchanges(): ExchangesOnTheWay {
    const { deduplicating } = this.#dependencies
    const { generation } = deduplicating
    if (generation !== this.#generation) {
      this.#generation = generation
      this.#onTheWay = deduplicating.isOn ? deduplicating.onTheWayTo(this.#queue.record) : new Map()
    }
    return this.#onTheWay
  }

  #idsOf(scope: string): SeenIds {
    const known = this.#scopes.get(scope)
    if (known !== undefined) return known
    const ids = new SeenIds(this.#queue, scope, scope === OWN)
    this.#scopes.set(scope, ids)
    return ids
  }
}
