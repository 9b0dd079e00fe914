// A publisher and a consumer of numbered messages that keep running while their broker is replaced.
import { setTimeout as sleep } from 'node:timers/promises'
import { type ChannelModel, connect } from 'amqplib'

const PACE_MS = 10
const NO_WAIT: Wait = { ms: 0, atMs: 0 }

export interface Wait {
  readonly ms: number
  readonly atMs: number
}

export class SteadyClients {
  readonly queue: string
  /** The confirmed numbers, and the number of deliveries of each. */
  readonly confirmed = new Set<number>()
  readonly arrived = new Map<number, number>()
  /** The longest gap between deliveries and the longest wait for a confirm, each with its end time. */
  #longestPause = NO_WAIT
  #longestConfirm = NO_WAIT
  /** The longest time that the consumer took to change brokers. It is part of a gap between deliveries. */
  #longestMove = NO_WAIT
  /** Deliveries whose routing key differs from the published one. */
  otherKeys = 0
  #lastMs = performance.now()
  #next = 0
  #isPublishing = false
  #publishing: Promise<void> = Promise.resolve()
  #consumer: ChannelModel | undefined

  constructor(queue: string) {
    this.queue = queue
  }

  get duplicates(): number {
    return [...this.arrived.values()].reduce((sum, times) => sum + times - 1, 0)
  }

  get missing(): number {
    return [...this.confirmed].filter((number) => !this.arrived.has(number)).length
  }

  /** Returns the longest waits since the previous call. */
  takeWaits(): { readonly pause: Wait; readonly confirm: Wait; readonly move: Wait } {
    const waits = { pause: this.#longestPause, confirm: this.#longestConfirm, move: this.#longestMove }
    this.#longestMove = NO_WAIT
    this.#longestPause = NO_WAIT
    this.#longestConfirm = NO_WAIT
    return waits
  }

  async publishTo(uri: string): Promise<void> {
    await this.stopPublishing()
    const client = await connect(uri)
    client.on('error', () => undefined) // A failure shows as missing messages.
    const channel = await client.createConfirmChannel()
    await channel.assertExchange('steady', 'topic')
    await channel.bindQueue(this.queue, 'steady', `${this.queue}.#`)
    this.#isPublishing = true
    this.#publishing = (async () => {
      while (this.#isPublishing) {
        const number = this.#next
        this.#next += 1
        const sentMs = performance.now()
        channel.publish('steady', `${this.queue}.key`, Buffer.from(String(number)), { persistent: true })
        await channel.waitForConfirms()
        this.confirmed.add(number)
        this.#longestConfirm = longer(this.#longestConfirm, sentMs)
        await sleep(PACE_MS)
      }
      await client.close()
    })()
  }

  async stopPublishing(): Promise<void> {
    this.#isPublishing = false
    await this.#publishing
  }

  async consumeFrom(uri: string): Promise<void> {
    const leftMs = performance.now()
    await this.stopConsuming()
    const client = await connect(uri)
    client.on('error', () => undefined) // A failure shows as missing messages.
    this.#consumer = client
    const channel = await client.createChannel()
    await channel.prefetch(50)
    await channel.consume(this.queue, (message) => {
      if (message === null) return
      const number = Number(message.content.toString())
      this.arrived.set(number, (this.arrived.get(number) ?? 0) + 1)
      if (message.fields.routingKey !== `${this.queue}.key`) this.otherKeys += 1
      this.#longestPause = longer(this.#longestPause, this.#lastMs)
      this.#lastMs = performance.now()
      channel.ack(message)
    })
    this.#longestMove = longer(this.#longestMove, leftMs)
  }

  async stopConsuming(): Promise<void> {
    await this.#consumer?.close()
    this.#consumer = undefined
  }
}

function longer(longest: Wait, sinceMs: number): Wait {
  const atMs = performance.now()
  return atMs - sinceMs > longest.ms ? { ms: atMs - sinceMs, atMs } : longest
}
