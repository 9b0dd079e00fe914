// Only consuming frees a full disk. A commit that the disk cannot store must not withhold earlier ones (DELIVERY-8).
import { SinglePublish, takeContent } from '@warren/broker'
import { ByteWriter, encodeContent, plainToTable } from '@warren/codec'
import { MessageRef } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf, queueDeclare } from '../../../test-support/test-client.ts'

const PERSISTENT = { deliveryMode: 2 }
/** The log needs a new file for this body. */
const LARGE = 'x'.repeat(2 * 1024 ** 2)

/** The queue `q` is on node a. */
async function open() {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const connect = async (node) => {
    const client = await cluster.open(node)
    await client.channel(1)
    return client
  }
  const consumer = await connect('a')
  await consumer.call(1, queueDeclare('q', { durable: true }))

  /** Begins the second commit while the first is being synced, on a disk that is full by then. */
  const consumeAfter = async (commits) => {
    const { disk } = cluster.node('a')
    disk.hold()
    for (const commit of commits) {
      commit()
      await cluster.quiet()
      disk.bytesMax = 0
    }
    disk.proceed()
    await cluster.pass(500)
    await consumer.call(1, consumeOf('q', 'c'))
    await cluster.pass(1_000)
    return (await consumer.all()).map(({ body }) => String(body).slice(0, 10))
  }
  return { cluster, connect, consumeAfter }
}

test('a transaction can be consumed while a full disk cannot store the next one', async () => {
  const { connect, consumeAfter } = await open()
  const commits = []
  for (const body of ['safe', LARGE]) {
    const client = await connect('a')
    await client.call(1, { kind: 'tx.select' })
    for (const each of [body, 'too']) client.publish(1, 'q', each, { properties: PERSISTENT })
    commits.push(() => client.send(1, { kind: 'tx.commit' }))
  }
  expect(await consumeAfter(commits)).toEqual(['safe', 'too'])
})

test("a transactional exchange's message can be consumed while a full disk cannot store the next one", async () => {
  const { cluster, consumeAfter } = await open()
  const { broker, metadata } = cluster.node('a')
  const target = broker.directory.get(metadata.current.queue('/', 'q'))
  const commits = ['safe', LARGE].map((body, index) => () => {
    const content = new ByteWriter()
    const properties = { ...PERSISTENT, headers: plainToTable({ 'x-transaction-sequence': `7.0 ${index + 1} 1` }) }
    encodeContent({ exchange: 'tx', routingKey: '', properties, body: Buffer.from(body) }, content)
    const message = new MessageRef()
    takeContent(message, content.buffer, 0, content.length)
    message.markAsCommitted()
    broker.directory.dispatcher.publish([target], 1, message, new SinglePublish(() => {}), 0)
  })
  expect(await consumeAfter(commits)).toEqual(['safe'])
})
