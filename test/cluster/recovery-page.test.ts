// The manual's recovery page. Each test causes a failure, types the section's commands, and checks what is lost.
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { ManualShell } from '@warren/testkit/manual'
import { readMarkdown, reasonNotRun } from '@warren/testkit/markdown'
import { freePort, LocalNode, queueFacts, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const TEST_MS = 600_000
const PATIENCE = { timeout: 90_000, interval: 250 }
const { blocks, prose } = readMarkdown(
  readFileSync(join(import.meta.dirname, '../../packages/docs/recovery.md'), 'utf8'),
)
const STEPS = blocks.filter((block) => reasonNotRun(block) === undefined)
const headingOf = ({ line }) =>
  prose
    .slice(0, line)
    .findLast((text) => text.startsWith('## '))
    ?.slice('## '.length)
const tested = new Set<string>()

/**
 * Tests consecutive sections on a new cluster. Node three leads the quorum queue `orders`, the mirrored queue `prices`
 * and the unreplicated queue `invoices`, each with one message. `type(count)` types the next blocks of the sections.
 */
function situation(headings: readonly string[], play): void {
  for (const heading of headings) tested.add(heading)
  test(headings.join('; '), { timeout: TEST_MS }, async () => {
    const steps = STEPS.filter((block) => headings.includes(headingOf(block)))
    const shell = await ManualShell.open(steps)
    onTestFinished(() => shell.close())
    const { nodes } = shell.cluster
    const [one, two, three] = nodes
    await one.control('set_policy', ['mirror', '^prices$', '{"ha-mode":"all"}'])
    await publish(three, 'orders', 'prices', 'invoices')
    await expectInSync(one)
    const type = async (count = steps.length) => {
      expect(steps.length, 'steps left on the page').toBeGreaterThanOrEqual(Math.max(count, 1))
      for (const block of steps.splice(0, count)) await shell.run(block)
    }
    await play({ nodes, one, two, three, type }).catch((cause) => {
      const logs = nodes.map((node) => `${node.name}:\n${node.logTail(25)}`)
      throw new Error([String(cause), ...logs].join('\n\n'), { cause })
    })
    expect(steps, 'steps that were not typed').toEqual([])
  })
}

async function withChannel(node, work) {
  const connection = await open(node.uri)
  try {
    return await work(await connection.createConfirmChannel())
  } finally {
    await connection.close()
  }
}

const declare = (channel, queue) =>
  channel.assertQueue(queue, { arguments: queue === 'orders' ? { 'x-queue-type': 'quorum' } : {} })

/** Repeats the declaration, which fails during a failover. */
async function publish(node, ...queues) {
  for (const queue of queues) {
    const isDeclared = async () => (await withChannel(node, (channel) => declare(channel, queue))) !== undefined
    await until(`${queue} is available`, isDeclared, PATIENCE.timeout)
    await withChannel(node, async (channel) => {
      channel.sendToQueue(queue, Buffer.from(`a message in ${queue}`), { persistent: true })
      await channel.waitForConfirms()
    })
  }
}

async function expectMessages(node, counts) {
  const countsNow = async () =>
    Object.fromEntries(
      ((await node.list('list_queues', ['name', 'messages']))?.rows ?? []).map((row) => [row.name, row.messages]),
    )
  await expect.poll(countsNow, PATIENCE).toEqual(counts)
}

async function expectInSync(node) {
  for (const queue of ['orders', 'prices'])
    await expect.poll(async () => (await queueFacts(node, queue, 'sync_set'))?.sync_set, PATIENCE).toHaveLength(3)
}

const logOf = (node) => readFileSync(node.logFile, 'utf8')
const expectLogged = (node, text) => expect.poll(() => logOf(node), PATIENCE).toContain(text)
const killAll = (nodes) => Promise.all(nodes.map((node) => node.kill()))
const wipe = ({ options }) => rmSync(options.folder, { recursive: true })
const responds = (node) =>
  until(`${node.name} responds`, async () => (await node.control('is_booting', [])) !== undefined, PATIENCE.timeout)

async function start(...nodes) {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
}

function snapshot(node, target = `${node.options.folder}.snapshot`) {
  node.signal('SIGSTOP')
  cpSync(node.options.folder, target, { recursive: true, filter: (path) => !path.includes('node.pid') })
  node.signal('SIGCONT')
}

function restoreSnapshot(node) {
  wipe(node)
  renameSync(`${node.options.folder}.snapshot`, node.options.folder)
}

/** The log file that has the node's first message. */
function firstSegment({ options }) {
  const folder = join(options.folder, 'messages')
  const files = readdirSync(folder).map((name) => join(folder, name))
  return files.find((file) => file.endsWith('.segment') && readFileSync(file).includes('a message in orders'))
}

situation(['All nodes have stopped'], async ({ nodes, one, type }) => {
  await killAll(nodes)
  await type(1)
  await responds(one)
  await type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['A node has lost its disk', 'A lost disk has returned'], async ({ one, three, type }) => {
  await three.kill()
  renameSync(three.options.folder, `${three.options.folder}.snapshot`)
  await publish(one, 'orders')
  await type(2)
  await expectMessages(one, { orders: 2, prices: 1, invoices: 0 })
  await expectInSync(one)

  await publish(one, 'invoices')
  await type(2)
  restoreSnapshot(three)
  await type()
  await expectMessages(one, { orders: 2, prices: 1, invoices: 2 })
})

situation(['A machine is lost'], async ({ one, three, type }) => {
  await three.kill()
  wipe(three)
  await publish(one, 'orders')
  await type()
  await expectMessages(one, { orders: 2, prices: 1, invoices: 0 })
  await expectInSync(one)
})

situation(['The majority of the nodes is lost'], async ({ one, two, three, type }) => {
  await killAll([two, three])
  await expectLogged(one, 'no metadata quorum: declarations and other changes will fail')
  await type()
  await publish(one, 'orders', 'prices')
  await expectMessages(one, { orders: 2, prices: 2 })
})

situation(['The whole cluster is lost'], async ({ nodes, one, two, three, type }) => {
  await one.mustCtl('backup', join(`${one.options.folder}.backups`, 'warren.backup'))
  await publish(one, 'orders')
  await killAll(nodes)
  for (const node of nodes) wipe(node)
  await start(...nodes)
  for (const node of [two, three]) await node.join(one)
  await type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
  await expectInSync(one)
})

situation(['A disk was restored from a snapshot'], async ({ nodes, one, three, type }) => {
  snapshot(three)
  await publish(three, 'orders', 'prices', 'invoices')
  await expectInSync(one)
  await Promise.all(nodes.map((node) => node.stop()))
  restoreSnapshot(three)
  await type(1)
  await responds(one)
  await type()
  await expectMessages(one, { orders: 2, prices: 2, invoices: 1 })
})

situation(['All disks were restored from snapshots'], async ({ nodes, one, three, type }) => {
  for (const node of nodes) snapshot(node)
  await publish(three, 'orders', 'prices', 'invoices')
  await killAll(nodes)
  for (const node of nodes) restoreSnapshot(node)
  await type(1)
  await responds(one)
  await type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['The message log is corrupt'], async ({ one, two, three, type }) => {
  await three.stop()
  cpSync(firstSegment(two), firstSegment(three))
  three.start()
  expect(await three.exited()).not.toBe(0)
  expect(logOf(three)).toContain('message log is corrupt')
  await type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 0 })
  await expectInSync(one)
})

situation(['Messages are damaged'], async ({ one, three, type }) => {
  await publish(three, 'invoices')
  await three.stop()
  const file = firstSegment(three)
  const bytes = readFileSync(file)
  bytes[bytes.indexOf('a message in invoices')] ^= 1
  writeFileSync(file, bytes)
  await start(three)
  const isDelivered = async () => (await withChannel(three, (channel) => channel.get('invoices'))) !== false
  await until('the intact message is delivered', isDelivered, PATIENCE.timeout)
  await expectLogged(three, 'messages are damaged on disk and lost')
  expect(await one.mustCtl('list_damaged_messages')).toContain('invoices')
  await type()
  expect(await one.mustCtl('list_damaged_messages', '--silent')).not.toContain('invoices')
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(['Saved messages wait after a partition'], async ({ one, two, three, type }) => {
  await one.stop()
  await publish(three, 'orders', 'prices')
  await killAll([two, three])
  await one.mustCtl('force_boot', '--data-dir', one.options.folder)
  await start(one)
  for (const queue of ['orders', 'prices']) await withChannel(one, (channel) => channel.deleteQueue(queue))
  for (const node of [two, three]) await start(node)
  await expectLogged(three, 'salvage: messages cannot be republished yet: retrying later')
  await expect.poll(() => one.mustCtl('cluster_status'), PATIENCE).toMatch(/orders.*prices|prices.*orders/s)
  await type(1)
  await withChannel(one, (channel) => declare(channel, 'orders'))
  await type()
  await expect.poll(() => one.mustCtl('cluster_status'), { ...PATIENCE, interval: 5000 }).not.toMatch(/orders|prices/)
  expect((await queueFacts(one, 'orders', 'messages'))?.messages, 'republished').toBeGreaterThanOrEqual(2)
  expect(await queueFacts(one, 'prices'), 'discarded').toBeUndefined()
})

situation(['A removed node still has messages', 'The cluster has split in two'], async ({ one, three, type }) => {
  await three.stop()
  await publish(one, 'orders')
  await one.mustCtl('forget_cluster_node', three.name)
  three.start()
  await expectLogged(three, 'inconsistent_cluster')
  await type(3)
  await expectMessages(one, { orders: 2, prices: 1 })
  await expectMessages(three, { orders: 1, prices: 1, invoices: 1 })

  await type(1)
  await expectMessages(three, { orders: 1, prices: 1, invoices: 0 })
  await type()
  await expectMessages(one, { orders: 2, prices: 1, invoices: 1 })
  await expectInSync(one)
})

situation(['A node is refused as a copy'], async ({ one, three, type }) => {
  // The member moves to another machine, which makes the old directory a copy of it.
  const machine = `${three.options.folder}.machine`
  mkdirSync(machine)
  await three.stop()
  snapshot(three, join(machine, 'data'))
  const ports = { amqpPort: await freePort(), clusterPort: await freePort() }
  const original = new LocalNode({ ...three.options, ...ports, folder: join(machine, 'data') })
  onTestFinished(() => original.kill())
  await start(original)
  await expectInSync(one)
  three.start()
  expect(await three.exited()).toBe(69)
  expect(logOf(three)).toContain("another process is running with this node's id")
  await type(1)
  await original.stop()
  await type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1 })
})

situation(["The administrator's password is lost", 'Rehearsing a restore'], async ({ one, type }) => {
  await one.mustCtl('add_user', 'admin', 'forgotten')
  await type()
  await expectMessages(one, { orders: 1, prices: 1, invoices: 1, hello: 1 })
})

test('every section with commands has a test', () => {
  expect(new Set(STEPS.map(headingOf))).toEqual(tested)
})
