import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'

test.each(['stays', 'leaves'])('a deleted queue is freed if its idle publisher %s (ROUTE-CACHE-1)', async (how) => {
  setFlagsFromString('--expose-gc')
  const cluster = await BrokerCluster.open()
  const { broker, metadata } = cluster.node()
  const client = await cluster.open()
  await client.channel()
  await client.declareQueue(1, 'q')
  client.publish(1, 'q', Buffer.from('m'))
  await cluster.quiet()
  const handle = (() => new WeakRef(broker.directory.get(metadata.current.queue('/', 'q'))))()

  if (how === 'leaves') client.vanish()
  await cluster.commit({ kind: 'deleteQueue', vhost: '/', name: 'q', force: true })
  await cluster.pass(5_000)
  await nextTurn()
  runInNewContext('gc')()

  expect(handle.deref() === undefined, 'the handle is unreachable').toBe(true)
  expect(broker.connectionCount).toBe(how === 'stays' ? 1 : 0)
})
