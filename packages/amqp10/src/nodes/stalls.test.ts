import { expect, test } from 'vitest'
import { openStalling } from '../../../amqp/test-support/stalling-cluster.ts'
import { connect } from '../../test-support/connect.ts'

const SETTLED = { 4: true }

test("a receiver, and settled messages, wait for their queue's stalled node", async () => {
  const { cluster, stall, resume } = await openStalling()
  const client = await connect(cluster)
  const [sender, receiver] = [client.sender('/queues/q'), client.receiver('/queues/q')]
  await client.events()

  cluster.node('a').lanes.hold('c')
  client.send(sender, { value: 'in transit' }, SETTLED)
  await stall('c')
  client.send(sender, { value: 'absent' }, SETTLED)
  client.flow(receiver, 10)
  expect(await client.events()).toEqual([])
  await resume('c')

  expect(await client.events()).toEqual([expect.stringContaining('in transit'), expect.stringContaining('absent')])
})

test.each(['end', 'close'])(
  '%s is answered when the settled messages have reached their queue (CLOSE-1)',
  async (name) => {
    const { cluster } = await openStalling()
    const client = await connect(cluster)
    const sender = client.sender('/queues/q')
    await client.events()

    cluster.node('a').lanes.hold('c')
    client.send(sender, { value: 'row' }, SETTLED)
    client.frame(name, [])
    await client.read()
    expect(client.frames.at(-1).name).not.toBe(name)

    cluster.node('a').lanes.release('c')
    await client.read()
    expect(client.frames.at(-1).name).toBe(name)
  },
)

test('no end follows the close by an operator while the session waits for its queue', async () => {
  const { cluster } = await openStalling()
  const client = await connect(cluster)
  const sender = client.sender('/queues/q')
  await client.events()

  cluster.node('a').lanes.hold('c')
  client.send(sender, { value: 'row' }, SETTLED)
  client.frame('end', [])
  await client.read()
  cluster.node('a').broker.closeConnections('by an operator', 'closedByOperator')
  await client.read()
  expect(client.frames.at(-1).name).toBe('close')

  cluster.node('a').lanes.release('c')
  await client.read()
  expect(client.frames.at(-1).name).toBe('close')
})
