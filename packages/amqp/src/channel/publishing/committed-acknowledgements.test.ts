// No failure after a successful commit may bring back a message that the commit has acknowledged.
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { beginTransaction, COMMIT, drainQueues, PERSISTENT } from '../../../test-support/commit-clients.ts'
import { openClient } from '../../../test-support/stream-clients.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

/** Each place is a leader, followed by its mirrors in the order of their promotion. */
async function open(nodes, places) {
  const cluster = await BrokerCluster.open([...nodes], { dormantAfterMs: 10 })
  for (const [name, [leader, ...mirrors]] of Object.entries(places)) {
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    await cluster.commit({ kind: 'declareQueue', vhost: '/', name, ...flags, arguments: [], leader, mirrors })
  }
  await cluster.pass(1_000)

  const fail = (name) => {
    const { id, incarnation } = cluster.node(name)
    cluster.halt(name)
    return cluster.commit({ kind: 'nodeDown', node: id, incarnation })
  }
  const drain = async (node) => {
    await cluster.pass(3_000)
    return drainQueues(await openClient(cluster, node), ['in'])
  }
  return { cluster, fail, drain }
}

/** A client of node a turns the only order into a result. No time passes, so nothing is written unless it is awaited. */
async function pay(cluster) {
  const publisher = await openClient(cluster)
  publisher.publish(1, 'in', 'order', PERSISTENT)
  await cluster.quiet()
  const worker = await beginTransaction(cluster, 'in', [['out', 'result']])
  worker.send(1, COMMIT)
  expect(await worker.kinds()).toEqual(['tx.commit-ok'])
}

describe.each(['kept', 'lost'])('an order is paid once if the decision is %s (DECIDE-5)', (decision) => {
  async function applyFate(cluster) {
    if (decision === 'lost') await cluster.commit({ kind: 'deleteQueue', vhost: '/', name: 'out', force: false })
  }

  test("and the leader fails after the commit, and then the client's node loses power", async () => {
    const { cluster, fail, drain } = await open('abc', { in: 'bca', out: 'ac' })
    await pay(cluster)
    await fail('b')
    await applyFate(cluster)
    await cluster.restart('a', true)

    expect(await drain('c')).toEqual([])
  })

  test('and the only node of its queue loses power after the commit', async () => {
    const { cluster, drain } = await open('abc', { in: 'a', out: 'bc' })
    await pay(cluster)
    await applyFate(cluster)
    await cluster.restart('a', true)

    expect(await drain('c')).toEqual([])
  })
})

test('a third leader does not write a message again that a commit has acknowledged at the second (PART-5)', async () => {
  const { cluster, fail, drain } = await open('abcd', { in: 'bcd' })
  /** The mirror syncs what it has received, and receives nothing more from the leader. */
  const syncLast = async (leader, mirror) => {
    await cluster.quiet()
    cluster.network.port(leader).hold(mirror)
    cluster.node(mirror).disk.proceed()
    await cluster.quiet()
  }
  const worker = await beginTransaction(cluster, undefined, [])
  await worker.call(1, consumeOf('in', 'c'))
  const producer = await beginTransaction(cluster, undefined, [
    ['in', 'first'],
    ['in', 'second'],
  ])
  cluster.node('c').disk.hold()
  producer.send(1, COMMIT)
  await syncLast('b', 'c')
  expect(await worker.kinds()).toEqual(['basic.deliver', 'basic.deliver'])

  cluster.node('d').disk.hold()
  await fail('b')
  worker.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false }, COMMIT)
  await syncLast('c', 'd')
  await fail('c')
  await cluster.pass(1_000)
  expect(await worker.kinds()).toContain('tx.commit-ok')
  worker.vanish()

  expect(await drain('a')).toEqual(['in: second'])
})
