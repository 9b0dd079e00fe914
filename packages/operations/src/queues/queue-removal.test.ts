import { fail, ok } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { deleteQueue } from '../topology/deletions.ts'
import { purgeQueue } from './queue-removal.ts'

const ALWAYS = { ifUnused: false, ifEmpty: false }

test.each([
  [COMMIT_QUEUE, 'commits in progress', deleteQueue],
  ['amq.transactions.x', 'transactions of an exchange', deleteQueue],
  ['amq.delayed.x', 'scheduled messages of an exchange', deleteQueue],
  ['amq.transactions.x', 'Commit or roll back', purgeQueue],
])('the messages of %s are protected: %s', async (name, text, action) => {
  const queue = { name, arguments: [] }
  expect(await runOnQueue(new OperatorCluster('a'), action, queue, ALWAYS)).toMatchObject(failure('rejected', text))
})

test.each([
  [ok(3), [{ queues: ['q'] }]],
  [fail({ kind: 'inUse' }), []],
])('a deletion with the outcome %j logs %j', async (outcome, logged) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  cluster.app.deleteQueue = async () => outcome

  await cluster.runOn('q', deleteQueue, ALWAYS)

  expect(cluster.logged).toMatchObject(logged)
})

test('a standby node purges no queue', async () => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  cluster.app.isStandby = true

  expect(await cluster.runOn('q', purgeQueue)).toMatchObject(failure('unavailable', 'standby site'))
})
