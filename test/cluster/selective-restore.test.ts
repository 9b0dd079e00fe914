// Restores parts of a backup into a cluster that has changed since, with ctl and real clients.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import type { ChannelModel, ConfirmChannel } from 'amqplib'
import mqtt from 'mqtt'
import { afterAll, beforeAll, expect, test } from 'vitest'

const SESSION = { clientId: 'device', protocolVersion: 5, clean: false, properties: { sessionExpiryInterval: 3_600 } }
const folder = mkdtempSync(join(tmpdir(), 'warren-restore-'))
const file = join(folder, 'all.backup')

let cluster: ProcessCluster
let node: LocalNode
let connection: ChannelModel
let channel: ConfirmChannel

const setPolicy = (name: string, pattern: string, definition: object) =>
  node.control('set_policy', [name, pattern, JSON.stringify(definition)])
const rows = async (...words: string[]) => (await node.mustCtl(...words, '--silent')).split('\n')
const definitions = async () => JSON.parse(await node.mustCtl('export_definitions', '-', '--silent'))
const bindingsTo = async (queue: string) =>
  (await definitions()).bindings
    .filter(({ destination, vhost }) => destination === queue && vhost === '/')
    .map(({ source, routing_key: key }) => `${source} ${key}`)

async function asDevice(act: (device: mqtt.MqttClient) => Promise<unknown>): Promise<void> {
  const device = await mqtt.connectAsync(`mqtt://127.0.0.1:${node.port('mqtt')}`, { ...SESSION }, false)
  await act(device).finally(() => device.endAsync())
}

beforeAll(async () => {
  cluster = await startCluster(1, { joined: false, protocols: ['mqtt'] })
  node = cluster.node(1)
  connection = await open(node.uri)
  channel = await connection.createConfirmChannel()
  await node.control('add_user', ['app', 'former'])
  await node.control('add_user', ['leaver', 'secret'])
  await setPolicy('own', '^orders$', { 'max-length': 100 })
  await setPolicy('wide', '^(audit|payments)$', { 'message-ttl': 3_600_000 })
  for (const exchange of ['front', 'shop', 'dead']) await channel.assertExchange(exchange, 'direct')
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } })
  await channel.assertQueue('orders', { deadLetterExchange: 'dead' })
  await channel.assertQueue('payments')
  await channel.assertQueue('audit')
  await channel.bindExchange('shop', 'front', 'order')
  await channel.bindQueue('orders', 'shop', 'order')
  await channel.bindQueue('orders', 'later', 'order')
  await channel.bindQueue('payments', 'shop', 'payment')
  await node.mustCtl('add_super_stream', 'invoices', '--partitions', '2')
  for (const queue of ['orders', 'payments', 'audit', 'invoices-0', 'invoices-1'])
    channel.sendToQueue(queue, Buffer.from(queue), { persistent: true })
  channel.publish('later', 'order', Buffer.from('delayed'), { headers: { 'x-delay': 3_600_000 } })
  await channel.waitForConfirms()
  const shovel = { 'src-uri': 'amqp://', 'src-queue': 'idle', 'dest-uri': 'amqp://', 'dest-queue': 'payments' }
  await channel.assertQueue('idle')
  await node.control('set_parameter', ['shovel', 'mover', JSON.stringify(shovel)])
  await asDevice((device) => device.subscribeAsync('former/#', { qos: 1 }))
  await node.control('set_permissions', ['app', '', '', '.*'])
  await node.mustCtl('backup', file)
  await node.control('clear_permissions', ['app'])
  await node.control('change_password', ['app', 'newer'])
  await node.control('delete_user', ['leaver'])
})
afterAll(async () => {
  await connection.close()
  await cluster.close()
  rmSync(folder, { recursive: true, force: true })
})

test('the contents are listed without a node', async () => {
  const { exitCode, stdout } = await node.ctl('list_backup', file, '--formatter', 'json', '-n', 'absent@localhost')
  const contents = JSON.parse(stdout)
  expect([exitCode, contents.messages, contents.users]).toEqual([0, 6, ['app', 'guest', 'leaver']])
  expect(contents.queues.map(({ name, type, messages }) => `${name} ${type} ${messages}`)).toEqual([
    'amq.delayed.later internal 1',
    'audit classic 1',
    'idle classic 0',
    'invoices-0 stream 1',
    'invoices-1 stream 1',
    'mqtt-subscription-deviceqos1 quorum 0',
    'orders classic 1',
    'payments classic 1',
  ])
})

test('a queue returns with its routes and its policy, and nothing else changes', async () => {
  const before = await definitions()
  await channel.deleteQueue('orders')
  for (const exchange of ['front', 'dead']) await channel.deleteExchange(exchange)
  await node.control('clear_policy', ['own'])
  const planned = await node.ctl('restore', file, '--queue', 'orders', '--dry-run')
  const restored = await node.ctl('restore', file, '--queue', 'orders')
  const warnings = ({ stderr }) => stderr.split('\n').filter((line) => line.startsWith('Warning'))
  expect(warnings(restored)).toEqual([
    expect.stringContaining("the messages that wait in exchange 'later'"),
    expect.stringContaining("dead-letters to exchange 'dead', which does not exist"),
    expect.stringContaining(
      "binding from 'front' to 'shop' in vhost '/' is not restored, because it routes messages to",
    ),
  ])
  expect(warnings(planned)).toEqual(warnings(restored))
  expect(restored.stdout).toContain('policies: 1, queues: 1, exchanges: 1, bindings: 2')
  expect(await bindingsTo('orders')).toEqual(expect.arrayContaining(['shop order', 'later order']))
  expect((await definitions()).users).toEqual(before.users)
  expect(await rows('list_queues', 'name', 'messages', 'policy')).toEqual(
    expect.arrayContaining(['orders\t1\town', 'payments\t1\twide']),
  )
})

test('a policy that also matches another queue is not restored with a queue', async () => {
  await channel.deleteQueue('audit')
  await node.control('clear_policy', ['wide'])
  const { stderr } = await node.ctl('restore', file, '--queue-pattern', '^audit$')
  expect(stderr).toContain("policy 'wide' in vhost '/' is not restored, because it applies to the unselected queue")
  expect(await rows('list_queues', 'name', 'messages', 'policy')).toEqual(expect.arrayContaining(['audit\t1\t']))
})

test('a copy of a queue has no bindings, and a copy of a super stream has its own exchange', async () => {
  const { stderr } = await node.ctl('restore', file, '--queue', 'orders', '--to-queue', 'copy')
  expect(stderr).toContain("queue 'copy' is restored without the bindings of 'orders'")
  expect(stderr).toContain("policy 'own' matches 'orders', but not the new name 'copy'")
  expect(await bindingsTo('copy')).toEqual([])
  expect(String((await channel.get('copy', { noAck: true })).content)).toBe('orders')
  await node.mustCtl('restore', file, '--queue', 'invoices', '--to-queue', 'bills')
  expect([await bindingsTo('bills-1'), await bindingsTo('invoices-1')]).toEqual([['bills 1'], ['invoices 1']])
  expect(await rows('list_queues', 'name', 'messages')).toEqual(expect.arrayContaining(['bills-0\t1', 'bills-1\t1']))
})

test('a copy of a vhost has everything except users, permissions and shovels', async () => {
  const { exitCode, stderr } = await node.ctl('restore', file, '--vhost', '/', '--to-vhost', 'copy')
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining("shovel 'mover' is skipped")])
  const all = await definitions()
  const countOf = (section: string) => all[section].filter(({ vhost }) => vhost === 'copy').length
  expect(['permissions', 'parameters', 'policies', 'queues', 'bindings'].map(countOf)).toEqual([0, 0, 2, 7, 7])
  expect(await rows('list_queues', '-p', 'copy', 'name', 'messages')).toEqual(
    expect.arrayContaining(['amq.delayed.later\t1', 'invoices-0\t1', 'orders\t1']),
  )
})

test.each([
  [['--queue', 'absent'], "no queue matches 'absent' in vhost '/'"],
  [['--vhost', 'absent'], "no virtual host matches 'absent'"],
  [['--to-queue', 'copy'], '--to-queue needs --queue'],
  [['--queue', 'orders', '--to-queue', 'amq.own'], 'are reserved'],
  [['--queue', 'later', '--to-queue', 'sooner'], 'renames only a queue, a stream or a super stream'],
  [['--queue', 'invoices', '--to-queue', 'shop'], "exchange 'shop' in vhost '/' has other bindings"],
])('%j is refused', async (options, text) => {
  const { exitCode, stderr } = await node.ctl('restore', file, ...options)
  expect([exitCode === 0, stderr]).toEqual([false, expect.stringContaining(text)])
})

test('a whole restore keeps newer definitions and subscriptions, unless it is told to overwrite them', async () => {
  await setPolicy('own', '^orders$', { 'max-length': 200 })
  await asDevice(async (device) => {
    await device.unsubscribeAsync('former/#')
    await device.subscribeAsync('newer/#', { qos: 1 })
  })
  const { stdout, stderr } = await node.ctl('restore', file, '--append')
  expect(stdout).toContain('These users were created, with the passwords of the backup: leaver.')
  expect(stderr).toContain("user 'app' is not restored, because the cluster has another password hash")
  expect(stderr).toContain("policy 'own' in vhost '/' is not restored, because the cluster has other settings")
  expect(stderr).toContain("policy 'wide' in vhost '/' is not restored, because it can remove messages")
  expect(stderr).toContain("permissions of user 'app' in vhost '/' are restored, although the user exists")
  expect(stderr).not.toContain('guest')
  expect(stderr).toContain('the MQTT client has connected since')
  expect(await bindingsTo('mqtt-subscription-deviceqos1')).toEqual(['amq.topic newer.#'])
  await node.mustCtl('authenticate_user', 'app', 'newer')
  expect((await node.ctl('restore', file, '--overwrite-definitions')).stderr).toContain("user 'app' is replaced")
  await node.mustCtl('authenticate_user', 'app', 'former')
})

test('the initial password of guest gives way to that of the backup', async () => {
  await node.control('change_password', ['guest', 'secret'])
  await node.mustCtl('backup', file)
  await node.control('change_password', ['guest', 'guest'])
  expect((await node.ctl('restore', file, '--append')).stderr).toContain("user 'guest' is replaced")
  await node.mustCtl('authenticate_user', 'guest', 'secret')
})
