/**
 * This node's consumers of the queues that one peer leads, by id and by queue. One command can move tens of thousands
 * of those queues, and each move must find the consumers of its queue without visiting the others.
 */
import { nextFreeId, type QueueUid } from '@warren/kernel'

/** Peer records have 32 bits for a consumer's id. */
const ID_MAX = 2 ** 32 - 1

interface Indexed {
  readonly id: number
  readonly settles: { readonly uid: QueueUid }
}

export class RemoteConsumers<Consumer extends Indexed> {
  readonly #byId = new Map<number, Consumer>()
  readonly #byQueue = new Map<QueueUid, Set<Consumer>>()
  #lastId: number

  constructor(lastId = 0) {
    this.#lastId = lastId
  }

  /** A consumer may stay while billions of others come and go, so its id is skipped when the ids wrap around. */
  nextId(): number {
    this.#lastId = nextFreeId(this.#lastId, ID_MAX, this.#byId)
    return this.#lastId
  }

  get size(): number {
    return this.#byId.size
  }

  queues(): Iterable<QueueUid> {
    return this.#byQueue.keys()
  }

  /** Hot. */
  get(id: number): Consumer | undefined {
    return this.#byId.get(id)
  }

  has(id: number): boolean {
    return this.#byId.has(id)
  }

  /** Returns a copy, in the order of registration. */
  of(uid: QueueUid): readonly Consumer[] {
    return [...(this.#byQueue.get(uid) ?? [])]
  }

  add(consumer: Consumer): void {
    const { uid } = consumer.settles
    this.#byId.set(consumer.id, consumer)
    this.#byQueue.set(uid, (this.#byQueue.get(uid) ?? new Set<Consumer>()).add(consumer))
  }

  delete(id: number): void {
    const consumer = this.#byId.get(id)
    if (consumer === undefined) return
    const { uid } = consumer.settles
    const ofQueue = this.#byQueue.get(uid)
    this.#byId.delete(id)
    ofQueue?.delete(consumer)
    if (ofQueue?.size === 0) this.#byQueue.delete(uid)
  }

  takeAll(): readonly Consumer[] {
    const consumers = [...this.#byId.values()]
    this.#byId.clear()
    this.#byQueue.clear()
    return consumers
  }
}
