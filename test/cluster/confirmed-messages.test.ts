// A confirmed purge or move affects only the messages that its dry run has counted, through any node.

import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import { type ChannelModel, type ConfirmChannel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
let client: ChannelModel
let channel: ConfirmChannel
beforeAll(async () => {
  cluster = await startApiCluster(3)
  client = await connect(cluster.node(2).uri)
  channel = await client.createConfirmChannel()
})
afterAll(async () => {
  await client.close()
  await cluster.close()
})

/** Node 1 leads the queue, and the requests go to node 2. */
async function declare(queue: string, table = {}) {
  const body = { durable: true, node: cluster.node(1).name, arguments: table }
  expect((await cluster.ask(1, `/queues/%2F/${queue}`, 'PUT', body)).status).toBe(201)
}

async function publish(queue: string, prefix: string, count: number, options = {}) {
  for (let i = 0; i < count; i += 1)
    channel.sendToQueue(queue, Buffer.from(`${prefix}${i}`), { persistent: true, ...options })
  await channel.waitForConfirms()
}

async function bodies(queue: string) {
  const { value } = await cluster.ask(2, `/queues/%2F/${queue}/messages?count=500`)
  return value.items.map(({ payload }) => payload)
}

const purge = (queue: string) => ({ method: 'DELETE', path: `/queues/%2F/${queue}/contents` })
const move = (queue: string, select, to) => ({
  method: 'POST',
  path: `/queues/%2F/${queue}/messages/move`,
  body: { select, to },
})

async function dryRun({ method, path, body }) {
  const { status, value } = await cluster.ask(2, `/dry-run${path}`, method, body)
  expect(status, JSON.stringify(value)).toBe(200)
  return value
}

/** Waits for the end of a job. */
async function confirm({ method, path, body }, { confirmation }) {
  const response = await fetch(`http://127.0.0.1:${cluster.httpPort(2)}/api/confirmed${path}`, {
    method,
    headers: { authorization: `Basic ${btoa('guest:guest')}`, 'x-warren-confirmation': confirmation },
    body: body && JSON.stringify(body),
  })
  const value = response.status === 204 ? undefined : await response.json()
  if (value?.id !== undefined) {
    await until(
      'the job ends',
      async () => (await cluster.ask(2, `/jobs/${encodeURIComponent(value.id)}`)).value.state !== 'running',
    )
  }
  return { status: response.status, value }
}

test.for([
  ['classic', {}],
  ['priorities', { 'x-max-priority': 5 }],
  ['quorum', { 'x-queue-type': 'quorum' }],
  ['stream', { 'x-queue-type': 'stream' }],
])('a purge spares the messages that arrive after its dry run: %s', async ([queue, table]) => {
  await declare(queue, table)
  await publish(queue, 'old', 7)
  const effects = await dryRun(purge(queue))
  expect(effects.summary).toEqual([
    `7 messages of queue '${queue}' in vhost '/' will be lost, because the queue is purged.`,
  ])

  await publish(queue, 'new', 2, { priority: 5 })
  expect((await confirm(purge(queue), effects)).status).toBe(204)
  expect(await bodies(queue)).toEqual(['new0', 'new1'])
})

test('the purge of a queue that was empty drops nothing', async () => {
  await declare('empty')
  const effects = await dryRun(purge('empty'))
  expect(effects.harmless).toBe(true)
  await publish('empty', 'new', 3)
  expect((await confirm(purge('empty'), effects)).status).toBe(204)
  expect(await bodies('empty')).toHaveLength(3)
})

test('a message that was unacknowledged at the dry run survives, also after its requeue', async () => {
  await declare('held')
  await publish('held', 'm', 3)
  const held = await channel.get('held')
  const effects = await dryRun(purge('held'))
  expect(effects.notes).toEqual(['1 unacknowledged message will stay in the queue.'])
  channel.nack(held)
  await until('the requeue', async () => (await channel.checkQueue('held')).messageCount === 3)
  await confirm(purge('held'), effects)
  expect(await bodies('held')).toEqual(['m0'])
})

test('a queue that was declared again needs a new confirmation', async () => {
  await declare('again')
  await publish('again', 'old', 3)
  const effects = await dryRun(purge('again'))
  await channel.deleteQueue('again')
  await declare('again')
  await publish('again', 'new', 2)

  const refused = await confirm(purge('again'), effects)
  expect(refused).toMatchObject({ status: 409, value: { effects: { totals: { lost: 2 } } } })
  expect(await bodies('again')).toHaveLength(2)
  await confirm(purge('again'), refused.value.effects)
  expect(await bodies('again')).toEqual([])
})

test('a confirmation holds after a change of the leader', async () => {
  await declare('moving', { 'x-queue-type': 'quorum' })
  await publish('moving', 'old', 5)
  const effects = await dryRun(purge('moving'))
  await cluster.node(1).mustCtl('transfer_leader', 'moving', cluster.node(3).name)
  await publish('moving', 'new', 1)
  expect((await confirm(purge('moving'), effects)).status).toBe(204)
  expect(await bodies('moving')).toEqual(['new0'])
})

test('the deletion of the first three takes no other message in place of a consumed one', async () => {
  await declare('first')
  await publish('first', 'm', 5)
  const request = move('first', { first: 3 }, { nowhere: true })
  const effects = await dryRun(request)
  expect(effects.totals.lost).toBe(3)
  await channel.get('first', { noAck: true })
  await confirm(request, effects)
  expect(await bodies('first')).toEqual(['m3', 'm4'])
})

test.for([
  ['all', 'all'],
  ['found', { found: { contains: 'x' } }],
])('the deletion of %s messages spares later ones', async ([name, select]) => {
  await declare(`delete-${name}`)
  await publish(`delete-${name}`, 'x-old', 7)
  const request = move(`delete-${name}`, select, { nowhere: true })
  const effects = await dryRun(request)
  expect(effects.totals.lost).toBe(7)
  await publish(`delete-${name}`, 'x-new', 100)
  await confirm(request, effects)
  expect(await bodies(`delete-${name}`)).toHaveLength(100)
})

test('a move names the messages that the limit of its target drops, and is refused if the target has filled', async () => {
  await declare('source')
  await declare('short', { 'x-max-length': 10 })
  await publish('source', 'm', 8)
  const request = move('source', 'all', { queue: 'short' })
  const effects = await dryRun(request)
  expect(effects.totals).toMatchObject({ moved: 8, lost: 0 })

  await publish('short', 'own', 5)
  const refused = await confirm(request, effects)
  expect(refused.status).toBe(409)
  expect(refused.value.effects.summary[0]).toMatch(/^3 messages of queue 'short' in vhost '\/' will be lost/)
  expect(await bodies('source')).toHaveLength(8)
  await confirm(request, refused.value.effects)
  expect((await bodies('short')).slice(0, 3)).toEqual(['own3', 'own4', 'm0'])
})

test('a move names the TTL of its target, and loses nothing at a target that rejects publishes', async () => {
  await declare('origin')
  await declare('brief', { 'x-message-ttl': 1000 })
  await declare('strict', { 'x-max-length': 2, 'x-overflow': 'reject-publish' })
  await publish('origin', 'm', 5)
  const expiring = await dryRun(move('origin', 'all', { queue: 'brief' }))
  expect(expiring.messages[0]).toMatchObject({ object: { name: 'brief' }, fate: 'lost', count: 5, at_most: true })

  const request = move('origin', 'all', { queue: 'strict' })
  const refusing = await dryRun(request)
  expect(refusing.totals).toMatchObject({ lost: 0, moved: 5 })
  expect(refusing.notes.join()).toContain('refuse 3 messages')
  await confirm(request, refusing)
  expect(await bodies('origin')).toHaveLength(3)
})

test('ctl prints the same sentences, and obeys a confirmation', async () => {
  await declare('ctl')
  await publish('ctl', 'old', 4)
  const { summary, confirmation } = await dryRun(purge('ctl'))
  expect(await cluster.node(2).mustCtl('purge_queue', 'ctl', '--dry-run')).toContain(summary[0])
  await publish('ctl', 'new', 1)
  await cluster.node(2).mustCtl('purge_queue', 'ctl', '--confirmation', confirmation)
  expect(await bodies('ctl')).toEqual(['new0'])
})

test('set_permissions_globally changes nothing in a dry run, and only what was confirmed', async () => {
  const node = cluster.node(2)
  await node.mustCtl('add_user', 'amy', 'secret')
  await node.mustCtl('set_permissions', 'amy', '', '', '^a')
  const command = ['set_permissions_globally', 'amy', '', '', '^b']
  const readPattern = async () => (await cluster.ask(2, '/permissions/%2F/amy')).value.read
  const tokenIn = (output: string) => /--confirmation (\S+)/.exec(output)[1]

  const output = await node.mustCtl(...command, '--dry-run')
  expect(output).toContain("will lose the read pattern '^a' (replaced by '^b')")
  expect(await readPattern()).toBe('^a')

  await node.mustCtl('set_permissions', 'amy', '', '', '^c')
  await expect(node.mustCtl(...command, '--confirmation', tokenIn(output))).rejects.toThrow('more than was confirmed')
  await node.mustCtl(...command, '--confirmation', tokenIn(await node.mustCtl(...command, '--dry-run')))
  expect(await readPattern()).toBe('^b')
})
