// Queues that change in place while they are used: name, type and arguments, from any node, over ctl and HTTP.

import { startApiCluster } from '@warren/testkit/http'
import { moveQueues } from '@warren/testkit/workloads'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'

const MOVES = 10
const MOVES_MS = 300_000

test(
  'a queue changes, and its clients notice nothing, whatever becomes of a node meanwhile',
  async () => {
    const seed = 1
    const log: string[] = []
    const result = await moveQueues({ moves: MOVES, seed, areChanging: true, log: (text) => log.push(text) })
    expect(result.violations, `seed ${seed}\n${log.join('\n')}`).toEqual([])
    expect(result.confirmed).toBeGreaterThan(0)
  },
  MOVES_MS,
)

test('the HTTP API changes a queue that another node leads, with its messages, bindings and consumers', async () => {
  const cluster = await startApiCluster(2)
  onTestFinished(() => cluster.close())
  const client = await connect(cluster.node(1).uri)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('orders', { durable: true })
  await channel.bindQueue('orders', 'amq.topic', 'order.#')
  for (const priority of [1, 9, 5]) channel.publish('amq.topic', 'order.new', Buffer.from(`${priority}`), { priority })
  await channel.waitForConfirms()
  const ask = (body: object) => cluster.ask(2, '/queues/%2F/orders/change', 'POST', body)
  const flags = ['--name', 'orders-9', '--type', 'quorum', '--arguments', '{"x-max-length":1}', '--formatter', 'json']
  const effects = JSON.parse(await cluster.node(2).mustCtl('change_queue', 'orders', '--dry-run', ...flags))
  expect(effects).toMatchObject({ totals: { lost: 2 }, notes: [expect.stringContaining('adds a mirror')] })
  const more = ['change_queue', 'orders', '--arguments', '{"x-max-length":1,"x-expires":9000}']
  expect(await cluster.node(2).ctl(...more, '--confirmation', effects.confirmation)).toMatchObject({
    exitCode: 69,
    stderr: expect.stringContaining('more than was confirmed'),
  })
  const change = { name: 'orders-9', type: 'quorum', arguments: { 'x-max-length': 1 } }
  expect((await ask({ ...change, dry_run: true })).value).toMatchObject({
    before: { name: 'orders', type: 'classic' },
    after: { name: 'orders-9', former_names: ['orders'], type: 'quorum', arguments: { 'x-max-length': 1 } },
    effects: [`adds a mirror on ${cluster.node(2).name}`, 'drops 2 messages'],
  })
  expect((await ask({ arguments: { 'x-max-length': 0 }, dry_run: true })).value).toMatchObject({
    effects: ['drops 3 messages'],
  })
  expect((await ask({ arguments: { 'x-max-length': -1 }, dry_run: true })).status).toBe(400)
  expect(await ask({ name: 'orders-2', arguments: { 'x-max-priority': 9 } })).toMatchObject({ status: 200 })
  await channel.assertQueue('orders', { durable: true }) // As its client always has.
  const got: string[] = []
  await channel.consume('orders', (message) => {
    if (message !== null) got.push(message.content.toString())
  })
  channel.publish('amq.topic', 'order.new', Buffer.from('by binding'))
  channel.sendToQueue('orders', Buffer.from('by its old name'))
  channel.sendToQueue('orders-2', Buffer.from('by its new name'))
  await expect.poll(() => got).toEqual(['9', '5', '1', 'by binding', 'by its old name', 'by its new name'])
  expect((await cluster.ask(1, '/queues/%2F/orders-2?columns=name,arguments')).value).toEqual({
    name: 'orders-2',
    arguments: { 'x-max-priority': 9 },
  })
  await client.close()
})

test('what cannot be done is refused with a reason, and only who may configure a queue changes it', async () => {
  const cluster = await startApiCluster(1)
  onTestFinished(() => cluster.close())
  const node = cluster.node(1)
  const declare = (name: string, body: object) => cluster.ask(1, `/queues/%2F/${name}`, 'PUT', body)
  await declare('q', { durable: true })
  await declare('other', { durable: true })
  await declare('transient', { durable: false })
  const ctl = async (...args: readonly string[]) => {
    const { exitCode, stderr } = await node.ctl('change_queue', ...args)
    expect(exitCode).not.toBe(0)
    return stderr
  }
  expect(await ctl('q', '--name', 'other')).toContain("queue 'other' in vhost '/' already")
  expect(await ctl('nowhere', '--name', 'other')).toContain('Queue not found')
  expect(await ctl('transient', '--type', 'quorum')).toContain("invalid property 'non-durable'")
  expect(await ctl('q', '--type', 'zap')).toContain('zap')
  expect(await ctl('q', '--arguments', '5')).toContain('JSON object')
  expect(await ctl('q', '--arguments', '{"x-max-length":-1}')).toContain("invalid arg 'x-max-length'")
  expect(await ctl('q')).toContain('one of --name')
  await node.mustCtl('add_user', 'ann', 'ann')
  await node.mustCtl('set_user_tags', 'ann', 'management')
  await node.mustCtl('set_permissions', 'ann', '^q$', '.*', '.*')
  const asAnn = async (body: object) =>
    (await cluster.fetch(1, '/queues/%2F/q/change', { method: 'POST', body, user: 'ann' })).status
  expect([
    await asAnn({ name: 'r' }),
    await asAnn({ nam: 'q' }),
    await asAnn({ arguments: { 'x-max-length': 5 } }),
  ]).toEqual([401, 400, 200])
})
