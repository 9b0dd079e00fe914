// A client that stays: it publishes with a new routing key each time to a quorum queue and a stream, and consumes both.
import { setTimeout as sleep } from 'node:timers/promises'
import type { LocalNode } from '@warren/testkit/nodes'
import type amqplib from 'amqplib'
import { connectAmqp } from '../greedy-clients.ts'

const MESSAGES = 20
const BODY = Buffer.alloc(1_000)
const CONFIRM_MS_MAX = 120_000
const QUEUES = {
  'lasting-queue': { 'x-queue-type': 'quorum' },
  'lasting-stream': {
    'x-queue-type': 'stream',
    'x-max-length-bytes': 1_000_000,
    'x-stream-max-segment-size-bytes': 500_000,
  },
}

export class LastingClient {
  readonly #nodes: readonly LocalNode[]
  #end = new AbortController()
  /** One for each node. Undefined until the first publish, and after a failure. */
  #channels: readonly amqplib.ConfirmChannel[] | undefined = undefined
  #published = 0

  constructor(nodes: readonly LocalNode[]) {
    this.#nodes = nodes
  }

  /** After a rejection, the next call connects again. */
  async publish(count = MESSAGES): Promise<void> {
    const done = new AbortController()
    const late = sleep(CONFIRM_MS_MAX, undefined, { signal: done.signal }).then(() => {
      throw new Error(`the lasting client has no confirms within ${CONFIRM_MS_MAX} ms`)
    })
    try {
      await Promise.race([this.#publish(count), late])
    } catch (error) {
      this.close()
      throw error
    } finally {
      done.abort()
    }
  }

  close(): void {
    this.#end.abort()
    this.#end = new AbortController()
    this.#channels = undefined
  }

  async #publish(count: number): Promise<void> {
    this.#channels ??= await Promise.all(this.#nodes.map((node) => this.#open(node)))
    const channels = this.#channels
    for (let left = count; left > 0; left -= 1) {
      this.#published += 1
      const channel = channels[this.#published % channels.length]
      channel?.publish('amq.topic', `lasting.${this.#published}`, BODY, { persistent: true })
    }
    await Promise.all(channels.map((channel) => channel.waitForConfirms()))
  }

  async #open(node: LocalNode): Promise<amqplib.ConfirmChannel> {
    const channel = await (await connectAmqp(node, this.#end.signal)).createConfirmChannel()
    let isOpen = true
    channel.on('error', () => {}).on('close', () => (isOpen = false))
    await channel.prefetch(MESSAGES)
    for (const [queue, settings] of Object.entries(QUEUES)) {
      await channel.assertQueue(queue, { arguments: settings })
      await channel.bindQueue(queue, 'amq.topic', 'lasting.*')
      await channel.consume(queue, (message) => message !== null && isOpen && channel.ack(message))
    }
    return channel
  }
}
