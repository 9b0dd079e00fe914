/**
 * The connections of this node that have lost their client id, and still process their input (MQTTCONN-6). A client that
 * reconnects repeatedly can have several, on any nodes, and each waits for the earlier ones.
 *
 * Tickets from a Lamport clock order the takeovers. A connection waits for another waiting connection only if that has
 * an earlier ticket, so the waits form no cycle.
 */
import type { NodeId } from '@warren/kernel'

export interface Ticket {
  readonly time: number
  readonly node: NodeId
}

interface Connection {
  readonly key: string
  readonly isOpen: boolean
  /** Defined until the connection's own takeover has ended. */
  readonly ticket: Ticket | undefined
}

export class FinishingConnections<Client extends Connection> {
  /** By client key, oldest first. */
  readonly #byKey = new Map<string, Client[]>()
  /** By the connection for which they wait. */
  readonly #waiters = new Map<Client, readonly { readonly successor: Client; readonly done: () => void }[]>()
  #lastTime = 0

  /** The cluster time orders the takeovers that this node has not observed, for example before its restart. */
  nextTicket(node: NodeId, clusterMs: number): Ticket {
    this.#lastTime = Math.max(this.#lastTime + 1, clusterMs)
    return { time: this.#lastTime, node }
  }

  observe({ time }: Ticket): void {
    this.#lastTime = Math.max(this.#lastTime, time)
  }

  has(client: Client): boolean {
    return this.of(client.key).includes(client)
  }

  of(key: string): readonly Client[] {
    return this.#byKey.get(key) ?? []
  }

  add(client: Client): void {
    const clients = this.#byKey.get(client.key) ?? []
    clients.push(client)
    this.#byKey.set(client.key, clients)
  }

  remove(client: Client): void {
    const others = this.of(client.key).filter((other) => other !== client)
    if (others.length === 0) this.#byKey.delete(client.key)
    else this.#byKey.set(client.key, others)
  }

  /** The last connection for which the takeover with this ticket has to wait. */
  predecessor(key: string, ticket: Ticket): Client | undefined {
    return this.of(key).findLast(({ isOpen, ticket: own }) => isOpen && (own === undefined || isEarlier(own, ticket)))
  }

  /** `done` may be dropped once `successor` has closed, because a client can reconnect any number of times. */
  afterClose(client: Client, successor: Client, done: () => void): void {
    const waiters = this.#waiters.get(client)?.filter((waiter) => waiter.successor.isOpen) ?? []
    this.#waiters.set(client, [...waiters, { successor, done }])
  }

  closing(client: Client): void {
    const waiters = this.#waiters.get(client) ?? []
    this.#waiters.delete(client)
    for (const { done } of waiters) done()
  }
}

function isEarlier(left: Ticket, right: Ticket): boolean {
  return left.time === right.time ? left.node < right.node : left.time < right.time
}
