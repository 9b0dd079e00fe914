import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listOldPasswords } from './password-rotation.ts'
import { updateUser } from './users.ts'

async function rotated(keepOldFor = '1h') {
  const cluster = new OperatorCluster('a')
  let salt = 0
  cluster.node.hashPassword = (password) => `${salt++} hash of ${password}`
  await cluster.result(updateUser, { name: 'guest', password: 'old' })
  await cluster.result(updateUser, { name: 'guest', password: 'new', keepOldFor })
  return cluster
}
const oldPasswordOf = (cluster) => cluster.metadata.user('guest').oldPassword

test.each([
  ['90s', 90_000],
  ['30m', 1_800_000],
  ['24h', 86_400_000],
  ['365d', 365 * 86_400_000],
])('the old password is kept for %s', async (text, ms) => {
  const beforeMs = Date.now()
  const { expiresAtMs } = oldPasswordOf(await rotated(text))

  expect(expiresAtMs).toBeGreaterThanOrEqual(beforeMs + ms)
  expect(expiresAtMs).toBeLessThanOrEqual(Date.now() + ms)
})

test.each([
  ...['', '24', '0s', '-1h', '1.5h', '1M', '366d', `${'9'.repeat(400)}s`].map((keepOldFor) => ({
    password: 'x',
    keepOldFor,
  })),
  { password: '', keepOldFor: '1h' },
  { tags: [], keepOldFor: '1h' },
])('an invalid rotation changes nothing (%#)', async (change) => {
  const cluster = await rotated()
  const before = cluster.metadata.user('guest')

  expect(await cluster.run(updateUser, { name: 'guest', ...change })).toMatchObject(failure('invalid', 'old password'))
  expect(cluster.metadata.user('guest')).toBe(before)
})

test('a repeated rotation keeps the old password, for the new time (ROTATE-2)', async () => {
  const cluster = await rotated()
  const first = oldPasswordOf(cluster)

  await cluster.result(updateUser, { name: 'guest', password: 'new', keepOldFor: '2h' })

  expect(oldPasswordOf(cluster).hash).toBe('0 hash of old')
  expect(oldPasswordOf(cluster).expiresAtMs).toBeGreaterThan(first.expiresAtMs)
})

test('a repeated rotation does not revive an expired password', async () => {
  const cluster = await rotated()
  const { passwordHash } = cluster.metadata.user('guest')
  await cluster.app.propose({ kind: 'changePassword', name: 'guest', passwordHash, keepOldUntilMs: 1 })

  await cluster.result(updateUser, { name: 'guest', password: 'new', keepOldFor: '2h' })

  expect(oldPasswordOf(cluster).expiresAtMs).toBe(1)
  expect((await cluster.result(listOldPasswords, {})).users).toEqual([])
})

test('a plain change to the same password ends the overlap', async () => {
  const cluster = await rotated()

  await cluster.result(updateUser, { name: 'guest', password: 'new' })

  expect(oldPasswordOf(cluster)).toBeUndefined()
})
