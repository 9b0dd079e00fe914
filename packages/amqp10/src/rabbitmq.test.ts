/** Compares Warren with a recording of RabbitMQ 4.2.5. */
import { readFileSync } from 'node:fs'
import rhea from 'rhea'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { connect } from '../test-support/connect.ts'
import { CONVERSATIONS, converse, RECORDING } from '../test-support/conversations.ts'

const recorded = JSON.parse(readFileSync(RECORDING, 'utf8'))

test.each(Object.entries(CONVERSATIONS))('%s', async (title, { warren }) => {
  const cluster = await BrokerCluster.open()
  if (warren !== undefined) expect(recorded[title]).not.toEqual(warren)
  expect(await converse(title, () => connect(cluster))).toEqual(warren ?? recorded[title])
})

test("rhea reads the flags of a queue as 1 and 0, which RabbitMQ's JavaScript client expects", async () => {
  const client = await connect(await BrokerCluster.open(['a']))
  await client.manage('PUT', '/queues/q', {})
  client.send(client.management, { properties: ['request', null, '/queues/q', 'GET', '$me'], value: null }, { 4: true })
  await client.events()
  expect(rhea.message.decode(client.messages[0].bare).body).toMatchObject({ durable: 1, auto_delete: 0, exclusive: 0 })
})
