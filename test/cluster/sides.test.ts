// What becomes of messages on the losing side of a partition, and what a ram node does when no disc node is left to remember anything.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterStatus, type LocalNode, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import amqp from 'amqplib'
import { afterEach, expect, onTestFinished, test } from 'vitest'

const ONE = 'rabbit1@localhost'
const TWO = 'rabbit2@localhost'
let cluster: ProcessCluster | undefined
afterEach(() => cluster?.close())

async function connect(node: LocalNode): Promise<amqp.ChannelModel> {
  const connection = await amqp.connect({ port: node.options.amqpPort })
  connection.on('error', () => undefined)
  return connection
}

/** Declares the queue there and publishes, confirmed. */
async function fill(node: LocalNode, queue: string, body: string): Promise<void> {
  const connection = await connect(node)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(queue)
  channel.sendToQueue(queue, Buffer.from(body), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

async function change(node: LocalNode, run: (channel: amqp.Channel) => Promise<void>): Promise<void> {
  const connection = await connect(node)
  await run(await connection.createChannel())
  await connection.close()
}

function runsAlone(node: LocalNode, name: string): Promise<void> {
  return until(`${name} runs alone`, async () => (await clusterStatus(node)).running.join() === name)
}

test('what only the losing side has declared, deleted and confirmed is so in the whole cluster', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'autoheal-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'warren.conf')
  writeFileSync(file, 'cluster_partition_handling = autoheal\n')
  cluster = await startCluster(2, { joined: true, flags: ['--config', file] })
  const [one, two] = [cluster.node(1), cluster.node(2)]
  await fill(two, 'shared', 'before')
  await fill(two, 'deleted on two', 'before')
  // Each of the two goes on without the other, one after the other.
  one.signal('SIGSTOP')
  await runsAlone(two, TWO)
  await fill(two, 'shared', 'on two')
  await fill(two, 'only on two', 'its queue comes too')
  await fill(two, 'fleeting', 'made and deleted')
  await change(two, async (channel) => {
    await channel.deleteQueue('deleted on two')
    await channel.deleteQueue('fleeting')
    await channel.assertExchange('on two', 'fanout')
    await channel.bindQueue('only on two', 'on two', '')
  })
  await two.mustCtl('add_user', 'bob', 'secret')
  two.signal('SIGKILL')
  await two.exited()
  one.signal('SIGCONT')
  await runsAlone(one, ONE)
  await fill(one, 'only on one', 'stays')
  const client = await connect(one) // The side with more clients wins.
  two.start()
  await two.ready()
  await until('they are one cluster', async () => {
    const names = [ONE, TWO].join()
    return (await clusterStatus(one)).running.join() === names && (await clusterStatus(two)).running.join() === names
  })
  const queues = async () =>
    (await two.mustCtl('list_queues', 'name', 'messages', '--silent')).trim().split('\n').sort()
  await until('what was confirmed is in the queues', async () => {
    return (await queues()).join() === ['only on one\t1', 'only on two\t1', 'shared\t2'].join()
  })
  expect(
    (await one.mustCtl('list_bindings', '--silent')).split('\n').filter((line) => line.startsWith('on two')),
  ).toHaveLength(1)
  expect(await one.mustCtl('list_users', '--silent')).toMatch(/^bob\t/m)
  await until(
    'nothing is kept aside',
    async () => !(await one.mustCtl('cluster_status')).includes('saved for republishing'),
  )
  await client.close()
})

test('with no disc node left a ram node refuses declares and durable confirms, and says so', async () => {
  cluster = await startCluster(2, { joined: false })
  const [one, two] = [cluster.node(1), cluster.node(2)]
  await two.mustCtl('stop_app')
  await two.mustCtl('join_cluster', '--ram', `${ONE}:${one.options.clusterPort}`)
  await two.mustCtl('start_app')
  const connection = await connect(two)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('durable')
  await channel.assertQueue('fleeting', { durable: false })
  one.signal('SIGKILL')
  await one.exited()
  const publish = (queue: string): Promise<string> =>
    new Promise((done) => {
      channel.sendToQueue(queue, Buffer.from('x'), { persistent: true }, (error) =>
        done(error === null ? 'ack' : 'nack'),
      )
    })
  await until('it confirms nothing durable', async () => (await publish('durable')) === 'nack')
  expect(await publish('fleeting')).toBe('ack')
  const other = await connection.createChannel()
  const refused = new Promise<string>((done) => other.once('error', (error: Error) => done(error.message)))
  other.assertQueue('new').catch(() => undefined)
  expect(await refused).toContain('no majority of the disc nodes')
  one.start()
  await one.ready()
  await until('it confirms again', async () => (await publish('durable')) === 'ack')
  await connection.close()
})
