// A publisher and a subscriber of numbered messages. Both reconnect after a failure, and can be moved to another broker.
import { setTimeout as sleep } from 'node:timers/promises'
import { type ChannelModel, connect } from 'amqplib'

const PACE_MS = 20
const RETRY_MS = 250

/** Runs `session` on one connection after another, until it is stopped. */
abstract class RoamingClient {
  #uris: readonly string[] = []
  #running: Promise<void> = Promise.resolve()
  #stop = new AbortController()

  /** `uris` are the nodes of one broker. */
  async moveTo(uris: readonly string[]): Promise<void> {
    await this.stop()
    this.#uris = uris
    this.#stop = new AbortController()
    this.#running = this.#run(this.#stop.signal)
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** Resolves when `signal` is aborted, and rejects when the connection fails. */
  protected abstract session(client: ChannelModel, signal: AbortSignal): Promise<void>

  async #run(signal: AbortSignal): Promise<void> {
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      const client = await connect(this.#uris[attempt % this.#uris.length] ?? '').catch(() => undefined)
      client?.on('error', () => undefined) // The session rejects.
      if (client !== undefined) await this.session(client, signal).catch(() => undefined) // The next attempt follows.
      await client?.close().catch(() => undefined) // The broker may have closed it.
      if (!signal.aborted) await sleep(RETRY_MS)
    }
  }
}

export class Publisher extends RoamingClient {
  readonly confirmed = new Set<number>()
  readonly #exchange: string
  readonly #routingKey: string
  #next = 0

  constructor(exchange: string, routingKey: string) {
    super()
    this.#exchange = exchange
    this.#routingKey = routingKey
  }

  protected async session(client: ChannelModel, signal: AbortSignal): Promise<void> {
    const channel = await client.createConfirmChannel()
    channel.on('error', () => undefined) // The confirm rejects.
    for (; !signal.aborted; await sleep(PACE_MS)) {
      const number = this.#next
      this.#next += 1
      channel.publish(this.#exchange, this.#routingKey, Buffer.from(String(number)), { persistent: true })
      await channel.waitForConfirms()
      this.confirmed.add(number)
    }
  }
}

export class Subscriber extends RoamingClient {
  readonly queue: string
  readonly #publisher: Publisher
  readonly #arguments: object
  readonly #arrived = new Set<number>()
  #deliveries = 0

  /** The subscriber must receive every message that `publisher` has had confirmed. */
  constructor(queue: string, publisher: Publisher, consumerArguments: object = {}) {
    super()
    this.queue = queue
    this.#publisher = publisher
    this.#arguments = consumerArguments
  }

  get missing(): readonly number[] {
    return [...this.#publisher.confirmed.difference(this.#arrived)]
  }

  get summary(): string {
    const duplicates = this.#deliveries - this.#arrived.size
    return `${this.queue}: ${this.#publisher.confirmed.size} confirmed, ${this.missing.length} missing, ${duplicates} twice`
  }

  protected async session(client: ChannelModel, signal: AbortSignal): Promise<void> {
    const channel = await client.createChannel()
    const ended = Promise.withResolvers<void>()
    channel.on('error', () => undefined) // The channel closes next.
    channel.once('close', () => ended.resolve())
    signal.addEventListener('abort', () => ended.resolve())
    await channel.prefetch(100)
    const receive: Parameters<typeof channel.consume>[1] = (message) => {
      if (message === null) return ended.resolve()
      this.#arrived.add(Number(message.content.toString()))
      this.#deliveries += 1
      if (!signal.aborted) channel.ack(message)
    }
    await channel.consume(this.queue, receive, { arguments: this.#arguments })
    if (!signal.aborted) await ended.promise
  }
}
