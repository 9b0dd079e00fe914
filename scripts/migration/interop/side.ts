// One interface to a Warren or RabbitMQ broker.

import { withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { type ConfirmChannel, connect, type Options } from 'amqplib'

export type Facts = Readonly<Record<string, unknown>>

export interface SideOptions {
  readonly name: string
  readonly uri: string
  readonly apiPort: number
  /** Kills the broker with SIGKILL, and resolves when it serves again. */
  crash(): Promise<void>
}

const BATCH = 2_000
const ARRIVAL_MS = 120_000

export class Side {
  readonly name: string
  readonly crash: () => Promise<void>
  readonly #options: SideOptions

  constructor(options: SideOptions) {
    this.name = options.name
    this.crash = options.crash
    this.#options = options
  }

  /** The address of its HTTP API, in the form that `ctl migrate` takes. */
  api(login = 'guest:guest'): string {
    return `http://${login}@127.0.0.1:${this.#options.apiPort}`
  }

  uri(vhost = '/'): string {
    return `${this.#options.uri}/${encodeURIComponent(vhost)}`
  }

  /** `path` is relative to /api. Throws if the request is refused. */
  async ask<Value = Facts>(method: string, path: string, body?: object): Promise<Value> {
    const response = await fetch(`http://127.0.0.1:${this.#options.apiPort}/api${path}`, {
      method,
      headers: { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${this.name}: ${method} ${path}: ${response.status} ${text}`)
    return JSON.parse(text === '' ? '{}' : text) as Value // The caller knows the type of that path.
  }

  work<Value>(work: (channel: ConfirmChannel) => Promise<Value>, vhost = '/'): Promise<Value> {
    return withChannel({ url: this.uri(vhost) }, work)
  }

  async declare(queue: string, options: Options.AssertQueue = {}, vhost = '/'): Promise<void> {
    await this.work((channel) => channel.assertQueue(queue, options), vhost)
  }

  /** Persistent messages, each of which begins with its number. */
  fill(queue: string, count: number, { vhost = '/', bodyBytes = 16 } = {}): Promise<void> {
    return this.work(async (channel) => {
      for (let number = 0; number < count; number += 1) {
        channel.sendToQueue(queue, Buffer.from(String(number).padEnd(bodyBytes)), { persistent: true })
        if (number % BATCH === BATCH - 1) await channel.waitForConfirms()
      }
      await channel.waitForConfirms()
    }, vhost)
  }

  ready(queue: string, vhost = '/'): Promise<number> {
    return this.work(async (channel) => (await channel.checkQueue(queue)).messageCount, vhost)
  }

  /**
   * Consumes until all `count` numbers have arrived, and throws if one is missing. Returns the number of duplicates.
   */
  async takeAll(queue: string, count: number, { vhost = '/', timeoutMs = ARRIVAL_MS } = {}): Promise<number> {
    const client = await connect(this.uri(vhost))
    client.on('error', () => undefined) // The call that waits is rejected with it.
    const seen = new Set<number>()
    let deliveries = 0
    try {
      const channel = await client.createChannel()
      await channel.prefetch(BATCH)
      await channel.consume(queue, (message) => {
        if (message === null) return
        seen.add(Number(message.content.toString()))
        deliveries += 1
        channel.ack(message)
      })
      await until(queue, () => seen.size === count, timeoutMs).catch((cause: unknown) => {
        throw new Error(`${seen.size} of ${count} messages came to ${queue} on ${this.name}`, { cause })
      })
      await channel.close()
    } finally {
      await client.close().catch(() => undefined) // The broker may have closed it.
    }
    return deliveries - count
  }
}
