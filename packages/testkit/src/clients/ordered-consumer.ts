// A consumer for a ConfirmedLoad. It acknowledges every message and checks the order of first deliveries.
import type { ChannelModel } from 'amqplib'
import { until } from '../nodes/index.ts'
import { open } from './confirmed-load.ts'

const PREFETCH = 100
const STALLED_MS = 60_000

export class OrderedConsumer {
  /** The numbers that were delivered. */
  readonly delivered = new Set<number>()
  /** Numbers that were first delivered after a higher one. */
  readonly late: number[] = []
  /** Numbers that were delivered again without the `redelivered` flag. */
  readonly unmarked: number[] = []
  /** The broker cancelled it. */
  isCancelled = false
  readonly #queue: string
  #connection: ChannelModel | undefined
  #highest = 0
  /** The error that closed the channel or the connection. */
  #closedBy: string | undefined

  constructor(queue: string) {
    this.#queue = queue
  }

  async start(uri: string): Promise<void> {
    const connection = await open(uri)
    this.#connection = connection
    const channel = await connection.createChannel()
    this.#closedBy = undefined
    channel.on('error', (error: Error) => (this.#closedBy = error.message))
    connection.on('close', (error?: Error) => (this.#closedBy ??= error?.message))
    await channel.prefetch(PREFETCH)
    await channel.consume(this.#queue, (message) => {
      if (message === null) {
        this.isCancelled = true
        return
      }
      this.#take(Number.parseInt(message.content.toString('latin1', 0, 16), 10), message.fields.redelivered)
      channel.ack(message)
    })
  }

  async stop(): Promise<void> {
    await this.#connection?.close()
    this.#connection = undefined
  }

  /**
   * Waits until all `numbers` are delivered. It fails only when the next of them takes `STALLED_MS`, so a slow consumer is
   * not mistaken for a lost message.
   */
  async catchUp(numbers: ReadonlySet<number>): Promise<void> {
    const isMissing = (number: number): boolean => !this.delivered.has(number)
    for (const number of numbers) {
      if (!isMissing(number)) continue
      await until(`message ${number} is delivered`, () => !isMissing(number), STALLED_MS).catch((cause: unknown) => {
        const count = [...numbers].filter(isMissing).length
        const state = `highest delivered: ${this.#highest}, cancelled: ${this.isCancelled}, closed: ${this.#closedBy ?? false}`
        throw new Error(`${count} confirmed, not delivered (first: ${number}, ${state})`, { cause })
      })
    }
  }

  #take(number: number, redelivered: boolean): void {
    if (this.delivered.has(number)) {
      if (!redelivered) this.unmarked.push(number)
      return
    }
    this.delivered.add(number)
    if (number < this.#highest) this.late.push(number)
    else this.#highest = number
  }
}
