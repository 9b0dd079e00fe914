import { expect, test } from 'vitest'
import { actingUser, failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { importDocument } from '../definitions/import-definitions.ts'
import { addUser, deleteUser, deleteUsers, updateUser } from './users.ts'

const ADMINISTRATOR = ['administrator']
const LOCKOUTS = [
  ['removing the tag', updateUser, { name: 'amy', tags: ['monitoring'] }],
  ['removing the password', updateUser, { name: 'amy', passwordHash: '' }],
  ['deleting the user', deleteUser, { name: 'amy' }],
  ['deleting several users', deleteUsers, { names: ['amy'] }],
  ['importing the user without the tag', importDocument, { document: { users: [{ name: 'amy', tags: [] }] } }],
  [
    'importing an empty hash',
    importDocument,
    { document: { users: [{ name: 'amy', password_hash: '', tags: ADMINISTRATOR }] } },
  ],
]

async function withOnlyAdministrator(password = 'secret') {
  const cluster = new OperatorCluster('a')
  await cluster.result(deleteUser, { name: 'guest' })
  await cluster.result(addUser, { name: 'amy', password, tags: ADMINISTRATOR })
  return cluster
}

function inConsole(principal = {}) {
  const { user } = actingUser('amy', 'administrator')
  return { user: { ...user, isConsole: true, principal: { ...user.principal, ...principal } } }
}

test.each(LOCKOUTS)('the console refuses %s of the only administrator who can sign in', async (_, action, input) => {
  const cluster = await withOnlyAdministrator()
  await cluster.result(addUser, { name: 'passwordless', tags: ADMINISTRATOR })
  const before = cluster.metadata.hash()
  const refused = failure('rejected', 'no administrator could sign in')

  expect(await action.dryRun({ node: cluster.node, app: cluster.app, ...inConsole() }, input)).toEqual(refused)
  expect(await cluster.run(action, input, inConsole())).toEqual(refused)
  expect(cluster.metadata.hash()).toBe(before)
})

test.each(LOCKOUTS)('the console allows %s if another administrator remains', async (_, action, input) => {
  const cluster = await withOnlyAdministrator()
  await cluster.result(addUser, { name: 'bob', password: 'secret', tags: ADMINISTRATOR })

  expect(await cluster.run(action, input, inConsole())).toMatchObject({ ok: true })
})

test.each([
  ['ctl', {}],
  ['the HTTP API', actingUser('amy', 'administrator')],
  ['an administrator of another backend', inConsole({ permissions: {} })],
])('%s may delete the last internal administrator', async (_, caller) => {
  const cluster = await withOnlyAdministrator()

  expect(await cluster.run(deleteUser, { name: 'amy' }, caller)).toMatchObject({ ok: true })
})

test('an import may replace the only administrator with another one', async () => {
  const cluster = await withOnlyAdministrator()
  const users = [
    { name: 'amy', tags: [] },
    { name: 'bob', password: 'secret', tags: ADMINISTRATOR },
  ]

  expect(await cluster.run(importDocument, { document: { users } }, inConsole())).toMatchObject({ ok: true })
})

test('the only administrator, who signs in without a stored password, may change users but not drop the tag', async () => {
  const cluster = await withOnlyAdministrator('')

  expect(await cluster.run(updateUser, { name: 'amy', tags: [...ADMINISTRATOR, 'x'] }, inConsole())).toMatchObject({
    ok: true,
  })
  expect(await cluster.run(updateUser, { name: 'amy', tags: [] }, inConsole())).toMatchObject({ ok: false })
})
