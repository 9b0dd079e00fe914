import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fail, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, flagFor, suspensionOf } from '@warren/model'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Config } from '../../../config/src/load-config.ts'
import { IDS, NAMES } from '../../../control/test-support/fake-app.ts'
import { foundCluster, startMember } from '../../../control/test-support/fake-cluster.ts'
import { FakeNode } from '../../../control/test-support/fake-node.ts'
import { applyConfiguredTopology } from './load-definitions.ts'

let folder = ''
let node: FakeNode
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'warren-definitions-'))
  node = new FakeNode()
  foundCluster(node)
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

function load(signal = new AbortController().signal): Promise<unknown> {
  return applyConfiguredTopology(
    { node, app: node.running },
    { config: { definitionsFile: folder, targetClusterSize: 1 } as Config, log: SILENT_LOG, signal },
  )
}

test('the files of a Kubernetes volume are imported by name, whatever their extension and encoding', async () => {
  mkdirSync(join(folder, '..data'))
  writeFileSync(join(folder, '..data', 'vhosts'), Buffer.from('\uFEFF{"vhosts":[{"name":"größe"}]}', 'utf16le'))
  symlinkSync(join('..data', 'vhosts'), join(folder, '1-vhosts'))
  writeFileSync(join(folder, '2-queues.json'), '\uFEFF{"queues":[{"vhost":"größe","name":"q"}]}')
  writeFileSync(join(folder, 'README'), 'Not JSON.')
  await load()
  expect([...node.running.metadata.queues()]).toMatchObject([{ vhost: 'größe', name: 'q', durable: true }])
})

test.each([
  ['{\n"queues": [],\n}', /bad\.json: .* line 3/],
  ['{"queues":[{"vhost":"none","name":"q"}]}', /bad\.json: queue 'q' in vhost 'none': virtual host 'none' does not/],
])('an error names the file, and the line or the object (%#)', async (content, text) => {
  writeFileSync(join(folder, 'bad.json'), content)
  await expect(load()).rejects.toThrow(text)
})

test('an import that loses the quorum is repeated, unless the node is stopping', async () => {
  writeFileSync(join(folder, 'vhosts.json'), '{"vhosts":[{"name":"shop"}]}')
  const noQuorum = fail({ kind: 'unavailable', text: 'no leader' } as const)
  vi.spyOn(node.running, 'propose').mockResolvedValueOnce(noQuorum).mockResolvedValueOnce(noQuorum)
  await expect(load(AbortSignal.abort())).rejects.toThrow('no leader')
  await load()
  expect([...node.running.metadata.vhosts()].map(({ name }) => name)).toContain('shop')
})

test('queues wait for a member that has joined but never started, and not for one that is down', async () => {
  node = new FakeNode()
  foundCluster(node, { members: ['a'] })
  writeFileSync(join(folder, 'queues.json'), '{"queues":[{"vhost":"/","name":"orders"}]}')
  const config = { definitionsFile: folder, targetClusterSize: 2 } as Config
  const { signal } = new AbortController()
  const pending = await applyConfiguredTopology({ node, app: node.running }, { config, log: SILENT_LOG, signal })
  node.running.do({ kind: 'addMember', id: IDS.b, name: NAMES.b, role: 'disc', host: 'b', clusterPort: 25672 })
  expect(pending?.isWaiting()).toBe(true)
  startMember(node, 'b')
  node.running.do({ kind: 'nodeDown', node: IDS.b, incarnation: 1 })
  expect(node.running.metadata.member(IDS.b)?.running).toBe(false)
  expect(pending?.isWaiting()).toBe(false)
})

test('skip_if_unchanged does not skip a file whose link has waited for a feature flag', async () => {
  const flag = flagFor('suspendedLinks')
  node = new FakeNode()
  node.running.do({
    kind: 'bootstrap',
    clusterName: 'c1',
    guestPasswordHash: 'x',
    featureFlags: FEATURE_FLAG_NAMES.filter((name) => name !== flag),
  })
  startMember(node, 'a')
  const link = { component: 'federation-upstream', vhost: '/', name: 'central' }
  const users = Array.from({ length: 101 }, (_, at) => ({ name: `u${at}`, tags: ['Administrator'] })) // Each has a warning.
  const parameters = [{ ...link, value: { uri: 'amqp://central' } }]
  writeFileSync(join(folder, 'export.json'), JSON.stringify({ rabbit_version: '3.10.8', users, parameters }))
  const config = { definitionsFile: folder, targetClusterSize: 1, skipsUnchangedDefinitions: true } as Config
  const { signal } = new AbortController()
  const start = () => applyConfiguredTopology({ node, app: node.running }, { config, log: SILENT_LOG, signal })
  await start()
  expect(suspensionOf(node.running.metadata, link)).toBeUndefined()

  node.running.do({ kind: 'enableFeatureFlag', name: flag })
  await start()

  expect(suspensionOf(node.running.metadata, link)).toBe('import')
})
