import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listPermissions } from './access-lists.ts'
import { addUser, hashingAlgorithm, updateUser } from './users.ts'

test.each([
  [{ password: 'secret', passwordHash: 'given' }, 'hash of secret'],
  [{ passwordHash: 'given' }, 'given'],
  [{ password: '' }, ''],
])('a user with %j gets the password hash "%s"', async (credentials, hash) => {
  const cluster = new OperatorCluster('a')

  await cluster.result(addUser, { name: 'amy', tags: [], ...credentials })

  expect(cluster.metadata.user('amy').passwordHash).toBe(hash)
})

test.each([addUser, updateUser])('$name applies the credential validator', async (action) => {
  const cluster = new OperatorCluster('a')
  cluster.node.settings.passwordProblem = () => 'too short'

  expect(await cluster.run(action, { name: 'guest', password: 'x', tags: [] })).toMatchObject(
    failure('rejected', 'too short'),
  )
})

test.each([
  [{ tags: ['t', 't'] }, { passwordHash: '', tags: ['t'] }],
  [{ password: 'x' }, { passwordHash: 'hash of x', tags: ['administrator'] }],
])('the update %j keeps the other fields', async (change, user) => {
  const cluster = new OperatorCluster('a')

  await cluster.result(updateUser, { name: 'guest', ...change })

  expect(cluster.metadata.user('guest')).toMatchObject(user)
})

test('a text that is not valid base64 is no password hash', () => {
  expect(hashingAlgorithm(`${Buffer.alloc(36).toString('base64')}!`)).toBeUndefined()
})

test.each([{ user: 'amy' }, { vhost: 'v' }])('permissions are selected by %j', async (selection) => {
  const cluster = new OperatorCluster('a')
  cluster.addVhost('v')
  cluster.addUser('amy', { vhost: 'v' })

  expect(await cluster.result(listPermissions, selection)).toMatchObject([{ user: 'amy', vhost: 'v' }])
})

test('setting tags keeps the password', async () => {
  const cluster = new OperatorCluster('a')
  await cluster.result(updateUser, { name: 'guest', password: 'x' })

  await cluster.result(updateUser, { name: 'guest', tags: [] })

  expect(cluster.metadata.user('guest').passwordHash).toBe('hash of x')
})
