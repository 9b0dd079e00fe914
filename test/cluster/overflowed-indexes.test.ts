// A quorum queue of release 0.5.1 has carried several times 2^32 messages under one leader, and is then upgraded.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { LocalNode, localNodes } from '@warren/testkit/nodes'
import { commitOf, extractRelease, hasReleasedCommit } from '@warren/testkit/stored-data'
import type { ConfirmChannel } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const RELEASE = commitOf('0.5.1')
const WAIT = { timeout: 90_000, interval: 200 }
const TEST_MS = 600_000
const RANGE = 2 ** 32
const AGEING_BYTES = 777
/** More than the epochs of a restart of all nodes, each of which brings a range of its own. */
const USED_RANGES = 10
const UNCONFIRMED = Array.from({ length: 100 }, (_, number) => `unconfirmed ${number}`)
const ORDERS = Array.from({ length: 100 }, (_, number) => `order ${number}`)

/** In the release's own code, a message of `AGEING_BYTES` uses up `USED_RANGES`, as that many consumed messages would. */
const AGEING = `if (process.argv[1].endsWith('/server/src/main.ts')) {
  const { QueueMachine: { prototype } } = await import(new URL('../../queue/src/index.ts', 'file://' + process.argv[1]))
  const { enqueue } = prototype
  prototype.enqueue = function (position, bodyBytes, ...rest) {
    if (bodyBytes === ${AGEING_BYTES}) setImmediate(() => this.skipTo(this.lastIndex + ${USED_RANGES * RANGE}))
    return enqueue.call(this, position, bodyBytes, ...rest)
  }
}`

async function channelTo(node: LocalNode): Promise<ConfirmChannel> {
  const connection = await open(node.uri)
  const channel = await connection.on('error', () => {}).createConfirmChannel()
  return channel.on('error', () => {})
}

function send(channel: ConfirmChannel, text: string, queue = 'orders'): Promise<boolean> {
  return new Promise((done) =>
    channel.sendToQueue(queue, Buffer.from(text), { persistent: true }, (error) => done(!error)),
  )
}

async function startAll(nodes: readonly LocalNode[]): Promise<void> {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready(WAIT.timeout)))
}

/**
 * All nodes of the release have lost power, and the first has 100 unconfirmed messages that the others lack. Returns both
 * versions of each node.
 */
async function crashedAfterOverflow() {
  const folder = mkdtempSync(join(tmpdir(), 'warren-overflow-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const current = await localNodes(3, folder)
  const launcher = ['env', `NODE_OPTIONS=--import=data:text/javascript;base64,${btoa(AGEING)}`]
  const released = current.map(({ options }) => new LocalNode({ ...options, programs: extractRelease(RELEASE) }))
  const first = new LocalNode({ ...released[0].options, launcher })
  const others = released.slice(1)
  onTestFinished(async () => {
    await Promise.all([first, ...released, ...current].map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  })
  await startAll([first, ...others])
  for (const node of others) await node.join(first)

  const channel = await channelTo(first)
  await channel.assertQueue('orders', { arguments: { 'x-queue-type': 'quorum' } })
  await channel.assertQueue('unreplicated')
  expect(await send(channel, 'ageing'.padEnd(AGEING_BYTES))).toBe(true)
  expect(await send(channel, 'confirmed before')).toBe(true)
  const [, { index }] = JSON.parse(await first.mustCtl('-q', 'list_messages', 'orders', '--formatter', 'json'))
  expect(Number(index), 'the indexes have overflowed').toBeGreaterThan((1 + USED_RANGES) * RANGE)

  for (const node of others) node.signal('SIGSTOP')
  for (const text of UNCONFIRMED) void send(channel, text)
  expect(await send(channel, 'follows them in the log', 'unreplicated')).toBe(true)
  await Promise.all([first, ...others].map((node) => node.kill()))
  return { released, current }
}

async function confirmOrders(node: LocalNode): Promise<void> {
  const channel = await channelTo(node)
  await expect.poll(() => send(channel, 'probe'), WAIT).toBe(true)
  for (const order of ORDERS) expect(await send(channel, order)).toBe(true)
}

async function factsOf(node: LocalNode) {
  const answer = await node.list('list_queues', ['name', 'leader', 'sync_set'])
  return answer?.rows.find(({ name }) => name === 'orders')
}

async function awaitInSync(node: LocalNode): Promise<void> {
  await expect.poll(async () => (await factsOf(node))?.sync_set, WAIT).toContain(node.name)
}

function logsOf(nodes: readonly LocalNode[]): string {
  return nodes.map(({ logFile }) => readFileSync(logFile, 'utf8')).join('')
}

/** A consumer on a mirror's node is served from that mirror's copy. */
async function expectAllConfirmed(node: LocalNode, mayKeepUnconfirmed = false): Promise<void> {
  const channel = await channelTo(node)
  const { messageCount } = await channel.checkQueue('orders')
  const received: string[] = []
  await channel.consume('orders', (message) => received.push(String(message?.content).trim()))
  await expect.poll(() => received.length, WAIT).toBe(messageCount)
  const kept = mayKeepUnconfirmed && received.includes(UNCONFIRMED[0]) ? UNCONFIRMED : []
  expect(received.filter((text) => text !== 'probe')).toEqual(['ageing', 'confirmed before', ...kept, ...ORDERS])
  await channel.close()
}

test('an upgraded cluster reuses no index, and reserves the used ranges', {
  timeout: TEST_MS,
}, async (context) => {
  context.skip(!hasReleasedCommit(RELEASE), `this clone lacks the released commit ${RELEASE}`)
  const { current } = await crashedAfterOverflow()
  const [first, ...others] = current
  await startAll(current)
  await confirmOrders(others[0])
  await awaitInSync(first)
  // After a full stop the former leader may continue, and then keeps the messages that it had not confirmed.
  await expectAllConfirmed(first, true)

  await expect.poll(() => logsOf(current), WAIT).toContain('queue reserved more message indexes')
  const next = (await factsOf(first))?.leader === first.name ? others[0] : first
  await first.mustCtl('move_queue', 'orders', next.name)
  await expect.poll(async () => (await factsOf(first))?.leader, WAIT).toBe(next.name)
  const channel = await channelTo(first)
  await channel.purgeQueue('orders')
  await expect.poll(() => send(channel, 'in the next epoch'), WAIT).toBe(true)
  const [{ index }] = JSON.parse(await first.mustCtl('-q', 'list_messages', 'orders', '--formatter', 'json'))
  expect(Math.floor(Number(index) / RANGE), 'the epoch begins after the reserved ranges').toBe(2 + USED_RANGES)
})

test('an upgraded mirror replaces the messages whose indexes the release has reused (REUSE-1)', {
  timeout: TEST_MS,
}, async (context) => {
  context.skip(!hasReleasedCommit(RELEASE), `this clone lacks the released commit ${RELEASE}`)
  const { released, current } = await crashedAfterOverflow()
  await startAll(released.slice(1))
  await confirmOrders(released[1])
  await Promise.all(released.map((node) => node.kill()))
  await startAll(current)
  await awaitInSync(current[0])
  await expectAllConfirmed(current[0])

  await current[0].kill()
  await startAll([current[0]])
  await awaitInSync(current[0])
  await expectAllConfirmed(current[0])
})
