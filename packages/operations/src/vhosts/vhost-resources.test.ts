import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listVhostResources } from './vhost-resources.ts'

test.each([
  [undefined, ['large', 'small']],
  [['small'], ['small']],
])('the selection %j lists %j, the most memory first', async (vhosts, shown) => {
  const cluster = new OperatorCluster('ab')
  cluster.at('b').app.clients.listVhostUse = () => [
    { vhost: 'small', memoryBytes: 1 },
    { vhost: 'large', memoryBytes: 2 },
  ]

  const { rows } = await cluster.result(listVhostResources, { vhosts })

  expect(rows.map(({ vhost }) => vhost)).toEqual(shown)
})
