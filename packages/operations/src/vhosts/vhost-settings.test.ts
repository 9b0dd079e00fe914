import { fail, ok } from '@warren/kernel'
import { EVENT_EXCHANGE } from '@warren/model'
import { expect, test } from 'vitest'
import {
  actingUser,
  failure,
  NO_QUORUM,
  namesOf,
  OperatorCluster,
  parserOf,
} from '../../test-support/operator-cluster.ts'
import {
  addVhost,
  deleteVhost,
  enableEventExchange,
  listVhosts,
  showVhost,
  startVhost,
  updateVhost,
} from './vhost-settings.ts'

test('an update changes only the settings that it names', async () => {
  const cluster = new OperatorCluster('a')
  const settings = { name: '/', description: 'd', tags: ['t'], isTraced: true, defaultQueueType: 'quorum' }

  await cluster.result(updateVhost, { ...settings, isProtected: true })
  await cluster.result(updateVhost, { name: '/', isProtected: false })

  expect(await cluster.result(showVhost, { name: '/' })).toEqual([{ ...settings, isProtected: false }])
})

test.each(
  [
    [showVhost, 'missing'],
    [updateVhost, 'noSuchVhost'],
    [deleteVhost, 'noSuchVhost'],
  ].map(([action, kind]) => ({ action, kind })),
)('$action.name refuses an unknown vhost', async ({ action, kind }) => {
  expect(await new OperatorCluster('a').run(action, { name: 'v' })).toMatchObject(failure(kind))
})

test('vhosts can be added up to vhost_max', async () => {
  const cluster = new OperatorCluster('a')
  cluster.node.settings.vhostsMax = 2
  const add = (name: string) => cluster.run(addVhost, { name, description: '', tags: [] })

  expect(await add('v')).toEqual(ok(undefined))
  expect(await add('w')).toMatchObject(failure('rejected', 'vhost limit of 2 is reached'))
  expect(await add('v')).toMatchObject(failure('vhostExists'))
})

test('a management user sees only the vhosts with permissions', async () => {
  const cluster = new OperatorCluster('a')
  cluster.addVhost('v')

  expect(namesOf(await cluster.result(listVhosts, {}, actingUser('amy')))).toEqual(['/'])
})

test.each([
  [undefined, true],
  ['rabbit@b', true],
  ['rabbit@c', false],
])('starting a vhost on the node %s succeeds: %s', async (node, succeeds) => {
  const cluster = new OperatorCluster()
  cluster.stop('c')

  expect((await cluster.run(startVhost, { vhost: '/', node })).ok).toBe(succeeds)
})

test('deletion protection applies only to its own vhost', async () => {
  const cluster = new OperatorCluster('a')
  cluster.addVhost('v')
  cluster.declare('q')
  await cluster.result(updateVhost, { name: 'v', isProtected: true })
  await cluster.result(updateVhost, { name: '/', isTraced: true })

  expect(await cluster.run(deleteVhost, { name: 'v' })).toMatchObject(failure('protected'))
  expect(namesOf(await cluster.result(deleteVhost, { name: '/' }))).toEqual(['q'])
})

test('concurrent requests for the event exchange both succeed in creating its vhost', async () => {
  const cluster = new OperatorCluster('ab')

  await Promise.all(['a', 'b'].map((id) => cluster.result(enableEventExchange, { vhost: 'v' }, cluster.at(id))))

  expect(cluster.metadata.exchange('v', EVENT_EXCHANGE)).toBeDefined()
})

test('the event exchange reports why its vhost cannot be created', async () => {
  const cluster = new OperatorCluster('a')
  cluster.failures.set('addVhost', NO_QUORUM)

  expect(await cluster.run(enableEventExchange, { vhost: 'v' })).toEqual(fail(NO_QUORUM))
})

test.each([
  ['--protected-from-deletion', 'true', ok(true)],
  ['--protected-from-deletion', 'false', ok(false)],
  ['--protected-from-deletion', 'yes', failure('invalid')],
  ['--default-queue-type', 'lazy', failure('invalid')],
])('%s %s gives %j', (flag, text, outcome) => {
  expect(parserOf(updateVhost, flag)(text)).toMatchObject(outcome)
})

test('an update with an oversized setting applies none of the others', async () => {
  const cluster = new OperatorCluster('a')

  const outcome = await cluster.run(updateVhost, { name: '/', description: 'new', tags: ['t'.repeat(2 ** 21)] })

  expect(outcome.ok).toBe(false)
  expect((await cluster.result(showVhost, { name: '/' }))[0].description).not.toBe('new')
})
