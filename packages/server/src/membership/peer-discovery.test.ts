import type { NodeName } from '@warren/kernel'
import type { NameService } from '@warren/platform'
import { expect, test } from 'vitest'
import type { FormationConfig } from '../../../config/src/cluster/formation-settings.ts'
import { discoverPeers } from './peer-discovery.ts'

const DNS: FormationConfig = {
  backend: 'dns',
  nodes: [],
  hostname: 'warren.example.com',
  nodeType: 'disc',
  retryLimit: 10,
  retryIntervalMs: 500,
}
const NAMES: NameService = {
  addresses: async (hostname) => (hostname === 'warren.example.com' ? ['10.0.0.1', '10.0.0.2', '10.0.0.3'] : []),
  hostNames: async (address) => [address === '10.0.0.2' ? 'two.example.com' : 'one.example.com', 'alias'],
}
const discover = (self: string, names = NAMES, config = DNS) => discoverPeers(config, self as NodeName, names)

test('a list is taken as it is written', async () => {
  const nodes = ['rabbit@b:25673', 'rabbit@a'] as NodeName[]
  expect(await discover('rabbit@a', NAMES, { ...DNS, backend: 'classic_config', nodes })).toEqual({
    ok: true,
    value: { nodes },
  })
})

test('DNS gives the host part, this node the prefix and whether names are short', async () => {
  expect(await discover('hare@one')).toEqual({ ok: true, value: { nodes: ['hare@one', 'hare@two'] } })
  expect(await discover('hare@one.example.com')).toEqual({
    ok: true,
    value: { nodes: ['hare@one.example.com', 'hare@two.example.com'] },
  })
})

test('a host name that cannot be resolved is reported', async () => {
  const broken: NameService = { ...NAMES, addresses: () => Promise.reject(new Error('ENOTFOUND')) }
  expect(await discover('hare@one', broken)).toEqual({
    ok: false,
    error: 'warren.example.com cannot be resolved: ENOTFOUND',
  })
})

test('hosts that differ only after the first dot are not taken for one node', async () => {
  const tasks = { ...NAMES, hostNames: async (address) => [`mq.${address.at(-1)}.task`] }
  expect((await discover('hare@mq', tasks)).error).toContain('RABBITMQ_USE_LONGNAME')
})

/** `pointers`: the names of each address of warren.example.com. `hosts`: the addresses of other names. */
function zone(pointers: Record<string, string[] | undefined>, hosts: Record<string, string[]> = {}): NameService {
  const missing = () => Promise.reject(new Error('ENOTFOUND'))
  return {
    addresses: async (name) => (name === DNS.hostname ? Object.keys(pointers) : (hosts[name] ?? missing())),
    hostNames: async (address) => pointers[address] ?? missing(),
  }
}

test('an address without a valid name is listed apart from the nodes', async () => {
  const names = zone({ '10.0.0.1': ['one'], '10.0.0.2': undefined, '10.0.0.3': ['a b'], '10.0.0.4': [] })
  expect((await discover('hare@one', names)).value).toEqual({
    nodes: ['hare@one'],
    unnamed: ['10.0.0.2', '10.0.0.3', '10.0.0.4'],
  })
})

test("neither this node's address nor the second address of a peer needs a PTR record", async () => {
  const pointers = { '10.0.0.1': undefined, '10.0.0.2': ['two.example.com'], 'fd00::2': undefined }
  const names = zone(pointers, { one: ['10.0.0.1'], 'two.example.com': ['10.0.0.2', 'fd00::2'] })
  expect((await discover('hare@one', names)).value).toEqual({ nodes: ['hare@two', 'hare@one'] })
})

test.each([
  ["this node's name in any letter case", 'hare@Mq', ['host.example.com', 'mq'], 'hare@Mq'],
  ['the name within the discovered domain', 'hare@a', ['10-0-0-1.mq.svc', 'b.warren.example.com'], 'hare@b'],
  ['a long name for a node with a long name', 'hare@a.example.com', ['b', 'b.example.com'], 'hare@b.example.com'],
  ['the first name otherwise', 'hare@a', ['b', 'c.example.com'], 'hare@b'],
])('of several names, %s is used', async (_, self, hostNames, expected) => {
  expect((await discover(self, zone({ '10.0.0.1': hostNames }))).value).toEqual({ nodes: [expected] })
})
