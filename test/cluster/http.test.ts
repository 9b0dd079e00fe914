// The HTTP API of a cluster: whichever node is asked, the answer is about all of them.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deployedQueries, labelsIn, metricsIn } from '@warren/testkit/manual'
import { freePort, type LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const NODES = 3
let folder = ''
let nodes: readonly LocalNode[] = []
const ports: number[] = []
let metricsPort = 0

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'warren-http-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  for (let i = 0; i < NODES; i += 1) ports.push(await freePort())
  metricsPort = await freePort()
  const made = ports.map((port, index) => {
    const metrics = index === 0 ? ['--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort)] : []
    return localNodes(NODES, folder, ['--http-host', '127.0.0.1', '--http-port', String(port), ...metrics])
  })
  nodes = (await Promise.all(made)).flatMap((all, index) => all[index] ?? [])
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  const [first, ...others] = nodes
  for (const node of others) if (first !== undefined) await node.join(first)
})
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()))
  rmSync(folder, { recursive: true, force: true })
})

/** From the node of that index. */
async function ask(
  index: number,
  path: string,
  method = 'GET',
  body?: object,
): Promise<{ status: number; value: unknown }> {
  const response = await fetch(`http://127.0.0.1:${ports[index]}/api${path}`, {
    method,
    headers: { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  return { status: response.status, value: text === '' ? undefined : JSON.parse(text) }
}

test('queues, clients and nodes are the same from each node', async () => {
  const client = await connect(nodes[0]?.uri ?? '')
  client.on('error', () => undefined) // It is closed from another node below.
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('here', { durable: true })
  for (let i = 0; i < 3; i += 1) channel.sendToQueue('here', Buffer.from('12345'))
  await channel.waitForConfirms()
  await channel.consume('here', () => undefined)
  for (let index = 0; index < NODES; index += 1) {
    const queue = { name: 'here', node: nodes[0]?.name, messages: 3, consumers: 1, message_bytes: 15 }
    expect((await ask(index, '/queues/%2F/here')).value).toMatchObject(queue)
    expect((await ask(index, '/overview')).value).toMatchObject({
      node: nodes[index]?.name,
      queue_totals: { messages: 3 },
      message_stats: { publish: 3 },
      object_totals: { connections: 1, channels: 1, consumers: 1, queues: 1 },
    })
    expect((await ask(index, '/connections')).value).toMatchObject([{ node: nodes[0]?.name, user: 'guest' }])
    expect((await ask(index, '/nodes?columns=name,running')).value).toEqual(
      nodes.map(({ name }) => ({ name, running: true })),
    )
  }
  const { value } = await ask(2, '/connections?columns=name')
  const [{ name } = { name: '' }] = value as readonly { readonly name: string }[]
  const closed = new Promise((done) => client.once('close', done))
  expect((await ask(2, `/connections/${encodeURIComponent(name)}`, 'DELETE')).status).toBe(204)
  await closed
})

test('what is made through one node is there at the next at once, and can be asked to live on a third', async () => {
  const node = nodes[2]?.name
  expect((await ask(0, '/queues/%2F/there', 'PUT', { durable: true, node })).status).toBe(201)
  expect((await ask(1, '/queues/%2F/there')).value).toMatchObject({ name: 'there', node, messages: 0 })
  const message = { properties: {}, routing_key: 'there', payload: 'x', payload_encoding: 'string' }
  expect((await ask(1, '/exchanges/%2F/amq.default/publish', 'POST', message)).value).toEqual({ routed: true })
  for (let index = 0; index < NODES; index += 1) {
    const { value } = await ask(index, '/queues/%2F/there')
    expect(value).toMatchObject({ messages_ready: 1, oldest_message_age_seconds: expect.any(Number) })
  }
  const fetched = { count: 1, ackmode: 'ack_requeue_false', encoding: 'auto' }
  expect((await ask(0, '/queues/%2F/there/get', 'POST', fetched)).value).toMatchObject([{ payload: 'x' }])
})

test('a quorum queue loses a replica and gets it back through any node', async () => {
  const queue = { durable: true, arguments: { 'x-queue-type': 'quorum' } }
  const [first, second, third] = nodes.map(({ name }) => name)
  const members = async () => ((await ask(2, '/queues/%2F/safe')).value as { members: readonly string[] }).members
  expect((await ask(0, '/queues/%2F/safe', 'PUT', queue)).status).toBe(201)
  expect(await members()).toEqual([first, second, third])
  const replicas = '/queues/quorum/%2F/safe/replicas'
  expect((await ask(1, `${replicas}/delete`, 'DELETE', { node: third })).status).toBe(202)
  expect((await ask(1, '/queues/quorum/%2F/safe/status')).value).toMatchObject([
    { 'Node Name': first, 'Raft State': 'leader' },
    { 'Node Name': second, 'Raft State': 'follower' },
  ])
  expect((await ask(1, `/queues/quorum/replicas/on/${third}/grow`, 'POST', { strategy: 'even' })).status).toBe(204)
  expect(await members()).toEqual([first, second, third])
  expect((await ask(0, `${replicas}/add`, 'POST', { node: 'rabbit@none' })).status).toBe(400)
  expect((await ask(0, '/queues/%2F/safe', 'DELETE')).status).toBe(204)
})

test('every metric and label in the queries of deploy/ is there', async () => {
  const scraped = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  const names = new Set(Array.from(scraped.matchAll(/^(\w+)[{ ]/gm), ([, name]) => name))
  const labels = new Set(Array.from(scraped.matchAll(/[{,](\w+)="/g), ([, label]) => label))
  const queries = deployedQueries()
  expect(queries.length).toBeGreaterThan(40)
  // This node has no certificate, and no stream with consumers. Other tests scrape these metrics.
  const absent =
    /^rabbitmq_(?:certificate_expiry_timestamp_seconds|stream_group_lag_\w+|stream_consumer_max_offset_lag)$/
  expect(queries.flatMap(metricsIn).filter((name) => !names.has(name) && !absent.test(name))).toEqual([])
  const own = ['instance', 'job', 'pod', 'address', 'port'] // Those of Prometheus, and of a certificate.
  expect(queries.flatMap(labelsIn).filter((label) => !labels.has(label) && !own.includes(label))).toEqual([])
})

test('of a node that is down the others tell so, and of its queue as well', async () => {
  await nodes[2]?.kill()
  await until('the others have declared it down', async () => {
    const { value } = await ask(1, '/queues/%2F/there')
    return (value as { readonly state: string }).state === 'down'
  })
  expect((await ask(0, `/nodes/${nodes[2]?.name}`)).value).toEqual({
    name: nodes[2]?.name,
    type: 'disc',
    running: false,
  })
  expect((await ask(1, '/queues?columns=name,state')).value).toEqual([
    { name: 'here', state: 'running' },
    { name: 'there', state: 'down' },
  ])
})
