// Resets and refusals between running nodes must not look like the exit of a process, and an exit must.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, LocalNode, localNodes, queueFacts, until } from '@warren/testkit/nodes'
import { type ChannelModel, type ConfirmChannel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const PRELOAD = new URL('./connection-faults.js', import.meta.url).href
const folder = mkdtempSync(join(tmpdir(), 'warren-connection-faults-'))
let nodes: [LocalNode, LocalNode, LocalNode]
let connection: ChannelModel
let channel: ConfirmChannel

beforeAll(async () => {
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const launcher = ['env', `NODE_OPTIONS=--import=${PRELOAD}`]
  nodes = (await localNodes(3, folder)).map(({ options }) => new LocalNode({ ...options, launcher })) as typeof nodes
  const [a, b, c] = nodes
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  for (const node of [b, c]) await node.join(a)
  await until('all nodes vote', () => count(a, 'disc node becomes a voter') === 2)
  const declarer = await connect(a.uri)
  await (await declarer.createChannel()).assertQueue('orders', { arguments: { 'x-queue-type': 'quorum' } })
  await declarer.close()
  connection = await connect(b.uri)
  channel = await connection.createConfirmChannel()
  await confirm()
})

afterAll(async () => {
  await connection?.close()
  await Promise.all(nodes.map((node) => node.kill()))
  rmSync(folder, { recursive: true, force: true })
})

function count(node: LocalNode, text: string): number {
  return readFileSync(node.logFile, 'utf8').split(text).length - 1
}

async function confirm(): Promise<void> {
  channel.sendToQueue('orders', Buffer.from('x'), { persistent: true })
  await channel.waitForConfirms()
}

/** Returns the number of connections that were reset. */
async function inject(node: LocalNode, peers: LocalNode[], closedPort: number | null): Promise<number> {
  const file = `${node.options.folder}.faults`
  rmSync(`${file}.reset`, { force: true })
  writeFileSync(file, JSON.stringify({ ports: peers.map(({ options }) => options.clusterPort), closedPort }))
  node.signal('SIGWINCH')
  await until('the fault is in place', () => existsSync(`${file}.reset`) && readFileSync(`${file}.reset`).length > 0)
  return Number(readFileSync(`${file}.reset`, 'utf8'))
}

async function expectNoFailover(action: () => Promise<void>): Promise<void> {
  const [a] = nodes
  const events = () => nodes.flatMap((node) => ['role=candidate', 'node is down'].map((text) => count(node, text)))
  const before = events()
  await action()
  await confirm()
  await channel.assertExchange(`after-${performance.now()}`, 'fanout') // All nodes have applied everything before it.
  expect(events()).toEqual(before)
  expect(await queueFacts(a, 'orders', 'leader')).toMatchObject({ leader: a.name })
}

test('a reset of all connections causes no election and no promotion', async () => {
  await expectNoFailover(async () => {
    for (const reset of await Promise.all(nodes.map((node) => inject(node, nodes, null))))
      expect(reset).toBeGreaterThan(0)
  })
})

test('a refusal in one direction causes no election and no promotion', async () => {
  const [a, b] = nodes
  await expectNoFailover(async () => {
    const failures = count(b, 'ECONNREFUSED')
    expect(await inject(b, [a], await freePort())).toBeGreaterThan(0)
    await until('the connection is refused', () => count(b, 'ECONNREFUSED') > failures)
    await inject(b, [], null)
  })
})

test('a killed leader is replaced because its port refuses connections', async () => {
  const [a, b, c] = nodes
  await until('the replicas are in sync', async () => {
    const online = (await queueFacts(a, 'orders', 'online'))?.online
    return Array.isArray(online) && online.length === 3
  })
  await a.kill()
  await confirm()
  expect(count(b, 'connection refused') + count(c, 'connection refused')).toBeGreaterThan(0)
  expect(count(b, 'role=candidate') + count(c, 'role=candidate')).toBeGreaterThan(0)
})
