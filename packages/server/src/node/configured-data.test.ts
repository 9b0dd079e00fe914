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
  queues: ['b', 'a'].map((name) => ({ vhost: '/', name, durable: true })),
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
    const mayJoin = await node.runtime.hasOnlyConfiguredData()
    await node.stop()
    return { mayJoin, hashes }
  }
}

test('a node with only its configured definitions may join after a restart, which does not hash them', async () => {
  const start = mayJoinAfterStart()
  expect(await start(DEFINITIONS)).toEqual({ mayJoin: true, hashes: 1 })
  expect(await start(DEFINITIONS)).toEqual({ mayJoin: true, hashes: 0 })
})

test.each([
  ['load_definitions is removed', undefined],
  ['the file no longer lists them', { ...DEFINITIONS, queues: [] }],
])("imported definitions are the node's own once %s", async (_, later) => {
  const start = mayJoinAfterStart()
  await start(DEFINITIONS)
  expect(await start(later)).toEqual({ mayJoin: false, hashes: 0 })
  expect(await start({ users: [] })).toEqual({ mayJoin: false, hashes: 0 })
})
