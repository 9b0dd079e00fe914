// A node accepts no client before its definitions are loaded.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startBroker } from '@warren/server'
import { freePort, localNodes, portTaken, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { beforeEach, expect, onTestFinished, test } from 'vitest'

const HINT = 'cluster_formation.target_cluster_size_hint'
let folder = ''
let file = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'warren-boot-'))
  file = join(folder, 'definitions.json')
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  return () => rmSync(folder, { recursive: true, force: true })
})

/** Writes `count` queues, each bound to amq.direct by its name. */
function define(count: number, type = 'classic', others = {}) {
  const names = Array.from({ length: count }, (_, index) => `q${index}`)
  const binding = { vhost: '/', source: 'amq.direct', destination_type: 'queue' }
  const definitions = {
    users: [{ name: 'guest', password: 'guest', tags: ['administrator'] }],
    permissions: [{ user: 'guest', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
    queues: names.map((name) => ({ vhost: '/', name, arguments: { 'x-queue-type': type } })),
    bindings: names.map((name) => ({ ...binding, destination: name, routing_key: name })),
  }
  writeFileSync(file, JSON.stringify({ ...definitions, ...others }))
}

/** Publishes through the queue's binding, and returns the number of messages in the queue. */
async function publishTo(url: string, queue: string) {
  const connection = await connect(url)
  const channel = await connection.createConfirmChannel()
  channel.publish('amq.direct', queue, Buffer.from('order'), { persistent: true })
  await channel.waitForConfirms()
  const { messageCount } = await channel.checkQueue(queue)
  await connection.close()
  return messageCount
}

test('the first client that finds the port open can log in and finds every binding', async () => {
  define(2000)
  const port = await freePort()
  const starting = startBroker({ port, settings: { load_definitions: file } })
  onTestFinished(async () => (await starting).stop())
  while (!(await portTaken(port)));
  expect(await publishTo(`amqp://127.0.0.1:${port}`, 'q1999')).toBe(1)
})

test('a failed import opens no port', async () => {
  define(1, 'classic', { bindings: [{ vhost: '/', source: 'none', destination: 'q0', destination_type: 'queue' }] })
  const port = await freePort()
  let hasFailed = false
  const starting = expect(startBroker({ port, settings: { load_definitions: file } }))
    .rejects.toThrow('definitions.json')
    .finally(() => {
      hasFailed = true
    })
  while (!hasFailed) expect(await portTaken(port)).toBe(false)
  await starting
})

test('the first node of a cluster refuses clients until the target size is reached, but not after a restart', async () => {
  define(1, 'quorum')
  writeFileSync(join(folder, 'node.conf'), `load_definitions = ${file}\n${HINT} = 2\n`)
  const [first, second] = await localNodes(2, folder, ['--config', join(folder, 'node.conf')])
  const httpPort = await freePort()
  first.options.flags = [...first.options.flags, '--http-host', '127.0.0.1', '--http-port', String(httpPort)]
  const probe = async (name) => (await fetch(`http://127.0.0.1:${httpPort}/api/health/checks/${name}`)).status
  for (const node of [first, second]) {
    onTestFinished(() => node.kill())
    node.start()
  }
  await Promise.all([first.ready(), second.ready()])
  expect(await portTaken(first.options.amqpPort)).toBe(false)
  expect([await probe('is-in-service'), await probe('ready-to-serve-clients')]).toEqual([503, 503])
  await expect(first.mustCtl('check_port_connectivity')).rejects.toThrow('waiting for 2 cluster members')

  await second.join(first)
  await until('the first node is ready', async () => (await probe('ready-to-serve-clients')) === 200)
  expect(await publishTo(first.uri, 'q0')).toBe(1)
  expect(await publishTo(second.uri, 'q0')).toBe(2)
  expect(await first.mustCtl('list_queues', 'members')).toContain(second.name)

  await second.mustCtl('stop_app')
  await second.mustCtl('reset')
  await first.stop()
  first.start()
  await first.ready()
  expect(await probe('ready-to-serve-clients')).toBe(200)
})

test('an embedded cluster is complete when it resolves, and one below its target size is refused', async () => {
  const delayed = { vhost: '/', name: 'later', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'direct' } }
  define(1, 'quorum', { exchanges: [delayed] })
  const settings = { load_definitions: file, [HINT]: 2 }
  await expect(startBroker({ settings })).rejects.toThrow('waiting for 2 cluster members')
  const broker = await startBroker({ settings, nodes: 2 })
  onTestFinished(() => broker.stop())
  for (const [index, { url }] of broker.nodes.entries()) expect(await publishTo(url, 'q0')).toBe(index + 1)
})

test('a running node joins with its configured definitions, but not with a message or a queue of its own', async () => {
  define(1, 'quorum')
  writeFileSync(join(folder, 'node.conf'), `load_definitions = ${file}\n`)
  const [first, second] = await localNodes(2, folder, ['--config', join(folder, 'node.conf')])
  for (const node of [first, second]) {
    onTestFinished(() => node.kill())
    node.start()
  }
  await Promise.all([first.ready(), second.ready()])
  const joinFirst = () => second.mustCtl('join_cluster', `${first.name}:${first.options.clusterPort}`)

  await publishTo(second.uri, 'q0')
  const connection = await connect(second.uri)
  const channel = await connection.createChannel()
  await expect(joinFirst(), 'a ready message').rejects.toThrow('would delete the data')
  const message = await channel.get('q0')
  await expect(joinFirst(), 'an unacknowledged message').rejects.toThrow('would delete the data')
  channel.ack(message)
  await channel.assertQueue('own')
  await expect(joinFirst(), 'an empty queue').rejects.toThrow(/would delete the data.*because the definitions are not/s)
  await channel.deleteQueue('own')
  await connection.close()

  await second.stop()
  second.start()
  await second.ready()
  await joinFirst()
  expect(await publishTo(first.uri, 'q0')).toBe(1)
  expect(await publishTo(second.uri, 'q0')).toBe(2)
})
