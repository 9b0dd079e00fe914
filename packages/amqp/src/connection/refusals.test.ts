import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'

const FULL = plainToTable({ 'x-max-length': 0, 'x-overflow': 'reject-publish' })

async function start(config = {}) {
  const cluster = await BrokerCluster.open(['a', 'b'], config)
  const recorded = []
  for (const node of ['a', 'b'])
    cluster.node(node).broker.refusals.watch(({ outcome, cause }) => recorded.push(`${node} ${outcome} ${cause}`))
  const connect = async (node, options = {}) => {
    const client = await cluster.open(node, options)
    await client.call(1, { kind: 'channel.open' })
    return client
  }
  return { cluster, recorded, connect }
}

test.each([
  ['classic', 'a', 'a'],
  ['classic', 'b', 'a'],
  ['quorum', 'b', 'b'],
])(
  'a publish without confirms that a full %s queue refuses is one drop (client on %s)',
  async (type, node, recorder) => {
    const { cluster, recorded, connect } = await start()
    const table = [...FULL, ...plainToTable({ 'x-queue-type': type })]
    await (await connect('a')).declareQueue(1, 'q', { durable: true, arguments: table })
    const client = await connect(node)
    client.publish(1, 'q', Buffer.from('m'))
    await cluster.pass(3_000)
    expect(recorded).toEqual([`${recorder} drop maxLength`])
  },
)

test('an unroutable message is a drop', async () => {
  const { cluster, recorded, connect } = await start()
  const client = await connect('a')
  client.publish(1, 'nowhere', Buffer.from('m'))
  await cluster.pass(100)
  expect(recorded).toEqual(['a drop unroutable'])
})

test('a client without heartbeats, and one without a handshake, are each recorded once', async () => {
  const { cluster, recorded, connect } = await start()
  await connect('a', { heartbeat: 5 })
  cluster.connect('b')
  await cluster.pass(90_000)
  expect(recorded.sort()).toEqual(['a close missedHeartbeats', 'b close handshakeTimeout'])
})

test('the blocked publishes of a lost connection are recorded as dropped', async () => {
  const { cluster, recorded, connect } = await start()
  const client = await connect('a')
  await client.declareQueue(1, 'q')
  cluster.node('a').broker.setAlarm('memory', true)
  client.publish(1, 'q', Buffer.from('m'))
  await cluster.quiet()
  client.transport.destroy()
  await cluster.pass(1_000)
  expect(recorded).toEqual(['a drop resourceAlarm'])
})
