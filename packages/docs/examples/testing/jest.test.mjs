// Run with `NODE_OPTIONS=--experimental-vm-modules npx jest`, as Jest requires for ES modules.
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals'
import amqplib from 'amqplib'
import { startBroker } from 'warren'

const definitions = { queues: [{ vhost: '/', name: 'orders', durable: true }] }
let broker
let connection
let channel

beforeAll(async () => {
  broker = await startBroker({ definitions })
})
beforeEach(async () => {
  await broker.reset()
  await connect()
})
afterEach(() => connection.close())
afterAll(() => broker.stop())

async function connect() {
  connection = await amqplib.connect(broker.url)
  channel = await connection.createConfirmChannel()
}

test('an order survives a restart of the broker', async () => {
  channel.sendToQueue('orders', Buffer.from('4711'), { persistent: true })
  await channel.waitForConfirms()
  await broker.restart()
  await connect()
  const message = await channel.get('orders')
  expect(message.content.toString()).toBe('4711')
})

test('each test starts with empty queues', async () => {
  const { messageCount } = await channel.checkQueue('orders')
  expect(messageCount).toBe(0)
})
