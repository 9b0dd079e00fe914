import { COMMIT_QUEUE, MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { deadLetterTargets } from '../effects/dead-letter-targets.ts'
import { changeQueue } from '../topology/change-queue.ts'
import { isStorageQueue } from './queue-purpose.ts'

test.each([
  [COMMIT_QUEUE, true],
  [MQTT_RETAINED_QUEUE, true],
  ['amq.delayed.x', true],
  ['orders', false],
])('%s only stores messages: %s', (name, isStorage) => {
  expect(isStorageQueue({ name })).toBe(isStorage)
})

test('a renamed queue remains a dead-letter target under its former name', async () => {
  const cluster = new OperatorCluster('a')
  cluster.declare('old')
  cluster.declare('source', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'old' })

  await cluster.runOn('old', changeQueue, { name: 'new' })

  const { metadata } = cluster.app
  expect(deadLetterTargets(metadata)(metadata.queue('/', 'new'))).toBe(true)
})
