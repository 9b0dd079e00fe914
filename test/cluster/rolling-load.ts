// The manual's commands for a rolling restart, and the clients that run meanwhile.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalNode, until } from '@warren/testkit/nodes'
import { type ConfirmChannel, connect } from 'amqplib'
import { expect } from 'vitest'

export const TYPES = { mirrored: {}, quorum: { 'x-queue-type': 'quorum' } }
/** One queue of each type is declared through each node, so that every node leads both. */
export const QUEUES = Object.keys(TYPES).flatMap((type) => [1, 2, 3].map((number) => `${type}.${number}`))
/** Nobody consumes these until the end: their messages are written by both versions and survive every restart. */
export const BACKLOGS = Object.keys(TYPES).map((type) => `${type}.backlog`)
/** Pause between two rounds of publishes, which bounds the load. */
const PACE_MS = 20
export const WAIT_MS = 90_000

/** The shell block of the manual that upgrades one node. */
export function upgradeCommands(): readonly string[] {
  const docs = join(import.meta.dirname, '../../packages/docs')
  const pages = readdirSync(docs).filter((name) => name.endsWith('.md'))
  const blocks = pages.flatMap((name) => readFileSync(join(docs, name), 'utf8').split('```'))
  const found = blocks.find((block) => block.startsWith('sh') && block.includes('ctl drain\nsystemctl stop'))
  if (found === undefined) throw new Error('the manual has no commands for a rolling upgrade')
  return found.split('\n')
}

/** Publishes with confirms to every queue and consumes, through one node at a time. */
export class Load {
  readonly confirmed: ReadonlyMap<string, string[]>
  readonly received = new Set<string>()
  readonly failures: string[] = []
  readonly #queues: readonly string[]
  #serial = 0

  constructor(queues = QUEUES, backlogs = BACKLOGS) {
    this.#queues = queues
    this.confirmed = new Map([...queues, ...backlogs].map((queue) => [queue, []]))
  }

  /** Keeps the load running through `node` for as long as `work` takes. */
  async during(node: LocalNode, work: () => Promise<void>): Promise<void> {
    const connection = await connect(node.uri)
    connection.on('error', (error: Error) => this.failures.push(error.message))
    const channel = await connection.createConfirmChannel()
    channel.on('error', (error: Error) => this.failures.push(error.message))
    for (const queue of this.#queues) await this.#consume(channel, queue)
    let isOver = false
    const publishing = (async () => {
      for (; !isOver && this.failures.length === 0; await sleep(PACE_MS))
        await Promise.all([...this.confirmed.keys()].map((queue) => this.#publish(channel, queue)))
    })()
    try {
      await work()
    } finally {
      isOver = true
      await publishing
    }
    expect(this.failures).toEqual([])
    const isConsumed = (): boolean =>
      this.#queues.every((queue) => this.confirmed.get(queue)?.every((id) => this.received.has(id)))
    await until('every confirmed message is delivered', isConsumed, WAIT_MS)
    await connection.close()
  }

  /** Resolves once every queue has confirmed more messages. */
  async progress(): Promise<void> {
    const target = this.#serial + 10 * this.confirmed.size
    await until('publishes are confirmed', () => this.#serial > target || this.failures.length > 0, WAIT_MS)
  }

  async #consume(channel: ConfirmChannel, queue: string): Promise<void> {
    await channel.consume(queue, (message) => {
      if (message === null) this.failures.push(`the consumer of ${queue} was cancelled`)
      else {
        this.received.add(message.content.toString())
        channel.ack(message)
      }
    })
  }

  #publish(channel: ConfirmChannel, queue: string): Promise<void> {
    this.#serial += 1
    const id = String(this.#serial)
    return new Promise((done) => {
      channel.sendToQueue(queue, Buffer.from(id), { persistent: true, messageId: id }, (error) => {
        if (error) this.failures.push(`message ${id} to ${queue} was nacked`)
        else this.confirmed.get(queue)?.push(id)
        done()
      })
    })
  }
}
