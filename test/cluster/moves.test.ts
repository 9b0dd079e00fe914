// Messages are moved by the leader of their queue, whichever node is asked, to queues of either node.

import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
})
afterAll(() => cluster.close())

async function fill(queue: string, count: number, options: object = {}, headers = {}): Promise<void> {
  const client = await connect(cluster.node(1).uri)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue(queue, { durable: true, ...options })
  for (let i = 0; i < count; i += 1) channel.sendToQueue(queue, Buffer.from(`m${i}`), { persistent: true, headers })
  await channel.waitForConfirms()
  await client.close()
}

async function declareOn(node: number, queue: string, table: object = {}): Promise<void> {
  const body = { durable: true, node: cluster.node(node).name, arguments: table }
  expect((await cluster.ask(1, `/queues/%2F/${queue}`, 'PUT', body)).status).toBe(201)
}

const count = async (queue: string): Promise<unknown> =>
  ((await cluster.ask(1, `/queues/%2F/${queue}?columns=messages`)).value as { readonly messages: number }).messages

const bodies = async (queue: string): Promise<readonly unknown[]> => {
  const { value } = await cluster.ask(1, `/queues/%2F/${queue}/messages?count=500`)
  return (value as { readonly items: readonly { readonly payload: string }[] }).items.map(({ payload }) => payload)
}

async function move(queue: string, order: object, via = 2): Promise<Record<string, unknown>> {
  const { status, value } = await cluster.ask(via, `/queues/%2F/${queue}/messages/move`, 'POST', order)
  expect([status, value]).toEqual([200, expect.anything()])
  return value as Record<string, unknown>
}

async function ended(job: Record<string, unknown>): Promise<Record<string, unknown>> {
  let facts = job
  await until('the job ends', async () => {
    facts = (await cluster.ask(1, `/jobs/${encodeURIComponent(String(job['id']))}`)).value as Record<string, unknown>
    return facts['state'] !== 'running'
  })
  return facts
}

test('all messages of a queue go to one on another node, in their order', async () => {
  await fill('from', 2000)
  await declareOn(2, 'to')
  const order = { select: { all: true }, to: { queue: 'to' } }
  const forecast = await move('from', { ...order, select: { first: 20 }, dry_run: true })
  expect(forecast).toMatchObject({ targets: [{ queue: 'to', messages: 20 }], end: true })
  expect(await count('from')).toBe(2000)
  const job = await move('from', order)
  expect(await ended(job)).toMatchObject({
    state: 'done',
    done: 2000,
    failed: 0,
    total: 2000,
    user: 'guest',
    queue: 'from',
  })
  expect([await count('from'), await count('to')]).toEqual([0, 2000])
  expect((await bodies('to')).slice(0, 3)).toEqual(['m0', 'm1', 'm2'])
})

test('a dry run predicts the queues of an exchange that hashes a property', async () => {
  const queues = ['shard-a', 'shard-b', 'shard-c']
  const client = await connect(cluster.node(1).uri)
  const channel = await client.createConfirmChannel()
  await channel.assertExchange('by-id', 'x-consistent-hash', { arguments: { 'hash-property': 'message_id' } })
  for (const queue of [...queues, 'unsharded']) await channel.assertQueue(queue, { durable: true })
  for (const queue of queues) await channel.bindQueue(queue, 'by-id', '1')
  for (let i = 0; i < 90; i += 1) channel.sendToQueue('unsharded', Buffer.from('m'), { messageId: `order ${i}` })
  await channel.waitForConfirms()
  await client.close()
  const order = { select: 'all', to: { exchange: 'by-id' } }
  const { targets } = await move('unsharded', { ...order, dry_run: true })
  expect(await ended(await move('unsharded', order))).toMatchObject({ done: 90 })
  const moved = await Promise.all(queues.map(async (queue) => ({ queue, messages: await count(queue) })))
  expect(targets).toEqual(expect.arrayContaining(moved))
})

test('some are moved by index, by text, the first ones, or copied', async () => {
  await fill('some', 10)
  await declareOn(2, 'chosen')
  const { value } = await cluster.ask(1, '/queues/%2F/some/messages?contains=m7')
  const [found] = (value as { readonly items: readonly { readonly index: number }[] }).items
  await ended(await move('some', { select: { indexes: [found?.index] }, to: { queue: 'chosen' } }))
  await ended(await move('some', { select: { found: { contains: 'm5' } }, to: { queue: 'chosen' } }))
  await ended(await move('some', { select: { first: 2 }, to: { queue: 'chosen' } }))
  expect(await bodies('chosen')).toEqual(['m7', 'm5', 'm0', 'm1'])
  await ended(await move('some', { select: { first: 1 }, to: { queue: 'chosen' }, copy: true }))
  expect(await bodies('some')).toEqual(['m2', 'm3', 'm4', 'm6', 'm8', 'm9'])
  expect((await bodies('chosen')).at(-1)).toBe('m2')
  const { value: rest } = await cluster.ask(1, '/queues/%2F/some/messages')
  expect((rest as { items: { redelivered: boolean }[] }).items.some(({ redelivered }) => redelivered)).toBe(false)
})

test('dead letters go back to the queue that they died in, and tell of it', async () => {
  await declareOn(2, 'dead')
  await fill('mortal', 3, {
    arguments: { 'x-message-ttl': 1, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' },
  })
  await until('they have died', async () => (await count('dead')) === 3)
  await fill('dead-by-hand', 1)
  expect((await cluster.ask(1, '/queues/%2F/mortal', 'DELETE')).status).toBe(204)
  expect(await move('dead', { select: 'all', to: 'origin', dry_run: true })).toMatchObject({
    targets: [],
    skipped: { gone: 3 },
  })
  await declareOn(1, 'mortal')
  expect(await ended(await move('dead', { select: { all: true }, to: { origin: true } }))).toMatchObject({ done: 3 })
  const { value } = await cluster.ask(2, '/queues/%2F/mortal/messages')
  const [first] = (value as { readonly items: readonly Record<string, unknown>[] }).items
  expect(first).toMatchObject({
    exchange: '',
    routing_key: 'mortal',
    payload: 'm0',
    properties: { headers: { 'x-death': [{ queue: 'mortal' }], 'x-moved': [{ queue: 'dead', by: 'guest' }] } },
  })
  expect(await ended(await move('dead-by-hand', { select: 'all', to: 'origin' }))).toMatchObject({
    done: 0,
    skipped: 1,
  })
  expect(await count('dead-by-hand')).toBe(1)
})

test('what the target refuses stays, and a job that only meets refusals ends', async () => {
  await fill('staying', 100)
  await declareOn(2, 'full', { 'x-max-length': 3, 'x-overflow': 'reject-publish' })
  const job = await ended(await move('staying', { select: 'all', to: { queue: 'full' } }))
  expect(job).toMatchObject({ state: 'failed', done: 3, reason: expect.stringContaining('refused') })
  expect([await count('staying'), await count('full')]).toEqual([97, 3])
})

test('a full queue holds up only its own messages in a move to an exchange, and the job names it', async () => {
  await declareOn(1, 'sorted-full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  await declareOn(1, 'sorted-free')
  await fill('unsorted', 100)
  await fill('behind', 1)
  await ended(await move('behind', { select: 'all', to: { queue: 'unsorted' } }))
  for (const [queue, routing_key] of [
    ['sorted-full', 'unsorted'],
    ['sorted-free', 'behind'],
  ])
    await cluster.ask(1, `/bindings/%2F/e/amq.direct/q/${queue}`, 'POST', { routing_key })
  const job = await ended(await move('unsorted', { select: 'all', to: { exchange: 'amq.direct' } }))
  expect(job).toMatchObject({ state: 'failed', done: 1, failed: 100, reason: expect.stringContaining('sorted-full') })
  expect([await count('unsorted'), await count('sorted-free')]).toEqual([100, 1])
})

test('a job keeps to its rate, and can be stopped from any node', async () => {
  await fill('slow', 200)
  await declareOn(1, 'slowly')
  const job = await move('slow', { select: 'all', to: { queue: 'slowly' }, rate: 2 })
  await until('some have been moved', async () => Number(await count('slowly')) >= 2)
  expect(await cluster.node(2).mustCtl('list_jobs', '-q')).toContain(String(job['id']))
  await cluster.node(2).mustCtl('stop_job', String(job['id']))
  const { state, done } = await ended(job)
  expect(state).toBe('stopped')
  expect(Number(done)).toBeLessThan(200)
  expect(Number(await count('slow')) + Number(await count('slowly'))).toBe(200)
})

test('a job ends with the application, and what has not moved is still there', async () => {
  await fill('halted', 300)
  await declareOn(2, 'halt-target')
  const job = await move('halted', { select: 'all', to: { queue: 'halt-target' }, rate: 10 })
  await until('some have been moved', async () => Number(await count('halt-target')) >= 2)
  await cluster.node(1).mustCtl('stop_app')
  await cluster.node(1).mustCtl('start_app')
  const { value } = await cluster.ask(2, '/jobs')
  expect(value).not.toContainEqual(expect.objectContaining({ id: job['id'], queue: 'halted' }))
  const sum = async (): Promise<number> => Number(await count('halted')) + Number(await count('halt-target'))
  // One that was under way may be in both.
  await until('all are there', async () => (await sum()) >= 300 && (await sum()) <= 310)
})

test('what was found is deleted, and nothing else', async () => {
  await fill('littered', 20)
  const order = { select: { found: { contains: 'm1' } }, to: { nowhere: true } }
  expect(await move('littered', { ...order, dry_run: true })).toMatchObject({ targets: [], deleted: 11, end: true })
  expect(await ended(await move('littered', order))).toMatchObject({ state: 'done', done: 11, failed: 0 })
  expect(await bodies('littered')).toEqual(['m0', 'm2', 'm3', 'm4', 'm5', 'm6', 'm7', 'm8', 'm9'])
})

test('ctl deletes only the first message that matches, and refuses a selection that it would have to guess', async () => {
  await fill('picked', 12)
  const node = cluster.node(2)
  expect((await node.ctl('move_messages', 'picked', '--delete', '--contains', '')).exitCode).toBe(65)
  const forecast = await node.mustCtl('move_messages', 'picked', '--delete', '--dry-run', '--formatter', 'json')
  expect(JSON.parse(forecast)).toMatchObject({ totals: { lost: 12 } })
  const { exitCode, stdout } = await node.ctl(
    ...'move_messages picked --delete --contains m1 --first 2 --wait --formatter json'.split(' '),
  )
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([0, { state: 'done', done: 2, complete: true }])
  expect(await bodies('picked')).toEqual(['m0', 'm2', 'm3', 'm4', 'm5', 'm6', 'm7', 'm8', 'm9', 'm11'])
})

test('--wait shows progress, and fails with the reasons for the messages that remain', async () => {
  await fill('undead', 3)
  const client = await connect(cluster.node(1).uri)
  await (await client.createChannel()).get('undead')
  const node = cluster.node(2)
  const redriven = await node.ctl('redrive', 'undead', '--wait')
  expect(redriven).toMatchObject({ exitCode: 69, stderr: expect.stringContaining('3 skipped (no_origin)') })
  expect(redriven.stderr).toMatch(/^Job \S+: 0 of 2 done/)
  const deleted = await node.ctl('move_messages', 'undead', '--delete', '--wait', '--formatter', 'json')
  expect([deleted.exitCode, JSON.parse(deleted.stdout)]).toMatchObject([
    69,
    { done: 2, skipped_reasons: { unacked: 1 } },
  ])
  await client.close()
})

test('scheduled messages are listed with their due time, and cancelled, by the name of their exchange', async () => {
  const exchange = { type: 'x-delayed-message', durable: true, arguments: { 'x-delayed-type': 'fanout' } }
  await cluster.ask(1, '/exchanges/%2F/later', 'PUT', exchange)
  const client = await connect(cluster.node(1).uri)
  const channel = await client.createConfirmChannel()
  const dueMs = Date.now() + 48 * 3_600_000
  for (const body of ['ann', 'bob', 'cid']) {
    channel.publish('later', '', Buffer.from(body), { headers: { 'x-deliver-at': dueMs } })
  }
  await channel.waitForConfirms()
  await client.close()
  const node = cluster.node(2)
  expect((await node.ctl('cancel_scheduled_messages', 'later')).exitCode).toBe(65)
  await node.mustCtl('cancel_scheduled_messages', 'later', '--contains', 'bob', '--wait')
  const listed = await node.mustCtl('list_scheduled_messages', 'later', 'state', 'payload', 'due', '--silent')
  const rows = listed
    .trim()
    .split('\n')
    .map((row) => row.split('\t'))
  expect(rows.map(([state, payload]) => `${state} ${payload}`)).toEqual(['scheduled ann', 'scheduled cid'])
  expect(Math.abs(Date.parse(rows[0]?.[2] ?? '') - dueMs)).toBeLessThan(60_000)
  const messages = [dueMs, 'tomorrow'].map((at) => ({
    routing_key: '',
    payload: 'batch',
    properties: { headers: { 'x-deliver-at': at } },
  }))
  expect((await cluster.ask(2, '/exchanges/%2F/later/messages', 'POST', { messages })).status).toBe(400)
  await fill('undated', 1, {}, { 'x-deliver-at': 'tomorrow' })
  expect(await ended(await move('undated', { select: 'all', to: { exchange: 'later' } }))).toMatchObject({
    skipped_reasons: { invalid_deliver_at: 1 },
  })
  const path = '/exchanges/%2F/later/scheduled'
  expect((await cluster.ask(2, `${path}/cancel`, 'POST', {})).status).toBe(400)
  const { value: job } = await cluster.ask(2, `${path}/cancel`, 'POST', {
    select: { first: 1, found: { contains: 'cid' } },
  })
  await ended(job as Record<string, unknown>)
  expect((await cluster.ask(2, path)).value).toMatchObject({ items: [{ payload: 'ann', state: 'scheduled' }] })
  expect((await cluster.ask(2, '/exchanges/%2F/amq.fanout/scheduled')).status).toBe(400)
})

test('moves that make no sense, or are not allowed, are refused', async () => {
  await declareOn(1, 'slow2')
  await declareOn(1, 'slowly2')
  const refusal = async (order: object, user?: string): Promise<number> => {
    const { status } = await cluster.fetch(1, '/queues/%2F/slow2/messages/move', {
      method: 'POST',
      body: order,
      ...(user && { user }),
    })
    return status
  }
  expect(await refusal({ select: 'all', to: { queue: 'typing-error' } })).toBe(404)
  expect(await refusal({ select: 'all', to: { queue: 'slow2' } })).toBe(400)
  expect(await refusal({ select: { found: { contain: 'x' } }, to: { queue: 'slowly2' } })).toBe(400)
  expect(await refusal({ select: {}, to: { queue: 'slowly2' } })).toBe(400)
  expect(await refusal({ select: 'all', to: { nowhere: true }, copy: true })).toBe(400)
  const deletion = { select: 'all', to: { nowhere: true } }
  for (const order of [
    { ...deletion, 'dry-run': true },
    { ...deletion, dry_run: 'true' },
    { ...deletion, select: { all: true, found: { contains: 'x' } } },
    { ...deletion, select: { found: { routing_key: 'slow2', header: { customer: 'bob' } } } },
    { ...deletion, select: { found: { routing_key: 'slow2', contains: '' } } },
    { ...deletion, select: { found: { headers: { customer: null } } } },
    { ...deletion, to: { nowhere: true, queue: 'slowly2' } },
    { ...deletion, to: { queue: 'slowly2', routing_key: 'key' } },
    { ...deletion, to: { exchange: 'amq.fanout', routing_key: 'k'.repeat(256) } },
  ]) {
    expect(await refusal(order), JSON.stringify(order)).toBe(400)
  }
  await cluster.ask(1, '/users/reader', 'PUT', { password: 'reader', tags: 'management' })
  await cluster.ask(1, '/permissions/%2F/reader', 'PUT', { configure: '', write: '', read: '^other' })
  expect(await refusal({ select: 'all', to: { queue: 'slowly2' } }, 'reader')).toBe(401)
  await cluster.ask(1, '/permissions/%2F/reader', 'PUT', { configure: '', write: '', read: '.*' })
  expect(await refusal({ select: 'all', to: { queue: 'slowly2' } }, 'reader')).toBe(401)
  expect(await (await cluster.fetch(1, '/jobs', { user: 'reader' })).json()).toEqual([])
})

test('a consumer beside a move gets each message that is not moved, and none twice', async () => {
  await fill('shared', 1000)
  await declareOn(2, 'aside')
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createChannel()
  await channel.prefetch(10)
  const consumed: string[] = []
  const job = move('shared', { select: 'all', to: { queue: 'aside' }, rate: 400 })
  await channel.consume('shared', (message) => {
    if (message === null) return
    consumed.push(message.content.toString())
    setTimeout(() => channel.ack(message), 5)
  })
  await until('the queue is empty', async () => (await count('shared')) === 0)
  await ended(await job)
  const moved: unknown[] = []
  for (let from = 0; ;) {
    const { value } = await cluster.ask(1, `/queues/%2F/aside/messages?count=500&from=${from}`)
    const { items, next } = value as { items: { payload: string }[]; next: number | null }
    moved.push(...items.map(({ payload }) => payload))
    if (next === null) break
    from = next
  }
  expect(moved.length).toBeGreaterThan(0)
  expect(new Set([...moved, ...consumed]).size).toBe(1000)
  expect(moved.length + consumed.length).toBe(1000)
  await client.close()
})

test('a move into a queue with a selector leaves the other messages where they are', async () => {
  await fill('mixed', 3, {}, { colour: 'blue' })
  await fill('mixed', 1, {}, { colour: 'red' })
  await declareOn(2, 'red', { 'x-jms-selector': "colour = 'red'" })
  const order = { select: { all: true }, to: { queue: 'red' } }
  expect(await move('mixed', { ...order, dry_run: true })).toMatchObject({
    targets: [{ queue: 'red', messages: 1 }],
    skipped: { excluded: 3 },
  })
  expect(await ended(await move('mixed', order))).toMatchObject({ done: 1, skipped_reasons: { excluded: 3 } })
  expect([await count('mixed'), await count('red')]).toEqual([3, 1])
})
