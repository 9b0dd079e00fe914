/** The queues, exchanges and clients of a sample shop, for screenshots and demonstrations. It runs until `stop`. */
import { setTimeout as sleep } from 'node:timers/promises'
import amqp from 'amqplib'

const QUEUES = [
  { name: 'orders.paid', key: 'order.*.paid', consumers: 3, prefetch: 50, workMs: 0 },
  { name: 'orders.shipped', key: 'order.*.shipped', consumers: 1, prefetch: 20, workMs: 0 },
  { name: 'invoices', key: 'order.*.paid', consumers: 1, prefetch: 5, workMs: 18 },
  { name: 'emails', key: 'order.#', consumers: 2, prefetch: 20, workMs: 4 },
  { name: 'reports.nightly', key: 'order.eu.*', consumers: 0, prefetch: 0, workMs: 0 },
] as const
const KEYS = ['order.eu.paid', 'order.us.paid', 'order.eu.shipped', 'order.us.shipped', 'order.asia.paid']
const MESSAGES_PER_TURN = 8
const TURN_MS = 50

export interface SampleShop {
  stop(): Promise<void>
}

/** The clients are spread over `uris`. */
export async function openShop(uris: readonly string[]): Promise<SampleShop> {
  const connections: amqp.ChannelModel[] = []
  const open = async (name: string): Promise<amqp.ChannelModel> => {
    const uri = uris[connections.length % uris.length] ?? ''
    const connection = await amqp.connect(uri, { clientProperties: { connection_name: name } })
    connection.on('error', () => undefined) // The node may be stopped during a demonstration.
    connections.push(connection)
    return connection
  }
  const web = await (await open('web-shop')).createConfirmChannel()
  await declare(web)
  for (const { name, consumers, prefetch, workMs } of QUEUES) {
    for (let index = 0; index < consumers; index += 1) {
      await work(await open(`${name.split('.')[0]}-worker-${index + 1}`), { name, prefetch, workMs })
    }
  }
  let isOpen = true
  const selling = sell(web, () => isOpen)
  return {
    stop: async () => {
      isOpen = false
      await selling
      await Promise.allSettled(connections.map((connection) => connection.close()))
    },
  }
}

async function declare(channel: amqp.Channel): Promise<void> {
  await channel.assertExchange('orders', 'topic')
  await channel.assertExchange('orders.dead', 'fanout')
  await channel.assertQueue('orders.dead')
  await channel.bindQueue('orders.dead', 'orders.dead', '')
  for (const { name, key } of QUEUES) {
    const isOld = name === 'reports.nightly'
    await channel.assertQueue(name, { deadLetterExchange: 'orders.dead', ...(isOld ? { maxLength: 50_000 } : {}) })
    await channel.bindQueue(name, 'orders', key)
  }
}

async function work(
  connection: amqp.ChannelModel,
  { name, prefetch, workMs }: { name: string; prefetch: number; workMs: number },
): Promise<void> {
  const channel = await connection.createChannel()
  channel.on('error', () => undefined)
  await channel.prefetch(prefetch)
  let last = Promise.resolve()
  await channel.consume(name, (message) => {
    if (message === null) return
    const done = (): void => {
      try {
        channel.ack(message)
      } catch {
        return // The connection has closed.
      }
    }
    last = workMs === 0 ? last.then(done) : last.then(() => sleep(workMs)).then(done)
  })
}

async function sell(channel: amqp.Channel, isOpen: () => boolean): Promise<void> {
  for (let number = 1; isOpen(); await sleep(TURN_MS)) {
    // The rate varies over time.
    const count = MESSAGES_PER_TURN * (1 + Math.sin(number / 400))
    for (let index = 0; index < count; index += 1) {
      number += 1
      const order = JSON.stringify({ order: number, total: (number % 97) + 0.5, customer: `c-${number % 31}` })
      const key = KEYS[number % KEYS.length] ?? ''
      try {
        channel.publish('orders', key, Buffer.from(order), { persistent: true, contentType: 'application/json' })
      } catch {
        return // The connection has closed.
      }
    }
  }
}
