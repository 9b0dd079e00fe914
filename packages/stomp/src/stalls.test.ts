import { expect, test } from 'vitest'
import { openStalling } from '../../amqp/test-support/stalling-cluster.ts'
import { StompClient } from '../test-support/stomp-client.ts'

test("a subscription, and messages without a receipt, wait for their queue's stalled node", async () => {
  const { cluster, stall, resume } = await openStalling()
  const client = await StompClient.open(cluster)
  const destination = '/amq/queue/q'
  await client.send('SUBSCRIBE', { id: 0, destination }).frames()

  cluster.node('a').lanes.hold('c')
  await client.send('SEND', { destination }, 'in transit').frames()
  await stall('c')
  client.send('SEND', { destination }, 'absent').send('SEND', { destination: '/queue/other', receipt: 'r' })
  expect(await client.summary()).toEqual(['RECEIPT r'])
  await resume('c')

  expect(await client.summary()).toEqual(['MESSAGE in transit', 'MESSAGE absent'])
})
