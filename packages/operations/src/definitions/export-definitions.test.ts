import { SCHEDULE_EXCHANGE } from '@warren/model'
import { expect, test } from 'vitest'
import { failure, namesOf, OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import { limitsCommand } from '../parameters/limits.ts'
import { exportDefinitions, vhostDefinition } from './export-definitions.ts'

async function exported(cluster: OperatorCluster, input = {}) {
  return JSON.parse([...(await cluster.result(exportDefinitions, input))].join(''))
}

test('an unknown vhost cannot be exported', async () => {
  expect(await new OperatorCluster('a').run(exportDefinitions, { vhost: 'v' })).toMatchObject(
    failure('rejected', 'vhost_not_found'),
  )
})

test('the export of one vhost has nothing of the cluster or of other vhosts', async () => {
  const cluster = new OperatorCluster('a')
  cluster.addVhost('v')
  cluster.declare('own', QUORUM, { vhost: 'v' })
  cluster.declare('other')
  cluster.apply(limitsCommand({ kind: 'vhost', name: '/' }, { 'max-queues': 5 }))

  const document = await exported(cluster, { vhost: 'v' })

  expect(document.queues).toEqual([
    { name: 'own', durable: true, auto_delete: false, arguments: QUORUM, default_priorities: 32 },
  ])
  expect(document.parameters).toEqual([])
  expect(document).not.toHaveProperty('users')
  expect(document).not.toHaveProperty('global_parameters')
})

test('exclusive and internal queues are omitted with their bindings', async () => {
  const cluster = new OperatorCluster('a')
  const connection = 'a:1:1'
  cluster.declare('q', {}, { connection })
  cluster.apply({
    kind: 'bind',
    vhost: '/',
    source: 'amq.direct',
    destination: { kind: 'queue', name: 'q' },
    routingKey: '',
    arguments: [],
    connection,
  })
  cluster.declare('amq.dropped.q')

  expect(await exported(cluster)).toMatchObject({ queues: [], bindings: [] })
})

test.each([
  ['later', true],
  [SCHEDULE_EXCHANGE, false],
])("a user's delayed exchange %s with internal = %s is exported", async (name, internal) => {
  const cluster = new OperatorCluster('a')
  cluster.declareExchange(name, 'x-delayed-message', { 'x-delayed-type': 'direct' }, { internal })

  expect(namesOf((await exported(cluster)).exchanges)).toEqual([name])
})

test('users and their permissions are sorted by name', async () => {
  const cluster = new OperatorCluster('a')
  for (const name of ['amy', 'zoe']) cluster.addUser(name)

  const { users, permissions } = await exported(cluster)

  expect(namesOf(users)).toEqual(['amy', 'guest', 'zoe'])
  expect(permissions.map(({ user }) => user)).toEqual(['amy', 'guest', 'zoe'])
})

test.each([
  [{}, undefined],
  [{ tags: ['t'] }, { description: '', tags: ['t'] }],
  [{ description: 'd' }, { description: 'd', tags: [] }],
  [{ isProtected: true }, { description: '', tags: [], protected_from_deletion: true }],
])('a vhost with %j has the metadata %j', (settings, metadata) => {
  expect(vhostDefinition({ name: 'v', description: '', tags: [], ...settings }).metadata).toStrictEqual(metadata)
})
