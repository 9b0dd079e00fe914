/** One run of a queue federation link. It consumes from the upstream queue while local consumers are idle. */
import { plainToTable } from '@warren/codec'
import type { QueueRecord } from '@warren/model'
import type { Subscription } from '../carrying/recovery.ts'
import { ensureQueue } from '../client/channel-calls.ts'
import type { Run, RunEvents } from '../shovels/recurring-run.ts'
import { type FederationParts, LinkRun, type LinkSubject, type LinkTraffic, upstreamNameOf } from './link-run.ts'
import { receivedFromQueue } from './received-from.ts'

/** How often the link checks for idle local consumers. */
const POLL_MS = 250
/** As in RabbitMQ, the upstream's own consumers have priority. */
const LAST = plainToTable({ 'x-priority': -1 })

export class QueueRun implements Run {
  readonly #subject: LinkSubject
  readonly #parts: FederationParts
  readonly #read: () => QueueRecord | undefined
  readonly #link: LinkRun

  constructor(
    subject: LinkSubject,
    parts: FederationParts,
    read: () => QueueRecord | undefined,
    events: RunEvents<string>,
  ) {
    this.#subject = subject
    this.#parts = parts
    this.#read = read
    this.#link = new LinkRun(subject, parts, events)
    this.#link.watch(this.#begin())
  }

  get traffic(): LinkTraffic {
    return this.#link.traffic
  }

  stop(): void {
    this.#link.stop()
  }

  async #begin(): Promise<void> {
    const { name, upstream } = this.#subject
    const ends = await this.#link.connect()
    const { source } = ends
    const record = this.#read()
    if (record === undefined) throw new Error('the federated queue was deleted')
    const queue = upstreamNameOf(this.#subject)
    const ready = await ensureQueue(source, queue, record.arguments)
    if (this.#link.isOver) return
    const station = { uri: source.address.uri, queue }
    const consumer = { queue, ready, consumerTag: upstream.consumerTag, arguments: LAST }
    const subscription = this.#link.carry(ends, consumer, {
      exchange: '',
      routingKey: name,
      isMandatory: true,
      rewrite: (properties, exchange, routingKey) =>
        receivedFromQueue(properties, station, { exchange, routingKey }, source.isRedelivered),
    })
    this.#link.reportRunning(source)
    await this.#attend(subscription)
  }

  async #attend(subscription: Subscription): Promise<void> {
    const { vhost, name } = this.#subject
    while (!this.#link.isOver) {
      const isHungry = await this.#parts.isHungry(vhost, name)
      if (this.#link.isOver) return
      await subscription.set(isHungry)
      await this.#link.sleep(POLL_MS)
    }
  }
}
