// The counters and findings of dropped and dead-lettered messages, and the ordinary cases that must raise no finding.
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { freePort } from '@warren/testkit/nodes'
import { type ChannelModel, type ConfirmChannel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const TYPES = ['messages_discarded', 'dead_letters_growing']
const to = (queue) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue })

let cluster: ApiCluster
let metricsPort: number
let connection: ChannelModel
/** On the first node, which leads the queues. The operator asks the second. */
let channel: ConfirmChannel
beforeAll(async () => {
  cluster = await startApiCluster(2)
  metricsPort = await freePort()
  await cluster.node(1).stop()
  cluster.node(1).options.flags.push('--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort))
  cluster.node(1).start()
  await cluster.node(1).ready()
  connection = await connect(cluster.node(1).uri)
  channel = await connection.createConfirmChannel()
})
afterAll(async () => {
  await connection?.close()
  await cluster?.close()
})

const declare = (name, table = {}, options = {}) => channel.assertQueue(name, { arguments: table, ...options })
async function send(queue, count, options = {}, exchange = '') {
  for (let sent = 0; sent < count; sent += 1) channel.publish(exchange, queue, Buffer.from('m'), options)
  await channel.waitForConfirms()
}
const queue = async (name) => (await cluster.ask(2, `/queues/%2F/${name}`)).value
const holds = (name, count) =>
  expect.poll(async () => (await queue(name)).messages_ready, { timeout: 20_000 }).toBe(count)
const metrics = async (path = '') => (await fetch(`http://127.0.0.1:${metricsPort}/metrics${path}`)).text()
async function findings(prefix) {
  const { value } = await cluster.ask(2, '/findings')
  const own = value.filter(({ type, object }) => TYPES.includes(type) && object.name.includes(prefix))
  return own.map(({ type, object }) => `${object.name} ${type}`).sort()
}

test('delayed messages are not counted as dead letters', async () => {
  await declare('delay.due', { 'x-queue-type': 'quorum' })
  await channel.assertExchange('delay.later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } })
  await channel.bindQueue('delay.due', 'delay.later', 'delay.due')
  await send('delay.due', 3, { headers: { 'x-delay': 50 } }, 'delay.later')
  await send('delay.due', 3, { headers: { 'x-opt-delivery-time': Date.now() + 500 } })
  await holds('delay.due', 6)
  await expect.poll(async () => (await queue('amq.delayed.delay.later')).messages).toBe(0)

  expect(await metrics('/per-object')).not.toMatch(/^rabbitmq_\w+_dead_lettered\w*\{.* [1-9]\d*$/m)
  expect(await findings('')).toEqual([])
})

test('drops are counted by queue and reason, and raise a finding that can be muted', async () => {
  await declare('drops', { 'x-max-length': 1 })
  await send('drops', 30)
  channel.reject(await channel.get('drops'), false)
  await send('drops', 1, { expiration: '0' })

  await expect
    .poll(async () => (await queue('drops')).messages_dropped)
    .toEqual({
      maxlen: 29,
      rejected: 1,
      expired: 1,
      delivery_limit: 0,
      unroutable: 0,
      damaged: 0,
    })
  expect((await cluster.ask(2, '/queues/%2F/drops/diagnosis')).value).toMatchObject([
    { type: 'messages_discarded', severity: 'warning', facts: { dropped: 31 } },
  ])
  expect(await metrics('/detailed?family=queue_metrics')).toContain(
    'rabbitmq_detailed_queue_messages_dropped_total{vhost="/",queue="drops",reason="maxlen"} 29\n',
  )
  expect(await metrics()).toMatch(/node_findings\{type="messages_discarded",.*severity="warning"\} 1$/m)

  await cluster.node(2).mustCtl('mute_finding', 'messages_discarded', 'drops')
  expect(await findings('drops')).toEqual([])
  await channel.deleteQueue('drops')
  await declare('drops')
  expect(await queue('drops'), 'a new queue of that name').not.toHaveProperty('messages_dropped')
})

test('a full queue discards the publishes without confirms that it refuses, but not those that it nacks', async () => {
  for (const name of ['full.nacking', 'full.dropping'])
    await declare(name, { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  await expect(send('full.nacking', 1)).rejects.toThrow('nacked')
  ;(await connection.createChannel()).sendToQueue('full.dropping', Buffer.from('m'))

  await expect.poll(() => findings('full.')).toEqual(['full.dropping messages_discarded'])
  expect((await queue('full.dropping')).messages_dropped.maxlen).toBe(1)
  expect(await queue('full.nacking')).not.toHaveProperty('messages_dropped')
})

test('a dead-letter queue has a finding while it grows, and none after a purge', async () => {
  await declare('grow.dead')
  await declare('grow.work', { 'x-max-length': 0, ...to('grow.dead') })
  await send('grow.work', 30)
  await holds('grow.dead', 30)

  expect(await findings('grow.')).toEqual(['grow.dead dead_letters_growing'])
  await expect.poll(async () => (await queue('grow.work')).messages_dead_lettered.maxlen).toBe(30)
  expect(await metrics('/per-object')).toContain(
    'rabbitmq_queue_messages_dead_lettered_total{vhost="/",queue="grow.work",reason="maxlen"} 30\n',
  )
  expect(await metrics()).toMatch(/node_findings\{type="dead_letters_growing",.*severity="warning"\} 1$/m)

  await channel.purgeQueue('grow.dead')
  expect(await findings('grow.')).toEqual([])
  expect(await queue('grow.dead')).not.toHaveProperty('messages_dropped')
})

test('a dead-letter queue grows also by expiry, and under a policy that gives it the same exchange', async () => {
  await declare('all.dead', to('all.dead'))
  await declare('all.work', { 'x-message-ttl': 0, ...to('all.dead') })
  await send('all.work', 10)
  await holds('all.dead', 10)

  expect(await findings('all.')).toEqual(['all.dead dead_letters_growing'])
})

test.each([1, 2])('the expired messages of a work queue on node %i make a dead-letter queue grow', async (node) => {
  const [work, dead] = [`parked${node}.work`, `parked${node}.dead`]
  await declare(dead)
  const worker = await connect(cluster.node(node).uri)
  onTestFinished(() => worker.close())
  const consuming = await worker.createChannel()
  await consuming.assertQueue(work, { arguments: { 'x-message-ttl': 1, ...to(dead) } })
  await consuming.prefetch(1)
  await consuming.consume(work, () => {})
  await send(work, 12)
  await expect.poll(async () => (await queue(dead)).messages_ready).toBeGreaterThanOrEqual(11)

  expect((await cluster.ask(2, `/queues/%2F/${dead}/diagnosis`)).value[0].type).toBe('dead_letters_growing')
  expect(await findings(`parked${node}.`)).toEqual([`${dead} dead_letters_growing`])
  await channel.purgeQueue(dead)
})

test('the metric reports the expired messages of a work queue whose consumer has left', async () => {
  await declare('left.dead')
  const worker = await connect(cluster.node(2).uri)
  const consuming = await worker.createChannel()
  await consuming.assertQueue('left.work', { arguments: to('left.dead') })
  await send('left.work', 1)
  await new Promise((resolve) => consuming.consume('left.work', resolve, { noAck: true }))
  await worker.close()
  await expect.poll(async () => (await queue('left.work')).consumers, { timeout: 20_000 }).toBe(0)
  await send('left.work', 10, { expiration: '1' })
  await holds('left.dead', 10)

  await expect
    .poll(() => metrics('/detailed?family=finding_metrics'), { timeout: 20_000 })
    .toMatch(/^(?=.*"dead_letters_growing").*"left\.dead"/m)
})

test.each([
  ['a TTL', 'ttl', { 'x-message-ttl': 1 }, {}],
  ['a TTL in each message', 'own', {}, { expiration: '1' }],
])('a delay queue with %s raises no finding in a work queue with a backlog', async (_, name, table, options) => {
  await declare(`backlog.${name}.work`)
  await declare(`backlog.${name}.wait`, { ...table, ...to(`backlog.${name}.work`) })
  await send(`backlog.${name}.wait`, 30, options)
  await holds(`backlog.${name}.work`, 30)

  expect(await findings('backlog.')).toEqual([])
})

test('a delay queue raises no finding after an operator has moved and fetched some of its messages', async () => {
  await declare('touched.work')
  await declare('touched.wait', to('touched.work'))
  await send('touched.wait', 2)
  await cluster.node(2).mustCtl('move_messages', 'touched.wait', '--delete', '--first', '1')
  channel.ack(await channel.get('touched.wait'))
  await send('touched.wait', 30, { expiration: '1' })
  await holds('touched.work', 30)

  expect(await findings('touched.')).toEqual([])
})

test('a retry loop through a queue with a TTL raises no finding, in either queue', async () => {
  for (const [name, ttlMs] of [
    ['loop.slow', 600_000],
    ['loop.fast', 1],
  ]) {
    await declare(name, to(`${name}.wait`))
    await declare(`${name}.wait`, { 'x-message-ttl': ttlMs, ...to(name) })
    await send(name, 10)
    const taken = []
    while (taken.length < 10) taken.push(await channel.get(name))
    for (const message of taken) channel.reject(message, false)
  }
  await holds('loop.slow.wait', 10)
  await holds('loop.fast', 10)

  expect(await findings('loop.')).toEqual([])
})

test("a framework's retry through a delay queue raises no finding, also once that queue is gone", async () => {
  await declare('copy.work')
  await declare('copy.delay', { 'x-message-ttl': 1, ...to('copy.work') })
  await send('copy.work', 1)
  // As Symfony Messenger does.
  const original = await channel.get('copy.work')
  channel.reject(original, false)
  await expect.poll(async () => (await queue('copy.work')).messages_dropped?.rejected).toBe(1)
  expect(await findings('copy.')).toEqual([])

  await send('copy.delay', 1)
  await holds('copy.work', 1)
  await channel.deleteQueue('copy.delay')
  expect(await findings('copy.')).toEqual([])
})

test.each(['subscribed', 'polled'])('a dead-letter queue that is %s raises no finding', async (how) => {
  await declare(`${how}.dead`)
  await declare(`${how}.work`, { 'x-max-length': 0, ...to(`${how}.dead`) })
  await channel.prefetch(1)
  if (how === 'subscribed') await channel.consume(`${how}.dead`, () => {})
  await send(`${how}.work`, 12)
  if (how === 'polled') {
    await holds('polled.dead', 12)
    for (let taken = 0; taken < 3; taken += 1) channel.ack(await channel.get('polled.dead'))
  }
  await holds(`${how}.dead`, how === 'polled' ? 9 : 11)

  expect(await findings(`${how}.`)).toEqual([])
})

test('a temporary queue, and one that retains what it drops, raise no finding', async () => {
  await declare('meant.events', { 'x-message-ttl': 0 }, { autoDelete: true })
  await declare('meant.kept', { 'x-max-length': 0 })
  await cluster.node(2).mustCtl('set_policy', 'keep', '^meant.kept$', '{"retain-dropped":600000}')
  for (const name of ['meant.events', 'meant.kept']) await send(name, 2)
  await holds('amq.dropped.meant.kept', 2)

  await expect.poll(async () => (await queue('meant.kept')).messages_dropped?.maxlen).toBe(2)
  expect((await queue('meant.events')).messages_dropped.expired).toBe(2)
  expect(await findings('meant.')).toEqual([])
})
