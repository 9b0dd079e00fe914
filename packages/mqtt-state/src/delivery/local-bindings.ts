/**
 * Routes this node's publishes to the filters of a hub that could not be bound, because the metadata has no quorum. Until
 * the hub has its own queue, the messages pass through one that only this node knows.
 */

import type { ConsumeOptions, UnlistedQueue } from '@warren/broker'
import type { QueueUid } from '@warren/kernel'
import { type Command, FilterIndex, type QueueRecord } from '@warren/model'
import type { BrokerContext } from '@warren/session'
import type { TopicSpace } from '../rules/names.ts'

export type Declaration = Extract<Command, { kind: 'declareQueue' }>

export class LocalBindings {
  readonly #broker: BrokerContext
  readonly #space: TopicSpace
  readonly #declaration: Declaration
  readonly #consumer: ConsumeOptions
  readonly #filters = new FilterIndex<true>()
  readonly #stopRestores: () => void
  #count = 0
  /** The hub's own queue, once the hub consumes it. */
  #listed: QueueRecord | undefined = undefined
  #unlisted: UnlistedQueue | undefined = undefined

  constructor(broker: BrokerContext, space: TopicSpace, declaration: Declaration, consumer: ConsumeOptions) {
    this.#broker = broker
    this.#space = space
    this.#declaration = declaration
    this.#consumer = consumer
    this.#stopRestores = broker.metadata.onRestored(() => this.#install())
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  has(filter: string): boolean {
    return this.#filters.get(filter) !== undefined
  }

  add(filter: string): void {
    if (this.has(filter)) return
    this.#filters.set(filter, true)
    this.#count += 1
    this.#install()
  }

  delete(filter: string): void {
    if (!this.has(filter)) return
    this.#filters.delete(filter)
    this.#count -= 1
    this.#install()
  }

  /** Must precede the first binding of the hub's queue, so that no message reaches the hub through both queues. */
  useQueue(queue: QueueRecord): void {
    this.#listed = queue
    this.#install()
  }

  close(): void {
    this.#count = 0
    this.#install()
    this.#stopRestores()
    if (this.#unlisted !== undefined) this.#broker.directory.closeUnlisted(this.#unlisted)
  }

  #install(): void {
    const { metadata, directory } = this.#broker
    const local = this.isEmpty ? undefined : { filters: this.#filters, queue: this.#listed ?? this.#openUnlisted() }
    metadata.current.router.setLocalSubscriptions(this.#space, local)
    directory.changed()
  }

  #openUnlisted(): QueueRecord {
    const broker = this.#broker
    if (this.#unlisted?.isClosed === false) return this.#unlisted.record
    const uid = (Number.MAX_SAFE_INTEGER - broker.nextSerial()) as QueueUid // Above the uids from Raft indexes.
    this.#unlisted = broker.directory.openUnlisted(broker.metadata.current.unlistedQueue(this.#declaration, uid))
    this.#unlisted.consume(this.#consumer, () => {}) // A new queue refuses no consumer.
    return this.#unlisted.record
  }
}
