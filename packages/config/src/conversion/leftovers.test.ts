import { lookup } from 'node:dns/promises'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { load } from '../../test-support/config-fixture.ts'
import { findLeftovers } from './leftovers.ts'
import { thisHost } from './local-host.ts'

vi.mock('node:dns/promises', () => ({ lookup: vi.fn() }))

const ADDRESSES = { 'old-1': ['10.0.0.5'], alias: ['10.0.1.1'], hare: ['127.0.1.1'] }
const HOST = { name: 'hare.example.org', addresses: ['10.0.1.1'], lookUp: async (host) => ADDRESSES[host] ?? [] }
const folder = mkdtempSync(join(tmpdir(), 'leftovers-'))
afterAll(() => rmSync(folder, { recursive: true }))
writeFileSync(join(folder, 'node.json'), '{}')

function leftovers(files: Record<string, string>, environment = {}, host = HOST) {
  const installed = Object.entries(files).map(([name, text]) => [`/etc/warren/${name}`, text])
  const { value } = load({ argv: ['--service', '--check'], files: Object.fromEntries(installed), environment })
  return findLeftovers(value.config, value.check, host)
}

function definitions(name: string, uri: string, more = {}): string {
  const parameters = [{ component: 'shovel', name: 's', value: { 'src-uri': 'amqp://', 'dest-uri': uri } }]
  writeFileSync(join(folder, name), JSON.stringify({ ...more, parameters }))
  return `load_definitions = ${join(folder, name)}`
}

const shovel = (uri: string) =>
  `[{rabbitmq_shovel, [{shovels, [{s, [{source, [{uris, ["amqp://"]}, {queue, <<"q">>}]}, {destination, [{uris, ["${uri}"]}]}]}]}]}].`
const PEERS = 'cluster_formation.classic_config.nodes.1 = rabbit@old-1'
const AMBIGUOUS = [
  [PEERS, {}, 'none of rabbit@old-1 is on this machine'],
  ['stream.advertised_host = old-1', {}, 'old-1 is not this machine'],
  ['listeners.tcp.1 = hare:5672', {}, 'hare resolves to 127.0.1.1'],
  [definitions('remote.json', 'amqp://u:secret@old-1'), {}, 'shovel s connects to old-1.'],
  ['', { 'advanced.config': shovel('amqp://u:secret@old-1') }, 'static shovel s connects to old-1.'],
]

test.each([
  [{ 'rabbitmq-env.conf': 'NODENAME=rabbit@old-1' }, 'rabbit@old-1 names another machine'],
  [{ 'rabbitmq-env.conf': 'NODE_IP_ADDRESS=10.0.0.5' }, '10.0.0.5 is not an address of this machine'],
  [{ 'conf.d/a.conf': 'mqtt.listeners.tcp.1 = 10.0.0.5:1883' }, 'a.conf line 1: mqtt.listeners.tcp.1: 10.0.0.5'],
  [{ 'advanced.config': '[{kernel, [{inet_dist_use_interface, {10,0,0,5}}]}].' }, 'inet_dist_use_interface: 10.0.0.5'],
  [{ 'warren.conf': 'log.dir = /var/log/rabbitmq' }, 'is in a directory of RabbitMQ'],
  [{ 'warren.conf': definitions('export.json', 'amqp://far', { rabbit_version: '4.2.5' }) }, 'connects to far'],
])('%j is a leftover in any installation', async (files, text) => {
  expect(await leftovers({ 'warren.conf': '', ...files })).toEqual([expect.stringContaining(text)])
})

test.each(AMBIGUOUS)("%j %j is reported only with a sign of RabbitMQ's files", async (lines, files, text) => {
  const warning = expect.stringContaining(text)
  expect(await leftovers({ 'rabbitmq.conf': lines, ...files })).toEqual([warning])
  const oldName = { 'rabbitmq-env.conf': 'NODENAME=rabbit@old-1' }
  expect(await leftovers({ 'warren.conf': lines, ...files, ...oldName })).toContainEqual(warning)
  expect(await leftovers({ 'warren.conf': lines, ...files }), 'an installation of Warren').toEqual([])
  expect(await leftovers({ 'rabbitmq.conf': lines, ...files }, { WARREN_DATA_DIR: folder }), 'with data').toEqual([])
})

test.each([
  { 'rabbitmq-env.conf': 'NODENAME=rabbit@$(hostname -s)' },
  { 'rabbitmq-env.conf': 'NODENAME=rabbit@alias' },
  { 'rabbitmq-env.conf': 'NODENAME=rabbit@localhost' },
  { 'rabbitmq.conf': `${PEERS}\ncluster_formation.classic_config.nodes.2 = rabbit@hare:25673` },
  { 'rabbitmq.conf': 'listeners.tcp.1 = 10.0.1.1:5672\nlisteners.tcp.2 = :::5673\nmanagement.tcp.ip = localhost' },
  { 'rabbitmq.conf': definitions('local.json', 'amqp://localhost') },
  { 'advanced.config': shovel('amqp:///other') },
])('%j is no leftover', async (files) => {
  expect(await leftovers({ 'rabbitmq.conf': '', ...files })).toEqual([])
})

test("RabbitMQ's paths are in order for a node whose configuration is in /etc/rabbitmq", async () => {
  const files = { '/etc/rabbitmq/rabbitmq.conf': 'log.dir = /var/log/rabbitmq' }
  const { value } = load({ files, argv: ['--check', '--config', '/etc/rabbitmq/rabbitmq.conf'] })
  expect(await findLeftovers(value.config, value.check, HOST)).toEqual([])
})

test.each([
  ['EAI_AGAIN', { warnings: 0, queries: 1 }],
  ['ENOTFOUND', { warnings: 2, queries: 3 }],
])('a resolver that fails with %s causes %j', async (code, expected) => {
  vi.mocked(lookup).mockReset().mockRejectedValue({ code })
  const text = `${PEERS}\ncluster_formation.classic_config.nodes.2 = rabbit@old-2\nstream.advertised_host = old-3`
  const warnings = await leftovers({ 'rabbitmq.conf': text }, {}, { ...HOST, lookUp: thisHost().lookUp })
  expect({ warnings: warnings.length, queries: vi.mocked(lookup).mock.calls.length }).toEqual(expected)
})
