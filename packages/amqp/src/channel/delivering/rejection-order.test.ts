import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

const DEAD_LETTERING = { 'x-max-priority': 9, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }

test.each([
  ['rejected', 'a', {}, false],
  ['rejected', 'b', {}, false],
  ['requeued beyond their delivery limit', 'a', { 'x-delivery-limit': 0 }, true],
  ['requeued beyond their delivery limit', 'b', { 'x-delivery-limit': 0 }, true],
])('messages that are %s at once through node %s are dead-lettered by priority', async (_, via, limit, requeue) => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const [owner, worker] = [await cluster.open('a'), await cluster.open(via)]
  for (const client of [owner, worker]) await client.channel(1)
  await owner.declareQueue(1, 'dead', { durable: true })
  await owner.declareQueue(1, 'q', { durable: true, arguments: plainToTable({ ...DEAD_LETTERING, ...limit }) })
  for (const priority of [1, 2, 3, 4]) owner.publish(1, 'q', String(priority), { properties: { priority } })
  await cluster.quiet()
  await worker.call(1, consumeOf('q', 'worker'))
  expect(await worker.all()).toHaveLength(4)

  worker.send(1, { kind: 'basic.nack', deliveryTag: 4, multiple: true, requeue })
  await cluster.quiet()

  await owner.call(1, consumeOf('dead', 'reader', { noAck: true }))
  expect((await owner.all()).map(({ body }) => String(body))).toEqual(['4', '3', '2', '1'])
})
