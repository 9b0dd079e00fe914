// The interface behind which each protocol's client library runs with its default settings, but without its recovery.
import type { Client, Publisher, Worker } from '../script.ts'

/** The simulator accepts this password for every user. */
export const PASSWORD = 'guest'

export interface Delivery {
  readonly body: string
  readonly isRedelivered: boolean
  /** The properties and headers, without those that identify one delivery. */
  readonly properties: object
  settle(outcome: 'ack' | 'requeue' | 'reject'): void
}

export interface ConnectionEvents {
  /** The broker has refused a request, or has ended a consumer, link, channel or connection. */
  failed(code: string): void
  /** It may be called more than once. */
  closed(): void
}

export interface Outgoing {
  readonly body: string
  /** The answer is `confirmed`, or `nacked` with the protocol's code. */
  answered(answer: string): void
}

export type Send = (messages: readonly Outgoing[]) => void

/** After `failed` or `closed`, a promise may reject or never settle. */
export interface Connection {
  openPublisher(publisher: Publisher): Promise<Send>
  subscribe(worker: Worker, delivered: (delivery: Delivery) => void): Promise<void>
  /** Sends the pending messages and then the protocol's close. Resolves when a short-lived program would exit. */
  close(): Promise<void>
}

export type Connect<Opened = Connection> = (
  client: Client | Worker,
  port: number,
  events: ConnectionEvents,
) => Promise<Opened>

export function without(fields: object | undefined, ...names: readonly string[]): object {
  const entries = Object.entries(fields ?? {}).filter(([name]) => !names.includes(name))
  return Object.fromEntries(entries.sort(([left], [right]) => (left < right ? -1 : 1)))
}
