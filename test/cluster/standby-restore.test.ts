// The commands that remove a node whose queues exist otherwise only in the standby site.
import { queueFacts, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'
import { startConsole } from '../browser/support/console-cluster.ts'

const TEST_MS = 240_000
const WAIT_MS = 60_000
const QUEUES = { orders: {}, events: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } }
const RESTORED = "queue 'orders' in vhost '/' is restored from standby node"

/** The first node has the only primary replica of both queues, and the standby node has all their messages. */
async function twoSites() {
  const { cluster, api } = await startConsole(3, [], ['east', 'east', 'west'])
  onTestFinished(() => cluster.close())
  for (const [name, table] of Object.entries(QUEUES)) {
    await api('PUT', `queues/%2F/${name}`, { durable: true, arguments: table })
    const messages = Array(10).fill({ routing_key: name, payload: 'x', properties: { delivery_mode: 2 } })
    await api('POST', 'exchanges/%2F/amq.default/messages', { messages })
  }

  const publishedMs = Date.now()
  await until(
    'the standby has the messages',
    async () => (await api('GET', 'standby')).confirmed_before > publishedMs,
    WAIT_MS,
  )
  return cluster.nodes
}

async function awaitMessages(node) {
  for (const name of Object.keys(QUEUES)) {
    await until(`${name} is restored`, async () => (await queueFacts(node, name, 'messages'))?.messages === 10, WAIT_MS)
  }
}

test('the queues of a node that is reset wait for the standby node, whose copy no command deletes', {
  timeout: TEST_MS,
}, async () => {
  const [lost, survivor, standby] = await twoSites()
  const dryRun = await survivor.ctl('forget_cluster_node', lost.name, '--dry-run')
  expect(dryRun).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('nothing was changed') })
  expect(dryRun.stdout).toMatch(new RegExp(`${RESTORED}.*confirmed before`, 'is'))

  for (const node of [standby, lost]) await node.mustCtl('stop_app')
  expect((await lost.ctl('reset')).stderr).toContain(RESTORED)
  expect(await queueFacts(survivor, 'orders', 'state')).toMatchObject({ state: 'down' })
  expect((await survivor.ctl('purge_queue', 'orders')).exitCode).not.toBe(0)

  const refusal = { exitCode: 69, stderr: expect.stringContaining('last copy') }
  expect(await survivor.ctl('forget_cluster_node', standby.name)).toMatchObject(refusal)
  expect(await survivor.ctl('set_standby_vhosts', 'other')).toMatchObject(refusal)
  expect(await standby.ctl('reset')).toMatchObject(refusal)
  await standby.mustCtl('join_cluster', `${survivor.name}:${survivor.options.clusterPort}`) // It wipes nothing.

  await standby.mustCtl('start_app')
  await awaitMessages(survivor)
})

test('forget_cluster_node --offline restores the queues at the next start', { timeout: TEST_MS }, async () => {
  const [lost, survivor, standby] = await twoSites()
  for (const node of [standby, survivor]) await node.mustCtl('stop_app')
  await lost.kill()
  expect((await survivor.ctl('forget_cluster_node', '--offline', lost.name)).stderr).toContain(RESTORED)

  for (const node of [survivor, standby]) await node.mustCtl('start_app')
  await awaitMessages(survivor)
})
