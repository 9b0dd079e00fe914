/** Reads and routes the messages in the internal queue of a transactional exchange. */

import type { PeekedMessage, PublishingDependencies, QueueDirectory, QueueHandle, QueueSafety } from '@warren/broker'
import { NOTES, routingSource } from '@warren/broker'
import type { TransactionQueue } from '@warren/broker/transactions'
import { acceptedHeaders, DroppedStore, keysOf } from '@warren/broker/transactions'
import { contentRoutingKey, type FieldTable, type FieldValue, readContentHeader } from '@warren/codec'
import { type ExchangeName, headHiddenKeys, type LogIndex, type QueueName } from '@warren/kernel'
import {
  COMMIT_QUEUE,
  isTransactionQueue,
  type QueueRecord,
  type TransactionOutcome,
  type TransactionSettings,
} from '@warren/model'
import { type HeldMessage, queuesOf, withUnstaged } from './staged-message.ts'

export interface TransactionDependencies extends PublishingDependencies {
  readonly directory: QueueSafety &
    Pick<QueueDirectory, 'localHandle' | 'localQueues' | 'get' | 'dispatcher' | 'publishing' | 'turn'>
}

/** Staging, routing or releasing a message takes as long as dropping this many. */
export const TRANSACTIONAL_COST = 128

type StoredContent = Pick<PeekedMessage, 'source' | 'contentStart'>

export class TransactionMessages {
  readonly queue: TransactionQueue
  /** The same queue, as the target of a publish. */
  readonly target: QueueHandle
  readonly exchange: ExchangeName
  readonly settings: TransactionSettings
  readonly dependencies: TransactionDependencies
  /** The queue is a vhost's commit queue, which has no exchange. */
  readonly holdsCommits: boolean
  /** Keeps the unroutable committed messages. The releaser asks again at each tick while its queue is being declared. */
  readonly dropped: DroppedStore
  #isStopped = false

  constructor(
    queue: TransactionQueue,
    handle: QueueHandle,
    exchange: ExchangeName,
    settings: TransactionSettings,
    dependencies: TransactionDependencies,
  ) {
    this.queue = queue
    this.target = handle
    this.exchange = exchange
    this.settings = settings
    this.dependencies = dependencies
    const source = {
      get record() {
        return queue.record
      },
      scheduleFlush: () => {},
    }
    this.dropped = new DroppedStore(source, dependencies)
    this.holdsCommits = queue.record.name === COMMIT_QUEUE
  }

  /** Whether this node no longer leads the queue, or the application has stopped. */
  get isClosed(): boolean {
    return this.#isStopped || this.queue.isClosed
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Runs `action` outside the current call, in which a queue may be reporting its safe messages. */
  later(action: () => void): void {
    this.dependencies.timers.soon(() => this.isClosed || action())
  }

  /** As `readEntries`, but in slices, and passes a staged message without its wrapper. */
  readEach<Item>(
    items: readonly Item[],
    indexOf: (item: Item) => LogIndex,
    take: (item: Item, message: HeldMessage | undefined) => boolean,
    done: () => void,
  ): void {
    const unwrap = (item: Item, entry: PeekedMessage | undefined): boolean =>
      entry === undefined ? take(item, entry) : withUnstaged(this.dependencies, entry, (message) => take(item, message))
    this.readEntries(items, indexOf, this.holdsCommits ? unwrap : take, done, TRANSACTIONAL_COST)
  }

  /**
   * Passes the messages to `take` in order, until it returns false. A message is undefined if it is gone. A damaged one
   * is awaited until `DamageHandler` drops it or passes the queue to a replica that has it. Nothing is called once the
   * queue is closed. Each message uses `cost` of a slice.
   */
  readEntries<Item>(
    items: readonly Item[],
    indexOf: (item: Item) => LogIndex,
    take: (item: Item, message: PeekedMessage | undefined) => boolean,
    done: () => void,
    cost = 0,
  ): void {
    const { turn } = this.dependencies.directory
    const peek = this.queue.peek()
    let at = 0
    let isWaiting = false
    const taken = (message: PeekedMessage | undefined): void => {
      if (this.isClosed) return
      const item = items[at] as Item // at < length.
      const damaged = message === undefined ? this.queue.positionOf(indexOf(item)) : undefined
      if (damaged !== undefined) {
        this.dependencies.messageLog.damage.await(damaged, () => this.later(readOn))
        return
      }
      at = take(item, message) ? at + 1 : items.length
      if (isWaiting) readOn()
    }
    const readNext = (): number | undefined => {
      if (this.isClosed) return undefined
      isWaiting = false
      if (at < items.length) {
        const before = at
        peek.read(indexOf(items[at] as Item), taken) // at < length.
        isWaiting = at === before
      }

      if (isWaiting) return undefined
      if (at < items.length) return cost
      done()
      return undefined
    }
    const readOn = (): void => turn.inSlices(readNext)
    readOn()
  }

  /**
   * The queues to which the message goes now. A dead-lettered one stops at a transactional exchange. Unless the metadata
   * `isFresh`, a staged message has no target while one of its targets is unknown.
   */
  route(message: HeldMessage, outcome: TransactionOutcome, isFresh = true): readonly QueueRecord[] {
    const { source, contentStart } = message
    const { deadLetterExchange, deadLetterRoutingKey } = this.settings
    const exchange = outcome === 'commit' ? this.exchange : deadLetterExchange
    const records: QueueRecord[] = []
    if (exchange === undefined) return records
    const restored = this.#restoredTargets(message.index)
    if (restored !== undefined) return restored
    const { current: metadata } = this.dependencies.metadata
    const { vhost } = this.queue.record
    if (message.targets !== undefined) return queuesOf(message.targets, metadata, vhost, isFresh) ?? records
    const hasCopies = readContentHeader(source, contentStart, 'CC') !== undefined
    const newKey = outcome === 'commit' ? undefined : deadLetterRoutingKey
    const extraKeys =
      newKey === undefined ? [...(hasCopies ? keysOf(headersOf(message), 'CC') : []), ...hiddenKeysOf(message)] : []
    const partOf = routingSource(source, contentStart, () => headersOf(message))
    const key = newKey ?? contentRoutingKey(source, contentStart)
    const { router } = metadata
    if (outcome === 'commit') router.routeCommitted(vhost, exchange, key, partOf, records, extraKeys)
    else router.routeInternally(vhost, exchange, key, partOf, records, extraKeys)
    return records.filter(({ name }) => !isTransactionQueue(name))
  }

  /** Removes a message whose targets all have it. */
  remove(index: LogIndex): void {
    this.queue.remove(index)
    if (this.hasRestoredTargets(index)) this.queue.note(NOTES.restoredTargets + index, '')
  }

  hasRestoredTargets(index: LogIndex): boolean {
    return this.queue.notes.get(NOTES.restoredTargets + index) !== undefined
  }

  /** For a restored message that was staged, or that some targets had received at the backup: the targets that lack it. */
  #restoredTargets(index: LogIndex): readonly QueueRecord[] | undefined {
    const text = this.queue.notes.get(NOTES.restoredTargets + index)
    if (text === undefined) return undefined
    return this.#queuesNamed(JSON.parse(text) as QueueName[]) // The restore has written the note.
  }

  #queuesNamed(names: readonly QueueName[]): readonly QueueRecord[] {
    return names.flatMap((name) => this.dependencies.metadata.current.queue(this.queue.record.vhost, name) ?? [])
  }

  warn(text: string, fields: Readonly<Record<string, string | number>> = {}): void {
    this.dependencies.log.warn(text, { vhost: this.queue.record.vhost, exchange: this.exchange, ...fields })
  }
}

export function headersOf({ source, contentStart }: StoredContent): FieldTable {
  return acceptedHeaders(source, contentStart)
}

export function headerLookup(message: StoredContent): (name: string) => FieldValue | undefined {
  return (name) => readContentHeader(message.source, message.contentStart, name)
}

export function hiddenKeysOf({ source, recordStart }: PeekedMessage): readonly string[] {
  return recordStart === undefined ? [] : headHiddenKeys(source, recordStart)
}
