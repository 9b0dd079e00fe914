import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { actingUser, failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listWorkload } from './workload.ts'

function busyCluster() {
  const cluster = new OperatorCluster('ab')
  const connection = { kind: 'connection', name: 'c', vhost: '/' }
  const facts = { user: 'bob', serial: 1, clientProperties: plainToTable({ connection_name: 'orders' }) }
  const recentBySource = new Map([
    [connection, 3],
    [{ kind: 'broker', name: 'HTTP API', vhost: '' }, 1],
  ])
  const { node, app } = cluster.at('b')
  node.scheduler = {
    usage: {
      collect: () => {},
      recentByVhost: new Map([
        ['/', 3],
        ['', 1],
      ]),
      recentBySource,
    },
  }
  app.clients.connectionsByWork = () => new Map([[connection, () => facts]])
  return cluster
}

test('a monitor sees the work of other users and of the node itself', async () => {
  const { rows } = await busyCluster().result(listWorkload, { nodeName: 'rabbit@b' }, actingUser('amy', 'monitoring'))

  expect(rows).toMatchObject([
    { kind: 'vhost', share: 75 },
    { client_name: 'orders', share: 75 },
    { kind: 'internal', vhost: null, share: 25 },
  ])
})

test('a node that does not respond gives a warning', async () => {
  const cluster = busyCluster()
  cluster.unreachable.add('b')

  expect(await cluster.result(listWorkload, { nodeName: 'rabbit@b' })).toEqual({
    rows: [],
    warnings: [expect.stringContaining('rabbit@b')],
  })
})

test('an unknown node is refused', async () => {
  expect(await busyCluster().run(listWorkload, { nodeName: 'rabbit@z' })).toMatchObject(failure('missing'))
})
