import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { load, MAIN } from '../../../config/test-support/config-fixture.ts'
import { checkNode } from './check-node.ts'

const QUEUE = { vhost: '/', name: 'q' }
const BINDING = { vhost: '/', source: 'amq.topic', destination: 'q', destination_type: 'queue' }

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'warren-check-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

/** `FILE` in the lines and the flags stands for a file with the definitions. */
async function check(lines: string, definitions: object | string, flags = ['--check-definitions', 'FILE']) {
  const file = join(folder, 'definitions.json')
  writeFileSync(file, typeof definitions === 'string' ? definitions : JSON.stringify(definitions))
  const { value } = load({
    files: { [MAIN]: lines.replaceAll('FILE', file) },
    environment: { WARREN_COOKIE_FILE: join(folder, 'cookie') },
    argv: ['--config', MAIN, '--data-dir', join(folder, 'data'), ...flags.map((word) => word.replace('FILE', file))],
  })
  const output: string[] = []
  const write = (line: string) => output.push(line)
  return { exitCode: await checkNode(value.config, value.check, { log: write, error: write }), text: output.join('\n') }
}

test('the definitions of the configuration are imported whole, and nothing is written', async () => {
  const lines = 'load_definitions = FILE\ncluster_formation.target_cluster_size_hint = 3\n'
  const { exitCode, text } = await check(lines, { queues: [QUEUE], bindings: [BINDING] }, ['--check'])
  expect([exitCode, text]).toEqual([0, expect.stringMatching(/users: 0,.*queues: 1, exchanges: 0, bindings: 1/)])
  expect(readdirSync(folder)).toEqual(['definitions.json'])
})

test('a misspelt field is a warning, which fails the check on request', async () => {
  const definitions = { queues: [QUEUE], bindings: [{ ...BINDING, routingKey: 'a' }] }
  expect(await check('', definitions)).toEqual({ exitCode: 0, text: expect.stringContaining('"routing_key"?') })
  expect((await check('', definitions, ['--check-definitions', 'FILE', '--fail-on-warnings'])).exitCode).toBe(78)
})

test('a changed default is named if it affects the configuration, and is not a warning', async () => {
  const flags = ['--check', '--fail-on-warnings']
  const text = expect.stringContaining('Changed default: the metrics port')
  expect(await check('', {}, flags)).toEqual({ exitCode: 0, text })
  expect((await check('prometheus.tcp.ip = 0.0.0.0', {}, flags)).text).not.toContain('Changed default: the metrics')
})

test('a key that differs from RabbitMQ is named, and is not a warning', async () => {
  const text = expect.stringContaining('Differs from RabbitMQ: net_ticktime: ')
  expect(await check('net_ticktime = 60', {}, ['--check', '--fail-on-warnings'])).toEqual({ exitCode: 0, text })
})

test("the node's name is shown, because a copied file may have that of another machine", async () => {
  expect((await check('', {}, ['--check', '--name', 'rabbit@old-1'])).text).toContain('Node name: rabbit@old-1')
})

test('control characters in names do not reach the terminal', async () => {
  const { text } = await check('', { bindings: [{ ...BINDING, destination: 'q\u001b[2J\u009b' }] })
  expect(text).toContain("no queue 'q\\u001b[2J\\u009b'")
  expect(text).not.toMatch(/[^\P{Cc}\n]/u)
})

test('the export of one vhost is checked as an import into a vhost', async () => {
  const flags = ['--check-definitions', 'FILE', '--check-vhost', 'shop']
  expect(await check('', { queues: [{ name: 'q' }] }, flags)).toMatchObject({ exitCode: 0 })
})

test.each([
  ['', { bindings: [BINDING] }, "no queue 'q'"],
  ['', { Queues: [QUEUE], bindings: [BINDING] }, 'Did you mean "queues"?'],
  [
    '',
    { bindings: [{ ...BINDING, destination_type: undefined, destinationType: 'queue' }] },
    '"destinationType" missp',
  ],
  ['', { queues: [{ ...QUEUE, arguments: { 'x-message-ttl': 'soon' } }] }, "invalid arg 'x-message-ttl'"],
  ['', '{"queues": [],\n}', 'line 2, column 1: remove the comma before it'],
  ['', '// Production\n{}', 'JSON allows no comments'],
  ['vhost_max = 1', { vhosts: [{ name: 'second' }] }, 'vhost limit of 1'],
  ['cluster_queue_limit = 1', { queues: [QUEUE, { ...QUEUE, name: 'r' }] }, 'queue limit in cluster (1)'],
  [
    'load_definitions = FILE',
    { permissions: [{ user: 'guest', vhost: '/', configure: '', write: '', read: '' }] },
    "user 'guest' does not exist",
  ],
  ['load_definitions = FILE.absent', {}, 'definitions.json.absent'],
  [
    'listeners.ssl.default = 5671\nssl_options.certfile = FILE\nssl_options.keyfile = FILE',
    {},
    'TLS of the AMQP listener',
  ],
])('what would stop a start or an import fails the check (%#)', async (lines, definitions, text) => {
  expect(await check(lines, definitions)).toEqual({ exitCode: 78, text: expect.stringContaining(text) })
})

test('a cookie file that others can read fails the check', async () => {
  writeFileSync(join(folder, 'cookie'), 'SECRET', { mode: 0o644 })
  expect(await check('', {})).toEqual({ exitCode: 78, text: expect.stringContaining('by owner only') })
})
