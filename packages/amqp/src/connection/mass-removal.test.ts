/** A closing connection's consumers and exclusive queues are removed in slices. */
import { plainToTable } from '@warren/codec'
import { WORK } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { consumeOf, queueDeclare } from '../../test-support/test-client.ts'

const CONSUMERS = 100
const PER_SLICE = 16
const CHANNEL_CLOSE = { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 }
const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index))

describe.each([
  ['a lost connection', (client) => client.vanish()],
  ['a closed channel', (client) => client.send(1, CHANNEL_CLOSE)],
])('the consumers of %s', (_name, leave) => {
  /** The queue is on node `a`, and the client with the consumers on the last node. */
  async function start(nodes: string[], table = {}) {
    const cluster = await BrokerCluster.open(nodes)
    const other = await cluster.open('a')
    await other.channel()
    await other.call(1, queueDeclare('q', { arguments: plainToTable(table) }))
    const client = await cluster.open(nodes.at(-1))
    await client.channel()
    client.send(1, ...numbers(CONSUMERS).map((tag) => consumeOf('q', tag)))
    await client.all()
    for (const body of numbers(10)) other.publish(1, 'q', body)
    await client.all()

    const { scheduler } = cluster.node(nodes.at(-1)).broker.turn
    scheduler.sliceUnits = PER_SLICE * WORK.consumerRemoval
    const { broker, metadata } = cluster.node('a')
    const queue = broker.directory.localQueue(metadata.current.queue('/', 'q').uid)
    return { cluster, other, client, scheduler, queue }
  }

  test('leave a slice per turn, and get none of the requeued messages (DEPARTURE-1)', async () => {
    const { cluster, client, scheduler, queue } = await start(['a'])
    const counts = [CONSUMERS]
    scheduler.onTurnEnd = () => counts.push(queue.machine.consumerCount)
    leave(client)
    await cluster.quiet()

    const removed = counts.slice(1).map((count, turn) => counts[turn] - count)
    expect(Math.max(...removed)).toBeLessThanOrEqual(3 * PER_SLICE)
    expect(queue.machine.consumerCount).toBe(0)
    expect(queue.readyCount).toBe(10)
  })

  test.each(['a', 'a b'])('hand over after the requeue, on the nodes %s (DEPARTURE-2)', async (nodes) => {
    const { cluster, other, client } = await start(nodes.split(' '), { 'x-single-active-consumer': true })
    await other.call(1, consumeOf('q', 'next'))
    leave(client)
    other.publish(1, 'q', '10')
    await cluster.quiet()
    expect((await other.all()).map(({ body }) => String(body))).toEqual(numbers(11))
  })
})

test('300 exclusive queues are deleted in commands of at most 256', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const client = await cluster.open('a')
  await client.channel()
  client.send(1, ...numbers(300).map((name) => queueDeclare(name, { exclusive: true })))
  await client.all()

  const { metadata } = cluster.node('a')
  const deleted: number[] = []
  metadata.onEvents((events) => deleted.push(events.filter(({ kind }) => kind === 'queueDeleted').length))
  client.vanish()
  await cluster.quiet()
  expect(deleted.filter((count) => count > 0)).toEqual([256, 44])
})
