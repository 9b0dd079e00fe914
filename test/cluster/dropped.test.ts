// What queues drop is kept, listed by any node and brought back, after the node that had it was killed.

import { once } from 'node:events'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { queueFacts, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, test } from 'vitest'

const KEPT = 'amq.dropped.jobs'
let cluster: ApiCluster

beforeAll(async () => {
  cluster = await startApiCluster(3)
})
afterAll(() => cluster.close())

async function publish(queue: string, count: number, via: number): Promise<void> {
  const client = await connect(cluster.node(via).uri)
  const channel = await client.createConfirmChannel()
  for (let i = 0; i < count; i += 1) channel.sendToQueue(queue, Buffer.from(`m${i}`), { persistent: true })
  await channel.waitForConfirms()
  await client.close()
}

/** What `list_dropped` says, by queue. */
async function dropped(via: number): Promise<readonly string[]> {
  const stdout = await cluster.node(via).mustCtl('--quiet', 'list_dropped')
  return stdout.trim().split('\n').slice(1)
}

async function restore(queue: string, via: number, body: object): Promise<void> {
  const { status, value } = await cluster.ask(via, `/queues/%2F/${queue}/dropped/restore`, 'POST', body)
  expect([status, value]).toMatchObject([200, { state: 'running' }])
  await until('the job ends', async () => {
    const { value: jobs } = await cluster.ask(via, '/jobs')
    return (jobs as readonly { readonly state: string }[]).every(({ state }) => state !== 'running')
  })
}

const messages = async (queue: string, via: number): Promise<unknown> =>
  (await queueFacts(cluster.node(via), queue, 'messages'))?.messages

test('messages without a dead-letter target have a finding on every node until they are restored', async () => {
  const wait = { 'x-queue-type': 'quorum', 'x-message-ttl': 0, 'x-dead-letter-exchange': 'late' }
  const findings = async (via: number) =>
    JSON.parse(await cluster.node(via).mustCtl('attention', '--formatter', 'json')).filter(
      ({ type }) => type === 'unroutable_retained',
    )
  await cluster.ask(1, '/queues/%2F/wait', 'PUT', { durable: true, arguments: wait })
  await publish('wait', 3, 2)
  await until('3 are retained', async () => (await messages('amq.dropped.wait', 3)) === 3)
  expect(await findings(3)).toMatchObject([{ facts: { messages: 3, source: 'wait' } }])

  await cluster.ask(1, '/exchanges/%2F/late', 'PUT', { type: 'fanout' })
  await cluster.ask(1, '/queues/%2F/work', 'PUT', { durable: true })
  await cluster.ask(1, '/bindings/%2F/e/late/q/work', 'POST', {})
  await restore('wait', 2, { select: 'all' })

  await until('they arrive', async () => (await messages('work', 2)) === 3)
  expect(await findings(3)).toEqual([])
  expect((await cluster.ask(1, '/queues/%2F/wait', 'DELETE')).status).toBe(204)
})

test('what a quorum queue dropped comes back after the node that led it was killed', async () => {
  const declared = { durable: true, arguments: { 'x-queue-type': 'quorum' }, node: cluster.node(1).name }
  expect((await cluster.ask(2, '/queues/%2F/jobs', 'PUT', declared)).status).toBe(201)
  const definition = { 'retain-dropped': 3_600_000, 'max-length': 10 }
  const policy = { pattern: '^jobs$', definition, 'apply-to': 'queues' }
  expect((await cluster.ask(2, '/policies/%2F/short', 'PUT', policy)).status).toBe(201)
  await publish('jobs', 510, 2)
  await until('500 are kept', async () => (await messages(KEPT, 3)) === 500)
  expect((await dropped(3))[0]).toMatch(/^jobs\t500\t\d+\tamq\.dropped\.jobs$/)
  await cluster.node(1).kill()
  await until('another node leads', async () => (await messages(KEPT, 2)) === 500 && (await messages('jobs', 2)) === 10)
  await cluster.node(2).mustCtl('clear_policy', 'short')
  await restore('jobs', 3, { select: { first: 100 }, rate: 10_000 })
  expect([await messages('jobs', 2), await messages(KEPT, 2)]).toEqual([110, 400])
  const stdout = await cluster.node(3).mustCtl('restore_dropped', 'jobs', '--header', 'x-first-death-reason=maxlen')
  expect(stdout).toContain('"state": "running"')
  await until('all are back', async () => (await messages('jobs', 2)) === 510)
  await until('the originals are removed', async () => (await messages(KEPT, 3)) === 0)
})

test('restore_dropped --wait shows progress, returns when the job has ended, and fails if a message remains', async () => {
  const node = cluster.node(2)
  const kept = 'amq.dropped.awaited'
  const declared = { durable: true, arguments: { 'x-retain-dropped-bytes': 1_000_000 } }
  expect((await cluster.ask(3, '/queues/%2F/awaited', 'PUT', declared)).status).toBe(201)
  const limit = (definition: object) => node.mustCtl('set_policy', 'limit', '^awaited$', JSON.stringify(definition))
  await limit({ 'max-length': 1 })
  await publish('awaited', 6, 3)
  await until('5 are kept', async () => (await messages(kept, 2)) === 5)
  await limit({ 'max-length': 4, overflow: 'reject-publish' })
  const command = ['restore_dropped', 'awaited', '--wait', '--formatter', 'json']

  const fitting = await node.ctl(...command, '--first', '3', '--rate', '5')
  expect([fitting.exitCode, JSON.parse(fitting.stdout)]).toMatchObject([0, { state: 'done', done: 3, complete: true }])
  expect(fitting.stderr).toMatch(/^Job \S+: 0 of 3 done/)
  expect([await messages('awaited', 2), await messages(kept, 2)]).toEqual([4, 2])

  const refused = await node.ctl(...command)
  expect([refused.exitCode, JSON.parse(refused.stdout)]).toMatchObject([69, { done: 0, complete: false }])
  expect([await messages('awaited', 2), await messages(kept, 2)]).toEqual([4, 2])
})

test('what has expired is there after a restart, and goes with its queue', async () => {
  const node = cluster.node(3)
  const table = { 'x-message-ttl': 1, 'x-retain-dropped-bytes': 1_000_000 }
  expect((await cluster.ask(3, '/queues/%2F/short', 'PUT', { durable: true, arguments: table })).status).toBe(201)
  await publish('short', 20, 3)
  await until('all are kept', async () => (await messages('amq.dropped.short', 2)) === 20)
  // Until the log has that they have left their queue, they would be kept twice. It has, once something later is confirmed.
  await until('they have left', async () => {
    const { value } = await cluster.ask(3, '/queues/%2F/short/messages')
    return (value as { readonly items: readonly unknown[] }).items.length === 0
  })
  await cluster.ask(3, '/queues/%2F/later', 'PUT', { durable: true })
  await publish('later', 1, 3)
  await node.kill()
  node.start()
  await node.ready()
  await until('they are there', async () => (await messages('amq.dropped.short', 2)) === 20)
  const refused = await cluster.ask(2, '/queues/%2F/jobs/dropped/restore', 'POST', { select: { found: {} } })
  expect(refused.status).toBe(400)
  expect((await node.ctl('restore_dropped', 'none')).stderr).toContain('Queue not found')
  await cluster.node(2).mustCtl('delete_queue', 'short')
  expect(await queueFacts(node, 'amq.dropped.short', 'messages')).toBeUndefined()
})

test.each([
  ['delayed', 'x-delayed-message', { 'x-delayed-type': 'fanout' }, [{ 'x-delay': 1 }]],
  [
    'transactions',
    'x-transactional',
    { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' },
    [{ 'x-transaction-id': 'id' }, { 'x-transaction-id': 'id', 'x-transaction-outcome': 'commit' }],
  ],
])('restore_dropped routes the unroutable messages of amq.%s again', async (name, type, declared, publishes) => {
  const policy = { pattern: `^${name}$`, definition: { 'retain-dropped': 3_600_000 }, 'apply-to': 'exchanges' }
  await cluster.ask(2, `/policies/%2F/${name}`, 'PUT', policy)
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createConfirmChannel()
  await channel.assertExchange(name, type, { arguments: declared })
  for (const headers of publishes) channel.publish(name, '', Buffer.alloc(0), { headers })
  await channel.waitForConfirms()
  const internal = `amq.${name}.${name}`
  await until('it is kept', async () => (await messages(`amq.dropped.${internal}`, 2)) === 1)
  await channel.assertQueue(name)
  await channel.bindQueue(name, name, '')
  await client.close()
  await restore(internal, 2, {})
  await until('it is routed', async () => (await messages(name, 2)) === 1)
})

test('restore_dropped routes a dropped scheduled message through its own exchange', async () => {
  const policy = { pattern: '^warren', definition: { 'retain-dropped': 3_600_000 }, 'apply-to': 'exchanges' }
  await cluster.ask(2, '/policies/%2F/scheduled', 'PUT', policy)
  const declareTarget = async (declared: object): Promise<void> => {
    await cluster.ask(2, '/queues/%2F/late', 'PUT', { durable: true, arguments: declared })
    await cluster.ask(2, '/bindings/%2F/e/amq.direct/q/late', 'POST', { routing_key: 'late' })
  }
  await declareTarget({ 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  const address = { host: '127.0.0.1', port: Number(new URL(cluster.node(2).uri).port) }
  const login = { username: 'guest', password: 'guest', reconnect: false }
  const client = rhea.create_container().connect({ ...address, ...login })
  const sender = client.open_sender('/exchanges/amq.direct/late')
  await once(sender, 'sendable')
  sender.send({ body: 'scheduled', message_annotations: { 'x-opt-delivery-delay': 500 }, durable: true })
  await once(sender, 'accepted', { signal: AbortSignal.timeout(30_000) })
  client.close()
  await until('it is kept', async () => (await messages('amq.dropped.amq.delayed.warren.scheduled', 2)) === 1)
  await cluster.ask(2, '/queues/%2F/late', 'DELETE')
  await declareTarget({})
  await restore('amq.delayed.warren.scheduled', 2, {})
  await until('it is routed', async () => (await messages('late', 2)) === 1)
})
