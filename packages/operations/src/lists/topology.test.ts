import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listExchanges, listQueues } from './topology.ts'

test.each([listQueues, listExchanges])('$name sorts the selected vhosts by vhost and name', async (action) => {
  const cluster = new OperatorCluster('a')
  for (const vhost of 'vuw') cluster.addVhost(vhost)
  for (const [vhost, name] of ['v2', 'v1', 'v3', 'u4', 'w0', '/5']) {
    cluster.declare(name, {}, { vhost })
    cluster.declareExchange(name, 'direct', {}, { vhost })
  }

  const listed = await cluster.result(action, { vhosts: ['v', 'u', 'w'], isSorted: true })

  const declared = listed.filter(({ name }) => name.length === 1)
  expect(declared.map(({ vhost, name }) => vhost + name)).toEqual(['u4', 'v1', 'v2', 'v3', 'w0'])
})
