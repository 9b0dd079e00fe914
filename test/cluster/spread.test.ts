// A backlog that one consumer cannot work off is shared by several, in order by key, through the failure of the node that has it.
import { setTimeout as wait } from 'node:timers/promises'
import { open } from '@warren/testkit/clients'
import { startCluster, until } from '@warren/testkit/nodes'
import type { Channel, ChannelModel } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const BACKLOG = 3_000
const KEYS = 25
const PREFETCH = 5
/** Slow enough that one consumer would need a minute. */
const WORK_MS = 20
const TEST_MS = 180_000

/** What all consumers have seen of each key. */
class KeyOrder {
  readonly seen = new Set<number>()
  readonly wrong: string[] = []
  readonly #last = new Map<string, number>()

  take(key: string, number: number, redelivered: boolean): void {
    if (this.seen.has(number)) {
      if (!redelivered) this.wrong.push(`${number} of ${key} came again without a mark`)
      return
    }
    this.seen.add(number)
    const last = this.#last.get(key) ?? -1
    if (number < last) this.wrong.push(`${number} of ${key} came after ${last}`)
    this.#last.set(key, number)
  }
}

class Worker {
  taken = 0
  #isOver = false
  readonly #connection: ChannelModel

  private constructor(connection: ChannelModel) {
    this.#connection = connection
  }

  static async start(uri: string, order: KeyOrder): Promise<Worker> {
    const connection = await open(uri)
    const channel: Channel = await connection.createChannel()
    const worker = new Worker(connection)
    channel.on('error', () => undefined) // What is missing tells.
    await channel.prefetch(PREFETCH)
    await channel.consume('orders', async (message) => {
      if (message === null) return
      const key = String(message.properties.headers?.['customer'])
      order.take(key, Number(message.content.toString()), message.fields.redelivered)
      worker.taken += 1
      await wait(WORK_MS)
      if (!worker.#isOver) channel.ack(message)
    })
    return worker
  }

  stop(): Promise<void> {
    this.#isOver = true
    return this.#connection.close()
  }
}

test(
  'a backlog is spread, shared in order by key while its leader dies, and joined again',
  async () => {
    const cluster = await startCluster(3, { joined: true })
    onTestFinished(() => cluster.close())
    const [leader, second, third] = [cluster.node(1), cluster.node(2), cluster.node(3)]
    const declaring = await open(leader.uri)
    const quorum = { 'x-queue-type': 'quorum', 'x-single-active-consumer': true }
    await (await declaring.createChannel()).assertQueue('orders', { durable: true, arguments: quorum })
    await declaring.close()
    const client = await open(second.uri)
    const channel = await client.createConfirmChannel()
    let published = 0
    const publish = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i += 1) {
        const headers = { customer: `c${published % KEYS}` }
        channel.sendToQueue('orders', Buffer.from(String(published)), { persistent: true, headers })
        published += 1
      }
      await channel.waitForConfirms()
    }
    await publish(BACKLOG)
    const order = new KeyOrder()
    const workers: Worker[] = []
    for (const { uri } of [second, third, second, third, second, third]) workers.push(await Worker.start(uri, order))
    await until('a consumer has a message of each key', () => workers.some(({ taken }) => taken >= KEYS))
    expect(workers.filter(({ taken }) => taken > 0)).toHaveLength(1)
    await third.mustCtl('spread_queue', 'orders', '--by', 'header:customer')
    await until('all take part', async () => workers.every(({ taken }) => taken > 5))
    await leader.kill()
    await publish(KEYS * 10)
    await until('it goes on', async () => order.seen.size > BACKLOG / 2, 60_000)
    await second.mustCtl('join_queue', 'orders')
    const before = workers.map(({ taken }) => taken)
    const takers = (count: number) => workers.filter(({ taken }, at) => taken >= before[at] + count)
    await publish(KEYS * 4)
    await until('one consumer continues', () => takers(KEYS * 4).length > 0)
    expect(takers(PREFETCH + 1), 'the others receive only what was on its way').toHaveLength(1)
    await third.mustCtl('spread_queue', 'orders', '--by', 'header:customer')
    await until('all has come', async () => order.seen.size === published, 60_000)
    expect(order.wrong).toEqual([])
    await Promise.all([client.close(), ...workers.map((worker) => worker.stop())])
  },
  TEST_MS,
)
