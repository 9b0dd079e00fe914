// Pins the consequences of removing a node that still serves clients, as network-partitions.md states them.

import { open } from '@warren/testkit/clients'
import {
  clusterStatus,
  type LocalNode,
  type ProcessCluster,
  queueFacts,
  startCluster,
  until,
} from '@warren/testkit/nodes'
import { afterEach, beforeEach, expect, test } from 'vitest'

const COUNT = 100
const LIMIT = 10

let cluster: ProcessCluster
let one: LocalNode
let two: LocalNode

// After a planned stop of node two, node one keeps the founding lineage. Node two therefore always compares the sides.
beforeEach(async () => {
  cluster = await startCluster(2, { joined: true })
  one = cluster.node(1)
  two = cluster.node(2)
  await one.mustCtl('set_policy', 'limit', '^limited$', JSON.stringify({ 'max-length': LIMIT }))
  for (const queue of ['limited', 'unchanged']) await declareAndPublish(one, queue, 0)
  await two.mustCtl('stop_app')
})
afterEach(() => cluster?.close())

async function declareAndPublish(node: LocalNode, queue: string, count: number): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(queue)
  for (let n = 0; n < count; n += 1) channel.sendToQueue(queue, Buffer.from(`${n}`), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

async function expectMessages(node: LocalNode, queue: string, count: number): Promise<void> {
  const messages = async () => (await queueFacts(node, queue, 'messages'))?.messages
  await expect.poll(messages, { message: queue, timeout: 30_000 }).toBe(count)
}

/** Each node changes definitions and confirms messages without the other. Node one is left suspended. */
async function diverge(): Promise<void> {
  await one.mustCtl('clear_policy', 'limit')
  for (const queue of ['limited', 'unchanged', 'on one']) await declareAndPublish(one, queue, COUNT)
  await expectMessages(one, 'limited', COUNT)
  one.signal('SIGSTOP')
  await two.mustCtl('force_boot')
  await two.mustCtl('start_app')
  await declareAndPublish(two, 'on two', COUNT)
}

async function letNodeTwoWin(): Promise<void> {
  const client = await open(two.uri)
  one.signal('SIGCONT')
  await until('node one has rejoined', async () => (await clusterStatus(two)).running.length === 2, 60_000)
  await client.close()
}

test('a losing side that has removed no node keeps its changes and all its messages', async () => {
  await diverge()
  await letNodeTwoWin()
  for (const queue of ['limited', 'unchanged', 'on one', 'on two']) await expectMessages(two, queue, COUNT)
})

test('if the removed node wins, both nodes keep their messages as separate clusters', async () => {
  await one.mustCtl('forget_cluster_node', two.name)
  await diverge()
  const client = await open(two.uri)
  one.signal('SIGCONT')
  await until('node one has refused to yield', async () => two.logTail(100).includes('as a separate cluster'), 30_000)
  await client.close()
  await two.mustCtl('forget_cluster_node', one.name)
  for (const node of [one, two]) for (const command of ['stop_app', 'start_app']) await node.mustCtl(command)
  for (const queue of ['limited', 'unchanged', 'on one']) await expectMessages(one, queue, COUNT)
  await expectMessages(two, 'on two', COUNT)
})

test('if the removed node stops, its messages stay on its disk, and it can start as a separate cluster', async () => {
  await one.mustCtl('forget_cluster_node', two.name)
  await diverge()
  one.signal('SIGCONT') // Without clients, the first name wins.
  await until('node two has stopped', async () => (await two.ctl('check_running')).exitCode !== 0, 60_000)
  for (const queue of ['limited', 'unchanged', 'on one']) await expectMessages(one, queue, COUNT)
  expect(await queueFacts(one, 'on two')).toBeUndefined()

  await expect(two.mustCtl('forget_cluster_node', '--offline', one.name)).rejects.toThrow()
  await one.mustCtl('stop_app')
  await two.mustCtl('forget_cluster_node', '--offline', one.name)
  await two.mustCtl('start_app')
  await one.mustCtl('start_app')
  await expectMessages(two, 'on two', COUNT)
  for (const node of [one, two]) expect((await clusterStatus(node)).running).toEqual([node.name])
})
