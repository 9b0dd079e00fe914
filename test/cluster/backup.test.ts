// ctl backup and ctl restore on real nodes: from three nodes to one with real clients, and with a node killed during each.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import type { ConfirmChannel, ConsumeMessage } from 'amqplib'
import mqtt from 'mqtt'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }
const STREAM = { arguments: { 'x-queue-type': 'stream' } }
const SESSION = { clientId: 'device', protocolVersion: 5, clean: false, properties: { sessionExpiryInterval: 3_600 } }
const HOUR_MS = 3_600_000
/** More than the pipes and the data channel hold, so that a command stalls while its pipe does. */
const BULK = Array.from({ length: 400 }, () => randomBytes(65_536))
const folder = mkdtempSync(join(tmpdir(), 'warren-backup-'))
const file = join(folder, 'all.backup')
const large = randomBytes(3_000_000)

let source: ProcessCluster
let target: ProcessCluster

beforeAll(async () => {
  writeFileSync(join(folder, 'audit.conf'), `log.audit.dir = ${join(folder, 'audit')}\n`)
  writeFileSync(join(folder, 'paging.conf'), 'message_memory_limit = 4MiB\n')
  ;[source, target] = await Promise.all([
    startCluster(3, { joined: true, protocols: ['mqtt'], flags: ['--config', join(folder, 'paging.conf')] }),
    startCluster(1, { joined: false, protocols: ['mqtt'], flags: ['--config', join(folder, 'audit.conf')] }),
  ])
})
afterAll(async () => {
  await Promise.all([source.close(), target.close()])
  rmSync(folder, { recursive: true, force: true })
})

async function channelTo(node: LocalNode): Promise<ConfirmChannel> {
  const connection = await open(node.uri)
  onTestFinished(() => connection.close().catch(() => {})) // Its node may have been killed.
  return connection.createConfirmChannel()
}

async function send(channel: ConfirmChannel, queue: string, bodies: readonly (string | Buffer)[], options = {}) {
  for (const body of bodies) channel.sendToQueue(queue, Buffer.from(body), { persistent: true, ...options })
  await channel.waitForConfirms()
}

async function consume(channel: ConfirmChannel, queue: string, count: number, consumerArguments = {}) {
  const messages: ConsumeMessage[] = []
  await channel.prefetch(1_000)
  const { consumerTag } = await channel.consume(queue, (message) => messages.push(message), {
    arguments: consumerArguments,
  })
  await until(`${queue} has delivered ${count} messages`, () => messages.length >= count)
  await channel.cancel(consumerTag)
  return messages
}

const soon = () => ({ signal: AbortSignal.timeout(30_000) })
const bodiesOf = (messages: readonly ConsumeMessage[]) => messages.map(({ content }) => content.toString())
const countOf = async (node: LocalNode, queue: string) => (await queueFacts(node, queue, 'messages'))?.messages

function amqp10(node: LocalNode) {
  const connection = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port: node.options.amqpPort, username: 'guest', password: 'guest', reconnect: false })
  connection.on('disconnected', () => {})
  onTestFinished(() => connection.close())
  return connection
}

async function fillQueues(): Promise<void> {
  const nodes = source.nodes.map(({ name }) => name)
  await source
    .node(1)
    .control('set_policy', ['named', '^mirrored$', JSON.stringify({ 'ha-mode': 'nodes', 'ha-params': nodes })])
  const channel = await channelTo(source.node(2))
  await channel.assertQueue('mirrored', { maxPriority: 5 })
  await send(channel, 'mirrored', ['low 1', 'low 2'])
  await send(channel, 'mirrored', ['high'], { priority: 5 })
  await channel.assertQueue('quorum', QUORUM)
  await send(channel, 'quorum', ['requeued', 'unacknowledged', large])
  for (let i = 0; i < 2; i += 1) channel.reject((await channel.get('quorum')) as never, true)
  for (let i = 0; i < 2; i += 1) await channel.get('quorum')
  await channel.assertQueue('unique', { arguments: { 'x-message-deduplication': true, 'x-cache-ttl': HOUR_MS } })
  for (const id of ['consumed', 'queued'])
    await send(channel, 'unique', [id], { headers: { 'x-deduplication-header': id } })
  await channel.get('unique', { noAck: true })
  await channel.assertQueue('keeps', { maxLength: 1, arguments: { 'x-retain-dropped': HOUR_MS } })
  await send(channel, 'keeps', ['dropped', 'kept'])
  await until('the dropped message is retained', async () => (await countOf(source.node(1), 'amq.dropped.keeps')) === 1)
  await channel.assertQueue('events', STREAM)
  for (const body of ['zero', 'one', 'two']) await send(channel, 'events', [body])
  await source.node(1).mustCtl('truncate_stream', 'events', '--offset', '1')
  await channel.assertQueue('routed')
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
  await channel.assertExchange('orders', 'x-transactional', {
    arguments: { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' },
  })
  for (const exchange of ['later', 'orders']) await channel.bindQueue('routed', exchange, '')
  channel.publish('later', '', Buffer.from('delayed'), { headers: { 'x-delay': HOUR_MS } })
  channel.publish('orders', '', Buffer.from('pending'), { headers: { 'x-transaction-id': 'open' } })
  await channel.assertQueue('sections')
  await channel.waitForConfirms()
}

test('a backup of three nodes is restored into one, for clients of every protocol', async () => {
  await fillQueues()
  const sender = amqp10(source.node(3)).open_sender('/queues/sections')
  await once(sender, 'sendable', soon())
  sender.send({ body: { list: [1, 'two'] }, message_annotations: { 'x-sum': 3 }, durable: true })
  await once(sender, 'accepted', soon())
  sender.send({ body: 'scheduled', message_annotations: { 'x-opt-delivery-delay': HOUR_MS }, durable: true })
  await once(sender, 'accepted', soon())
  const device = await mqtt.connectAsync(`mqtt://127.0.0.1:${source.node(1).port('mqtt')}`, { ...SESSION }, false)
  onTestFinished(() => void device.end(true))
  await device.subscribeAsync('commands/#', { qos: 1 })
  await device.endAsync()
  const controller = await mqtt.connectAsync(
    `mqtt://127.0.0.1:${source.node(2).port('mqtt')}`,
    { protocolVersion: 5 },
    false,
  )
  onTestFinished(() => void controller.end(true))
  await controller.publishAsync('commands/reboot', 'now', { qos: 1 })
  await controller.publishAsync('config/interval', '60', { qos: 1, retain: true })
  await controller.endAsync()

  const backup = await source.node(1).ctl('backup', file)
  expect(backup).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/^Backed up \d+ of 17 messages/) })
  expect(statSync(file).mode & 0o777).toBe(0o600)
  expect(await countOf(source.node(1), 'quorum')).toBe(3)
  const node = target.node(1)
  expect(await node.mustCtl('restore', file, '--dry-run')).toContain('intact and has 17 messages')
  expect(await countOf(node, 'quorum')).toBeUndefined()
  const restore = await node.ctl('restore', file)
  expect(restore).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('ha-mode acts as exactly 3') })
  expect(await node.mustCtl('restore', file)).toContain('17 of the messages were skipped')
  const again = await node.ctl('restore', file, '--restore-id', 'again')
  expect(again).toMatchObject({
    exitCode: 69,
    stderr: expect.stringContaining("queue 'quorum' in vhost '/' is not empty"),
  })
  await node.stop()
  node.start()
  await node.ready()

  const channel = await channelTo(node)
  expect(bodiesOf(await consume(channel, 'mirrored', 3))).toEqual(['high', 'low 1', 'low 2'])
  const quorum = await consume(channel, 'quorum', 3)
  expect(bodiesOf(quorum.slice(0, 2))).toEqual(['requeued', 'unacknowledged'])
  expect(quorum[2].content.equals(large)).toBe(true)
  expect(quorum.map(({ fields }) => fields.redelivered)).toEqual([true, true, false])
  expect(quorum[0].properties.headers['x-delivery-count']).toBe(2)
  for (const id of ['consumed', 'queued', 'new'])
    await send(channel, 'unique', [id], { headers: { 'x-deduplication-header': id } })
  expect(bodiesOf(await consume(channel, 'unique', 2))).toEqual(['queued', 'new'])
  expect(bodiesOf(await consume(channel, 'amq.dropped.keeps', 1))).toEqual(['dropped'])
  await send(channel, 'events', ['three'])
  const events = await consume(channel, 'events', 3, { 'x-stream-offset': 'first' })
  expect(events.map(({ content, properties }) => `${properties.headers['x-stream-offset']} ${content}`)).toEqual([
    '1 one',
    '2 two',
    '3 three',
  ])
  expect(await countOf(node, 'amq.delayed.later')).toBe(1)
  expect(await countOf(node, 'amq.delayed.warren.scheduled')).toBe(1)
  channel.publish('orders', '', Buffer.alloc(0), {
    headers: { 'x-transaction-id': 'open', 'x-transaction-outcome': 'commit' },
  })
  expect(bodiesOf(await consume(channel, 'routed', 1))).toEqual(['pending'])
  const [{ message }] = await once(amqp10(node).open_receiver('/queues/sections'), 'message', soon())
  expect(message).toMatchObject({ body: { list: [1, 'two'] }, message_annotations: { 'x-sum': 3 } })
  const received: string[] = []
  const resumed = mqtt.connect({ host: '127.0.0.1', port: node.port('mqtt'), ...SESSION })
  onTestFinished(() => void resumed.end(true))
  resumed.on('message', (topic, payload) => received.push(`${topic} ${payload}`))
  await resumed.subscribeAsync('config/#', { qos: 1 })
  await until('both MQTT messages have arrived', () => received.length === 2)
  expect(received.sort()).toEqual(['commands/reboot now', 'config/interval 60'])
  const audit = readdirSync(join(folder, 'audit')).map((name) => readFileSync(join(folder, 'audit', name), 'utf8'))
  expect(audit.join('')).toContain(`"command":"restore","arguments":${JSON.stringify([file])}`)
})

test('a truncated file and a filter without a match are refused, and a failed backup leaves the old file', async () => {
  const bytes = readFileSync(file)
  writeFileSync(join(folder, 'cut'), bytes.subarray(0, 1_500_000))
  const cut = await target.node(1).ctl('restore', join(folder, 'cut'))
  expect(cut).toMatchObject({ exitCode: 65, stderr: expect.stringContaining('is truncated: it ends at byte 1500000') })
  const none = await source.node(1).ctl('backup', file, '--queue-pattern', '^absent$')
  expect(none).toMatchObject({ exitCode: 65, stderr: expect.stringContaining("no queue matches '^absent$'") })
  expect(readFileSync(file).equals(bytes)).toBe(true)
  expect(readdirSync(folder).sort()).toEqual(['all.backup', 'audit', 'audit.conf', 'cut', 'paging.conf'])
})

/** Pipes a backup of one queue from the first node of the source into the target. */
async function copyToTarget(queue: string): Promise<void> {
  const backup = source.node(1).spawnCtl('backup', '-', '--queue-pattern', `^${queue}$`, '--mib-per-second', '0')
  const restore = target.node(1).spawnCtl('restore', '-')
  backup.stdout.pipe(restore.stdin)
  const exits = await Promise.all([once(backup, 'exit'), once(restore, 'exit')])
  expect(exits.map(([code]) => code)).toEqual([0, 0])
}

test('paged-out messages are backed up, and neither that nor listing keeps the first one in memory', async () => {
  const bodies = Array.from({ length: 1_000 }, () => randomBytes(12_000))
  const channel = await channelTo(source.node(2))
  await channel.assertQueue('paged', QUORUM)
  await send(channel, 'paged', bodies, { timestamp: 1_700_000_000 })
  // The column is empty while the first message is paged out.
  const isPagedOut = async () =>
    (await queueFacts(source.node(2), 'paged', 'head_message_timestamp'))?.head_message_timestamp === ''
  await until('the first message is paged out', isPagedOut)
  await copyToTarget('paged')
  await until('the first message is paged out again', isPagedOut)
  const restored = await channelTo(target.node(1))
  expect((await restored.checkQueue('paged')).messageCount).toBe(bodies.length)
  const messages = await consume(restored, 'paged', bodies.length)
  expect(messages.every(({ content }, at) => content.equals(bodies[at]))).toBe(true)
})

test('consumer groups continue at their offsets, even one whose member was connected during the backup', async () => {
  const group = (name: string, offset: string) => ({ 'x-stream-group': name, 'x-stream-offset': offset })
  const channel = await channelTo(source.node(2))
  await channel.assertQueue('grouped', STREAM)
  await send(channel, 'grouped', ['zero', 'one', 'two'])
  await channel.prefetch(10)
  const acknowledge = (message: ConsumeMessage) => String(message.content) !== 'two' && channel.ack(message)
  await channel.consume('grouped', acknowledge, { arguments: group('billing', 'first') })
  await channel.consume('grouped', () => {}, { arguments: group('idle', 'first') })
  const lags = async (node: LocalNode) => {
    const rows = JSON.parse(await node.mustCtl('list_stream_lag', 'grouped', '--formatter', 'json'))
    return rows.map((row) => `${row.group} ${row.lag}`).sort()
  }
  await expect.poll(() => lags(source.node(1)), { timeout: 30_000 }).toEqual(['billing 1', 'idle 3'])
  await copyToTarget('grouped')
  const restored = await channelTo(target.node(1))
  expect(bodiesOf(await consume(restored, 'grouped', 1, group('billing', 'first')))).toEqual(['two'])
  expect(bodiesOf(await consume(restored, 'grouped', 3, group('idle', 'next')))).toEqual(['zero', 'one', 'two'])
})

async function restart(node: LocalNode): Promise<void> {
  node.start()
  await node.ready()
  await until(
    'all replicas are in sync',
    async () => (await source.node(1).control('check_if_node_is_quorum_critical', [])) !== undefined,
  )
}

test('a killed node fails a backup clearly, and a restore completes without duplicates', async () => {
  const [first, second] = source.nodes
  const channel = await channelTo(second)
  await channel.assertQueue('bulk', QUORUM)
  await send(channel, 'bulk', BULK)
  const select = ['backup', '-', '--queue-pattern', '^bulk$']
  const bytes = await buffer(first.spawnCtl(...select).stdout)

  const failing = first.spawnCtl(...select)
  const failed = Promise.all([once(failing, 'exit'), text(failing.stderr)])
  await once(failing.stdout, 'readable')
  await second.kill()
  writeFileSync(join(folder, 'cut'), await buffer(failing.stdout))
  expect(await failed).toEqual([
    [69, null],
    expect.stringContaining(`node ${second.name} went down before queue 'bulk'`),
  ])
  expect((await first.ctl('restore', join(folder, 'cut'), '--dry-run')).stderr).toContain('is truncated')
  await restart(second)

  await first.mustCtl('delete_queue', 'bulk')
  const interrupted = second.spawnCtl('restore', '-')
  const lost = Promise.all([once(interrupted, 'exit'), text(interrupted.stderr)])
  interrupted.stdin.on('error', () => {}).write(bytes.subarray(0, bytes.length / 2))
  await until('the restore has begun', async () => Number(await countOf(first, 'bulk')) > 0)
  await second.kill()
  expect(await lost).toEqual([[69, null], expect.stringContaining('Run the same command again')])
  const rerun = first.spawnCtl('restore', '-')
  rerun.stdin.end(bytes)
  expect(await text(rerun.stdout)).toMatch(/Restored 400 messages.*\d+ of the messages were skipped/s)
  expect(await countOf(first, 'bulk')).toBe(BULK.length)
  const restored = await consume(await channelTo(first), 'bulk', BULK.length)
  expect(restored.every(({ content }, at) => content.equals(BULK[at]))).toBe(true)

  // A restore that fails halfway has changed the cluster, so the history must not call it refused.
  await first.mustCtl('delete_queue', 'bulk')
  const truncated = first.spawnCtl('restore', '-')
  truncated.stdin.end(bytes.subarray(0, bytes.length / 2))
  expect(await text(truncated.stderr)).toContain('is truncated')
  const unknown = () => first.mustCtl('-s', 'list_changes', '--outcome', 'unknown', 'detail')
  await expect.poll(unknown, { timeout: 30_000 }).toContain('restore of a backup')
})

test('a backup that skips a queue says so in its exit code and in the file', async () => {
  const [first, , third] = source.nodes
  await (await channelTo(third)).assertQueue('unreplicated')
  await third.stop()
  const named = expect.stringContaining(
    "incomplete. These queues were unavailable, and some or all of their messages are missing:\n  queue 'unreplicated'",
  )
  const backup = await first.ctl('backup', file, '--queue-pattern', '^(unreplicated|events)$', '--skip-unavailable')
  expect(backup).toMatchObject({ exitCode: 3, stdout: named })
  expect(await first.ctl('list_backup', file)).toMatchObject({ exitCode: 0, stdout: named })
  const restore = (...options: string[]) => target.node(1).ctl('restore', file, '--to-vhost', 'partial', ...options)
  expect(await restore('--queue', 'events')).toMatchObject({ exitCode: 0 })
  expect(await restore('--vhost', '/')).toMatchObject({ exitCode: 3, stdout: named })
})
