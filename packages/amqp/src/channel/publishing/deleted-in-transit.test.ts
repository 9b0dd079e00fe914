/** Publishes without confirms that are in transit from node a to node c when their queue is deleted (REPLAY-10). */
import { expect, test } from 'vitest'
import { eventsOf, openStalling, passSlowly } from '../../../test-support/stalling-cluster.ts'
import { bindOf, consumeOf } from '../../../test-support/test-client.ts'

const DELETE = { kind: 'deleteQueue', vhost: '/', name: 'q', force: true }
const LOSSLESS_EXPIRY = { table: { 'x-expires': 600_000, 'x-expires-strategy': 'when-empty' } }
/** Longer than a copy waits for a running node without a lane. */
const WAIT_MS = 62_000

async function open(facts = {}) {
  const opened = await openStalling(facts)
  const { cluster, client } = opened
  const publisher = await client('a')
  const drops: string[] = []
  cluster.node('a').broker.refusals.watch(({ cause, outcome, queue }) => {
    if (outcome === 'drop') drops.push(`${cause} ${queue?.name}`)
  })
  return {
    ...opened,
    publisher,
    drops,
    async sendInTransit(options = {}) {
      cluster.node('a').lanes.hold('c')
      publisher.publish(1, 'q', 'in transit', options)
      await cluster.quiet()
    },
  }
}

test.each([
  ['before', 1_000, 0],
  ['after', 0, 1_000],
])('a queue that is deleted on request %s the lane breaks causes no drop', async (_, beforeMs, afterMs) => {
  const { cluster, drops, sendInTransit } = await open()
  await sendInTransit()

  if (afterMs > 0) cluster.network.break('a', 'c')
  await cluster.commit(DELETE)
  await passSlowly(cluster, beforeMs + afterMs)
  if (beforeMs > 0) cluster.network.break('a', 'c')
  await passSlowly(cluster, WAIT_MS)

  expect(drops).toEqual([])
})

test('the deletion of the vhost causes no drop', async () => {
  const { cluster, drops, sendInTransit } = await open()
  await sendInTransit()
  cluster.network.break('a', 'c')

  await cluster.commit({ kind: 'deleteVhost', name: '/' })
  await passSlowly(cluster, WAIT_MS)

  expect(drops).toEqual([])
})

test('a queue with a lossless expiry counts the publish as dropped by its deletion (EXPIRY-3)', async () => {
  const { cluster, drops, sendInTransit } = await open(LOSSLESS_EXPIRY)
  await sendInTransit()
  cluster.network.break('a', 'c')

  await cluster.commit(DELETE)
  await passSlowly(cluster, WAIT_MS)

  expect(drops).toEqual(['queueDeleted q'])
})

test('a queue that is lost with its node counts the drop at once, while the copy for a durable queue waits', async () => {
  const { cluster, client, publisher, drops, declare, sendInTransit } = await open({ durable: false })
  await (await client('c')).declareQueue(1, 'durable', { durable: true })
  for (const queue of ['q', 'durable']) await publisher.call(1, bindOf(queue, 'amq.fanout', ''))
  await sendInTransit({ exchange: 'amq.fanout', properties: { deliveryMode: 2 } })
  publisher.publish(1, 'q', 'only for the lost queue')
  await cluster.quiet()
  cluster.network.break('a', 'c')

  await declare('nodeDown', 'c')
  await passSlowly(cluster, 1_000)
  expect(drops).toEqual(['leaderUnreachable q', 'leaderUnreachable q'])

  await cluster.restart('c', true)
  cluster.network.connect('a', 'c')
  await passSlowly(cluster, 3_000)
  const reader = await client('b')
  await reader.call(1, consumeOf('durable', 't'))
  expect(await eventsOf(reader)).toEqual(['in transit'])
  expect(drops.length, 'no drop is counted again').toBe(2)
})

test('a queue that is lost with its node counts the drop although the silent node keeps its lane', async () => {
  const { cluster, drops, declare, sendInTransit } = await open({ durable: false })
  await sendInTransit()
  await passSlowly(cluster, 3_000)

  await declare('nodeDown', 'c')
  await passSlowly(cluster, 1_000)

  expect(cluster.node('a').directory.links.openLane('c')).toBeDefined()
  expect(drops).toEqual(['leaderUnreachable q'])
})
