/** Compares Warren with a recording of RabbitMQ 4.2.5. */
import { readFileSync } from 'node:fs'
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
