import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  actingUser,
  countSlices,
  failure,
  NO_QUORUM,
  namesOf,
  OperatorCluster,
} from '../../test-support/operator-cluster.ts'
import { abridged, checkDefinitions, importDefinitions, importDocument } from './import-definitions.ts'
import { prepareImport } from './prepare-import.ts'

const USER = { name: 'amy', tags: [] }

test('an import without a metadata quorum fails as unavailable', async () => {
  const cluster = new OperatorCluster('a')
  cluster.failures.set('addUser', NO_QUORUM)

  expect(await cluster.run(importDocument, { document: { users: [USER] } })).toEqual(
    failure('unavailable', "user 'amy': no metadata quorum. The import was interrupted. Applied: no other object."),
  )
})

test('a refusal by the cluster is reported with its cause', async () => {
  const document = { queues: [{ vhost: 'v', name: 'q' }] }

  expect(await new OperatorCluster('a').run(importDocument, { document })).toMatchObject(
    fail({ kind: 'rejected', cause: { kind: 'noSuchVhost' } }),
  )
})

test('an import into one vhost skips the sections of the cluster', async () => {
  const cluster = new OperatorCluster('a')

  const warnings = await cluster.result(importDocument, {
    vhost: '/',
    document: { users: [USER], queues: [{ name: 'q' }] },
  })

  expect(warnings).toEqual(['"users" is skipped in an import into one vhost'])
  expect(cluster.metadata.user('amy')).toBeUndefined()
  expect(namesOf(cluster.metadata.queues('/'))).toEqual(['q'])
})

test.each([
  ['guest', '.*'],
  ['external', undefined],
])('the importing user %s gets the permission %s in a new vhost', async (user, pattern) => {
  const cluster = new OperatorCluster('a')

  await cluster.result(importDocument, { document: { vhosts: [{ name: 'v' }] } }, actingUser(user, 'administrator'))

  expect(cluster.metadata.permission(user, 'v')?.configure).toBe(pattern)
})

test('an import cannot exceed vhost_max', async () => {
  const cluster = new OperatorCluster('a')
  cluster.node.settings.vhostsMax = 2

  const outcome = await cluster.run(importDocument, { document: { vhosts: [{ name: 'v' }, { name: 'w' }] } })

  expect(outcome).toMatchObject(failure('rejected', "cannot create vhost 'w'"))
})

test('the later of two entries for a new user wins', async () => {
  const cluster = new OperatorCluster('a')

  await cluster.result(importDocument, { document: { users: [USER, { ...USER, tags: ['t'] }] } })

  expect(cluster.metadata.user('amy').tags).toEqual(['t'])
})

test.each([
  ['Management', [`user 'amy': the tag "Management" has no effect. Did you mean "management"?`]],
  ['administrator.', [expect.stringContaining('Did you mean "administrator"?')]],
  ['management', []],
  ['Team-Management', []],
])('the user tag %s gets the warnings %j', async (tags, warnings) => {
  const document = { users: [{ ...USER, tags }] }

  expect(await new OperatorCluster('a').result(importDocument, { document })).toEqual(warnings)
})

test('a copy restores server-named queues', async () => {
  const cluster = new OperatorCluster('a')

  await importDefinitions(cluster, { queues: [{ vhost: '/', name: 'amq.gen-1' }] }, { isCopy: true })

  expect(namesOf(cluster.metadata.queues())).toEqual(['amq.gen-1'])
})

test.each([
  ['vhosts', { name: '/' }, undefined],
  ['exchanges', { vhost: '/', name: 'amq.direct' }, 5],
])('many existing %s are checked and imported in batches', async (section, item, vhostsMax) => {
  const cluster = new OperatorCluster('a')
  cluster.node.settings.vhostsMax = vhostsMax
  const document = { [section]: Array(600).fill(item) }

  const checking = await countSlices(() => checkDefinitions(cluster, [{ document }]))
  const importing = await countSlices(() => importDefinitions(cluster, document))

  expect(checking).toBeGreaterThan(0)
  expect(importing).toBeGreaterThan(checking)
  expect(importing).toBeLessThan(100)
})

test.each([
  [100, 'warning'],
  [102, '2 more warnings are not shown'],
])('the last of %i warnings is "%s"', (count, last) => {
  expect(abridged(Array(count).fill('warning')).at(-1)).toBe(last)
})

test.each([
  { component: 'shovel', name: 's', value: { name: 'inner' } },
  { component: 'operator_policy', name: 'p', value: 1 },
  { component: 'operator_policy', value: {} },
])('the parameter %j from RabbitMQ is not translated as a policy', (parameter) => {
  const prepared = prepareImport(
    new OperatorCluster('a').metadata,
    { rabbit_version: '3.13.0', parameters: [parameter] },
    {},
  )

  expect(prepared.value.sections.get('parameters')).toEqual([parameter])
})

test.each([
  ['userExists', 2],
  ['outcomeUnknown', 1],
])('an object that keeps failing with %s is proposed %i times', async (kind, count) => {
  const cluster = new OperatorCluster('a')
  const errors = Array(count).fill({ kind, user: 'amy' })
  cluster.app.propose = async () => fail(errors.pop() ?? expect.unreachable())

  expect(await importDefinitions(cluster, { users: [USER] })).toMatchObject(fail({ cause: { kind } }))
  expect(errors).toEqual([])
})
