// Run with `node --test`. Each test has a broker of its own, which `await using` stops.
const assert = require('node:assert/strict')
const { once } = require('node:events')
const { test } = require('node:test')
const amqplib = require('amqplib')
const { startBroker } = require('warren')

const definitions = { queues: [{ vhost: '/', name: 'orders', arguments: { 'x-queue-type': 'quorum' } }] }

test('a client notices a broken connection', async () => {
  await using broker = await startBroker({ definitions })
  const connection = await amqplib.connect(broker.url)
  const failure = once(connection, 'error')
  await broker.dropConnections()
  const [error] = await failure
  assert.match(error.message, /Unexpected close|ECONNRESET/)
})

test('an order is confirmed while one of three nodes is stopped', async () => {
  await using broker = await startBroker({ definitions, nodes: 3 })
  const [first, second] = broker.nodes
  await first.stop()
  const connection = await amqplib.connect(second.url)
  const channel = await connection.createConfirmChannel()
  channel.sendToQueue('orders', Buffer.from('4711'))
  await channel.waitForConfirms()
  await first.start()
  assert.equal((await channel.checkQueue('orders')).messageCount, 1)
  await connection.close()
})
