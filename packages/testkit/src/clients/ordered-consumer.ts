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

  constructor(queue: string) {
    this.#queue = queue
  }

  async start(uri: string): Promise<void> {
    const connection = await open(uri)
    this.#connection = connection
    const channel = await connection.createChannel()
    channel.on('error', () => undefined) // A failure shows as a closed connection or a missing message.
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
   * Waits until all `numbers` are delivered, and returns those that are not. It gives up only when the next of them takes
   * `STALLED_MS`, so a slow consumer is not mistaken for a lost message.
   */
  async catchUp(numbers: ReadonlySet<number>): Promise<number[]> {
    const isMissing = (number: number): boolean => !this.delivered.has(number)
    try {
      for (const number of numbers) if (isMissing(number)) await until('', () => !isMissing(number), STALLED_MS)
    } catch {
      // The caller reports the missing numbers.
    }
    return [...numbers].filter(isMissing)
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
