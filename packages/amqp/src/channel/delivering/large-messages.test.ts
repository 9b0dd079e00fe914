import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

test('a large message that a slow socket has yet to send is not overwritten by later ones', async () => {
  const cluster = await BrokerCluster.open(['a'])
  const [publisher, slow] = [await cluster.open('a'), await cluster.open('a')]
  for (const client of [publisher, slow]) await client.channel(1)
  await publisher.declareQueue(1, 'q')
  await slow.call(1, consumeOf('q', 't', { noAck: true }))
  slow.transport.isStuck = true
  for (const letter of 'abc') {
    publisher.publish(1, 'q', letter.repeat(100_000))
    await cluster.quiet()
  }
  slow.transport.isStuck = false
  slow.transport.unstick()
  const letters = (await slow.all()).map(({ body }) => [...new Set(String(body))].join(''))
  expect(letters).toEqual(['a', 'b', 'c'])
})
