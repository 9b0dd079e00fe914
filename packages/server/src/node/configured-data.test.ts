// Whether a join may discard the definitions that a node has imported from `load_definitions`.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { bootNode } from '../../test-support/boot-node.ts'
import { definitionsHash } from './definitions-hash.ts'

vi.mock('./definitions-hash.ts', { spy: true })

const DEFINITIONS = {
  users: [{ name: 'shop', password: 'secret', tags: [] }],
  permissions: [{ user: 'shop', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
  policies: [{ vhost: '/', name: 'limit', pattern: '', definition: { 'max-length': 10 } }],
  queues: [
    { vhost: '/', name: 'b', durable: true },
    { vhost: '/', name: 'a', durable: true, arguments: { 'x-queue-type': 'quorum' } },
  ],
  exchanges: [{ vhost: '/', name: 'e', type: 'topic', durable: true }],
  bindings: [{ vhost: '/', source: 'e', destination: 'a', destination_type: 'queue', routing_key: '#' }],
}

/** Each call of the result starts the same node, with these contents of `load_definitions`, and stops it again. */
function mayJoinAfterStart() {
  const folder = mkdtempSync(join(tmpdir(), 'warren-configured-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'definitions.json')
  return async (definitions) => {
    if (definitions !== undefined) writeFileSync(file, JSON.stringify(definitions))
    definitionsHash.mockClear()
    const node = await bootNode({
      directory: join(folder, 'data'),
      settings: definitions && { load_definitions: file },
    })
    const hashes = definitionsHash.mock.calls.length
    const mayJoin = (await node.runtime.whyDataIsKept()) === undefined
    await node.stop()
    return { mayJoin, hashes }
  }
}

async function configuredNode(more = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-configured-'))
  const file = join(folder, 'definitions.json')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(file, JSON.stringify(DEFINITIONS))
  const settings = { load_definitions: file, ...more }
  const { runtime } = await bootNode({ directory: join(folder, 'data'), settings })
  return { runtime, file }
}

test('a node with only its configured definitions may join after a restart, which does not hash them', async () => {
  const start = mayJoinAfterStart()
  expect(await start(DEFINITIONS)).toEqual({ mayJoin: true, hashes: 1 })
  expect(await start(DEFINITIONS)).toEqual({ mayJoin: true, hashes: 0 })
})

test.each([
  ['load_definitions is removed', undefined],
  ['the file no longer lists them', { ...DEFINITIONS, queues: [], bindings: [] }],
])("imported definitions are the node's own once %s", async (_, later) => {
  const start = mayJoinAfterStart()
  await start(DEFINITIONS)
  expect(await start(later)).toEqual({ mayJoin: false, hashes: 0 })
  expect(await start({ users: [] })).toEqual({ mayJoin: false, hashes: 0 })
})

test('a node that first started without load_definitions may join with its default user', async () => {
  const start = mayJoinAfterStart()
  await start(undefined)
  expect((await start(DEFINITIONS)).mayJoin).toBe(true)
})

test.each(['running', 'stopped'])('a %s node may join only while the file has what it imported', async (state) => {
  const { runtime, file } = await configuredNode()
  if (state === 'stopped') await runtime.stopApp()
  const reasonWith = (changes) => {
    writeFileSync(file, JSON.stringify({ ...DEFINITIONS, ...changes }))
    return runtime.whyDataIsKept()
  }

  const { queues, users, policies } = DEFINITIONS
  expect(await reasonWith({ queues: queues.slice(1) }), 'a queue is gone').toContain("no longer has '/ b' in queues")
  expect(await reasonWith({ policies: [{ ...policies[0], pattern: 'x' }] }), 'a changed policy').toContain('policies')
  expect(await reasonWith({ users: [{ name: 'shop', tags: [] }] }), 'a password is gone').toContain("'shop' in users")
  rmSync(file)
  expect(await runtime.whyDataIsKept(), 'the file is gone').toContain('cannot be imported')
  expect(await reasonWith({}), 'the file is restored').toBeUndefined()
  const grown = [{ vhost: '/', name: 'c', durable: true }, ...queues]
  expect(await reasonWith({ queues: grown }), 'the file has gained a queue').toBeUndefined()
  expect(await reasonWith({ users: [{ ...users[0], password: 'new' }] }), 'a new password').toBeUndefined()
})

test('a node may not join after an operator has changed an imported password', async () => {
  const { runtime } = await configuredNode()
  const change = { kind: 'changePassword', name: 'shop', passwordHash: runtime.hashPassword('changed') }
  expect((await runtime.app().propose(change)).ok).toBe(true)
  expect(await runtime.whyDataIsKept()).toContain('not only those of an import')
})

test('a node may join although its credential validator would refuse the default user', async () => {
  const { runtime } = await configuredNode({
    'credential_validator.validation_backend': 'rabbit_credential_validator_min_password_length',
    'credential_validator.min_length': 6,
  })
  expect(await runtime.whyDataIsKept()).toBeUndefined()
})
