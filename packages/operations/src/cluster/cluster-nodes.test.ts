import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { enforceResourceLimits, loginRows } from './cluster-nodes.ts'

test('a changed limit is applied on this node first, and then on the other running nodes', async () => {
  const cluster = new OperatorCluster()
  cluster.stop('c')
  const checked = []
  for (const id of 'abc')
    cluster.at(id).app.checkResources = async () => {
      checked.push(id)
    }

  await enforceResourceLimits(cluster.at('b'))

  expect(checked).toEqual(['b', 'a'])
})

test('authentication attempts are listed for the protocols that had any', () => {
  const logins = { amqp091: { succeeded: 3, failed: 1 }, http: { succeeded: 0, failed: 0 } }

  expect(loginRows({ logins })).toMatchObject([{ protocol: 'amqp091', auth_attempts: 4 }])
})
