// A stream on three real nodes: kill -9 under load, force_boot, and the operator's actions on queues.

import { readFile, writeFile } from 'node:fs/promises'
import { ConfirmedLoad, open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

/** amqplib has no methods for transactions. These are the class and method ids. */
const [TxSelect, TxSelectOk, TxCommit, TxCommitOk] = [10, 11, 20, 21].map((method) => (90 << 16) | method)

let cluster: ProcessCluster

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
})
afterAll(() => cluster.close())

async function declare(via: LocalNode, name: string): Promise<void> {
  const connection = await open(via.uri)
  const channel = await connection.createChannel()
  await channel.assertQueue(name, { durable: true, arguments: { 'x-queue-type': 'stream', 'x-max-age': '1D' } })
  await connection.close()
}

/** The number of each message, by offset. */
async function replay(via: LocalNode, name: string): Promise<readonly number[]> {
  const connection = await open(via.uri)
  const channel = await connection.createChannel()
  const { messageCount } = await channel.checkQueue(name)
  const numbers: number[] = []
  await channel.prefetch(1000)
  const take = (message) => {
    numbers[message.properties.headers['x-stream-offset']] = Number.parseInt(message.content.toString(), 10)
    channel.ack(message)
  }
  await channel.consume(name, take, { arguments: { 'x-stream-offset': 'first' } })
  await until('the stream is replayed', () => numbers.length >= messageCount)
  await connection.close()
  return numbers
}

function inSync(via: LocalNode, name: string, count: number): Promise<void> {
  return until(`${count} replicas are in sync`, async () => {
    return (await queueFacts(via, name, 'sync_set'))?.sync_set?.length === count
  })
}

test('every confirmed message is stored once and in order when the leader, and then all nodes, are killed', async () => {
  const [one, two, three] = cluster.nodes
  await declare(one, 'events')
  const load = new ConfirmedLoad('events', { perSecondMax: 5_000 })
  await load.start(three.uri)
  await load.flows()
  await one.kill()
  await load.flows()
  one.start()
  await one.ready()
  await inSync(two, 'events', 3)
  await load.flows()
  expect(load.nacked.size).toBe(0)
  await Promise.all(cluster.nodes.map((node) => node.kill()))
  await load.stop()
  for (const node of cluster.nodes) node.start()
  for (const node of cluster.nodes) await node.ready()
  await inSync(two, 'events', 3)
  const numbers = await replay(one, 'events')
  expect(numbers.findIndex((number, offset) => number !== offset + 1)).toBe(-1)
  expect(numbers.length).toBeGreaterThanOrEqual(load.confirmed.size)
  expect((await replay(three, 'events')).length).toBe(numbers.length)
})

test('a transaction, dead-lettering, a delayed exchange, a move and a shovel publish into a stream', async () => {
  const [one, two] = cluster.nodes
  await declare(one, 'sink')
  const connection = await open(two.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('expiring', { messageTtl: 0, deadLetterExchange: '', deadLetterRoutingKey: 'sink' })
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
  await channel.bindQueue('sink', 'later', '')
  for (const queue of ['moved', 'shovelled']) await channel.assertQueue(queue)
  channel.sendToQueue('expiring', Buffer.from('1'))
  channel.publish('later', '', Buffer.from('2'), { headers: { 'x-delay': 10 } })
  channel.sendToQueue('moved', Buffer.from('3'))
  channel.sendToQueue('shovelled', Buffer.from('4'))
  await channel.waitForConfirms()
  const transaction = await connection.createChannel()
  await transaction.rpc(TxSelect, {}, TxSelectOk)
  transaction.sendToQueue('sink', Buffer.from('5'))
  await transaction.rpc(TxCommit, {}, TxCommitOk)
  await two.mustCtl('move_messages', 'moved', '--to-queue', 'sink')
  const shovel = { 'src-uri': 'amqp://', 'src-queue': 'shovelled', 'dest-uri': 'amqp://', 'dest-queue': 'sink' }
  await two.mustCtl('set_parameter', 'shovel', 'into-sink', JSON.stringify(shovel))
  await until('all five have arrived', async () => (await channel.checkQueue('sink')).messageCount >= 5)
  await two.mustCtl('clear_parameter', 'shovel', 'into-sink')
  expect((await replay(two, 'sink')).toSorted()).toEqual([1, 2, 3, 4, 5])
  expect((await channel.purgeQueue('sink')).messageCount).toBe(5)
  await connection.close()
})

test("the operator's actions on queues work on a stream, or are refused", async () => {
  const [one, two, three] = cluster.nodes
  await declare(one, 'audit')
  await one.mustCtl('delete_member', 'audit', three.name)
  await one.mustCtl('transfer_leader', 'audit', two.name)
  await one.mustCtl('add_member', 'audit', three.name)
  await inSync(one, 'audit', 3)
  expect(await one.mustCtl('shrink', three.name)).toContain('audit\t2\tok')
  expect(await one.mustCtl('grow', three.name, 'all')).toContain('audit\t3\tok')
  for (const name of ['events', 'sink', 'audit']) await inSync(one, name, 3)
  await two.mustCtl('drain')
  expect((await queueFacts(one, 'audit', 'leader')).leader).not.toBe(two.name)
  await two.mustCtl('revive')
  expect(await one.mustCtl('rebalance', 'stream')).toContain('Number of streams')
  const refusal = async (...command: string[]) => (await one.ctl(...command)).stderr
  expect(await refusal('change_queue', 'audit', '--type', 'quorum')).toContain('cannot be changed into a queue')
  expect(await refusal('spread_queue', 'audit', '--by', 'routing-key')).toContain('rabbit_stream_queue')
  expect(await refusal('move_messages', 'audit', '--to-queue', 'events')).toContain('from a stream')
  expect(await refusal('quorum_status', 'audit')).toContain('not applicable to streams')
  const file = `${one.options.folder}/exported.json`
  await one.mustCtl('export_definitions', file)
  await writeFile(file, (await readFile(file, 'utf8')).replaceAll('"audit"', '"imported"'))
  await three.mustCtl('import_definitions', file)
  expect(await queueFacts(two, 'imported', 'type', 'members')).toMatchObject({ type: 'stream', members: { length: 3 } })
})

test('after force_boot of a replica that is behind, the others republish what it lacks, once', async () => {
  const [one, two, three] = cluster.nodes
  await declare(one, 'forced')
  await three.kill()
  const load = new ConfirmedLoad('forced')
  await load.start(one.uri)
  await load.flows()
  await load.stop()
  await Promise.all([one.kill(), two.kill()])
  three.start()
  await until('it waits', async () => (await three.control('is_booting', [])) !== undefined)
  await three.mustCtl('force_boot')
  await three.ready()
  for (const node of [one, two]) node.start()
  for (const node of [one, two]) await node.ready()
  const messages = async () => (await queueFacts(three, 'forced', 'messages'))?.messages
  await until('the messages are republished', async () => (await messages()) >= load.confirmed.size)
  expect(await replay(three, 'forced')).toEqual([...load.confirmed])
})
