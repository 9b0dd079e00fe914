// A publisher that numbers its messages and records the confirms, and a drain that returns the numbers in a queue.
import { type ChannelModel, type ConfirmChannel, connect } from 'amqplib'
import { until } from '../nodes/index.ts'

const WINDOW = 200
const BACKLOG_MAX = 10_000
const CONNECT_MS = 15_000

export interface Drained {
  /** In the order of delivery. */
  readonly numbers: readonly number[]
}

/** The size, routing and rate of the messages. */
interface LoadShape {
  /** At least 16. */
  bodyBytes(number: number): number
  /** Further queues that receive each message. */
  readonly copiesTo: readonly string[]
  /** Limits the average rate. Without a consumer, the backlog otherwise grows with the speed of the disk. */
  readonly perSecondMax: number
}

const DEFAULT_SHAPE: LoadShape = { bodyBytes: () => 256, copiesTo: [], perSecondMax: Number.POSITIVE_INFINITY }

export class ConfirmedLoad {
  readonly queue: string
  readonly #shape: LoadShape
  readonly confirmed = new Set<number>()
  readonly nacked = new Set<number>()
  #next = 1
  #running = false
  #done: Promise<void> = Promise.resolve()

  constructor(queue: string, shape: Partial<LoadShape> = {}) {
    this.queue = queue
    this.#shape = { ...DEFAULT_SHAPE, ...shape }
  }

  get published(): number {
    return this.#next - 1
  }

  /**
   * Publishes persistent messages with up to 200 outstanding until `stop` or until the connection breaks. With a
   * consumer's `delivered`, it waits while that consumer is `BACKLOG_MAX` messages behind. An unbounded backlog grows
   * with every step that has to copy it, so a test's duration would grow much faster than the machine's load.
   */
  async start(uri: string, delivered?: ReadonlySet<number>): Promise<void> {
    const connection = await open(uri)
    const channel = await connection.createConfirmChannel()
    channel.on('error', () => this.#halt())
    this.#running = true
    this.#done = this.#run(connection, channel, delivered)
  }

  /** Resolves once all outstanding publishes are answered or the connection has broken. */
  async stop(): Promise<void> {
    this.#running = false
    await this.#done
  }

  /** Resolves after `count` more confirms. */
  flows(count = 500): Promise<void> {
    const before = this.confirmed.size
    return until('publishes are confirmed', () => this.confirmed.size > before + count)
  }

  #halt(): void {
    this.#running = false
  }

  async #run(connection: ChannelModel, channel: ConfirmChannel, delivered?: ReadonlySet<number>): Promise<void> {
    let outstanding = 0
    let isBroken = false
    let wake: (() => void) | undefined
    const answer = (): Promise<void> => new Promise((resolve) => (wake = resolve))
    const settle = (): void => {
      outstanding -= 1
      wake?.()
    }
    connection.on('close', () => {
      this.#running = false
      isBroken = true
      wake?.()
    })
    const startedMs = performance.now()
    const firstNumber = this.#next
    while (this.#running) {
      const isConsumerBehind = delivered !== undefined && this.confirmed.size - delivered.size >= BACKLOG_MAX
      const dueMs = startedMs + ((this.#next - firstNumber) / this.#shape.perSecondMax) * 1000
      if (isConsumerBehind || performance.now() < dueMs) {
        await new Promise((retry) => setTimeout(retry, 10))
        continue
      }
      const number = this.#next
      this.#next += 1
      outstanding += 1
      const body = Buffer.from(`${number} `.padEnd(this.#shape.bodyBytes(number), 'x'))
      channel.sendToQueue(this.queue, body, { persistent: true, CC: [...this.#shape.copiesTo] }, (error) => {
        if (error === null || error === undefined) this.confirmed.add(number)
        else this.nacked.add(number)
        settle()
      })
      if (outstanding < WINDOW) {
        if (number % 16 === 0) await new Promise((turn) => setImmediate(turn))
        continue
      }
      await answer()
    }
    while (outstanding > 0 && !isBroken) await answer()
    await connection.close().catch(() => undefined) // The connection is already broken.
  }
}

/** Takes everything that is ready, acknowledges the first `ackCount` of it and leaves the rest. */
export async function drain(uri: string, queue: string, ackCount: number): Promise<Drained> {
  const connection = await open(uri)
  const channel = await connection.createConfirmChannel()
  const { messageCount } = await channel.checkQueue(queue)
  const numbers: number[] = []
  let acknowledgedTo = 0
  if (messageCount > 0) {
    await new Promise<void>((resolve, reject) => {
      channel.on('error', reject)
      connection.on('close', () => reject(new Error('the connection closed while draining')))
      void channel.consume(queue, (message) => {
        if (message === null) return reject(new Error('the consumer was cancelled'))
        numbers.push(Number.parseInt(message.content.toString('latin1', 0, 16), 10))
        if (numbers.length <= ackCount) acknowledgedTo = message.fields.deliveryTag
        if (numbers.length === messageCount) resolve()
      })
    })
  }
  if (acknowledgedTo > 0)
    channel.ack({ fields: { deliveryTag: acknowledgedTo } } as Parameters<typeof channel.ack>[0], true)
  // Once a later persistent publish is confirmed, the acks are on disk too.
  await channel.assertQueue(`${queue}.barrier`, { durable: true })
  channel.sendToQueue(`${queue}.barrier`, Buffer.from('barrier'), { persistent: true })
  await channel.waitForConfirms()
  await channel.purgeQueue(`${queue}.barrier`)
  connection.removeAllListeners('close')
  await connection.close()
  return { numbers }
}

/** Retries until the node accepts the connection or the deadline passes. */
export async function open(uri: string): Promise<ChannelModel> {
  const deadlineMs = performance.now() + CONNECT_MS
  for (;;) {
    try {
      const connection = await connect(uri, { noDelay: true })
      connection.on('error', () => undefined) // Each use listens for 'close', which follows every error.
      return connection
    } catch (error) {
      if (performance.now() > deadlineMs) throw error
      await new Promise((wake) => setTimeout(wake, 100))
    }
  }
}
