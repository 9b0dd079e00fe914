// A message is found by its ids or a header, in any state and in the refusals, through a node that leads no queue.
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { type ConfirmChannel, connect } from 'amqplib'
import mqtt from 'mqtt'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const FULL = { 'x-max-length': 0, 'x-overflow': 'reject-publish' }
const BODY = Buffer.from('secret body')

let cluster: ApiCluster
/** Confirm channels on the first node, which leads the queues, and on the second. */
let near: ConfirmChannel
let far: ConfirmChannel
const connections = []
async function open(via) {
  const connection = await connect(cluster.node(via).uri)
  connections.push(connection.on('error', () => {}))
  return (await connection.createConfirmChannel()).on('error', () => {})
}
beforeAll(async () => {
  cluster = await startApiCluster(3, ['--mqtt-port', '0'])
  near = await open(1)
  far = await open(2)
})
afterAll(async () => {
  await Promise.allSettled(connections.map((connection) => connection.close()))
  await cluster?.close()
})

const declare = (name, table = {}) => near.assertQueue(name, { arguments: table })
const publish = (channel, exchange, key, options) =>
  new Promise((resolve) => channel.publish(exchange, key, BODY, options, (error) => resolve(!error)))
const find = async (query, user = 'guest') => (await cluster.fetch(2, `/vhosts/%2F/messages?${query}`, { user })).json()
const places = async (query, user?) =>
  (await find(query, user)).messages.map(({ queue, state }) => `${queue} ${state}`).sort()
const refusals = async (query, user?) =>
  (await find(query, user)).refusals.map(({ state, cause, queue }) => `${state} ${cause} ${queue}`).sort()

test('a message is found in every state and type of queue, and stays where it is', async () => {
  const options = { messageId: 'order-1', correlationId: 'call-1', headers: { kundé: 17 } }
  await declare('dead')
  await declare('ready', { 'x-queue-type': 'quorum' })
  await declare('held')
  await declare('retried', { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 600_000 })
  await declare('expiring', { 'x-message-ttl': 0, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' })
  await declare('astray', { 'x-message-ttl': 0, 'x-dead-letter-exchange': 'missing' })
  await declare('log', { 'x-queue-type': 'stream' })
  await far.assertQueue('elsewhere')
  for (const queue of ['ready', 'held', 'retried', 'expiring', 'astray', 'log', 'elsewhere']) {
    await publish(far, '', queue, options)
    await publish(far, '', queue, { messageId: 'order-10', correlationId: 'order-1', headers: { kundé: 170 } })
  }
  await near.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } })
  await publish(far, 'later', 'key', { ...options, headers: { kundé: 17, 'x-delay': 600_000 } })
  await far.get('held')
  far.reject(await far.get('retried'), true)

  const expected = [
    'amq.delayed.later scheduled',
    'amq.dropped.astray retained',
    'dead ready',
    'elsewhere ready',
    'held unacked',
    'log ready',
    'ready ready',
    'retried delayed',
  ]
  await expect.poll(() => places('message_id=order-1')).toEqual(expected)
  expect(await places('correlation_id=call-1')).toEqual(expected)
  expect(await places(`header=${encodeURIComponent('kundé=17')}`)).toEqual(expected)
  expect(await places('message_id=order-1&correlation_id=order-1'), 'all criteria must match').toEqual([])
  expect(await find('message_id=order-1&queue=dead')).toMatchObject({
    messages: [{ routing_key: 'dead', deaths: [{ queue: 'expiring', reason: 'expired', count: 1 }] }],
    skipped: [],
  })

  const listed = await cluster.node(3).mustCtl('-s', 'find_message', '--message-id', 'order-1', 'queue', 'state')
  expect(listed.trim().replaceAll('\t', ' ').split('\n').sort()).toEqual(expected)
  expect((await far.get('ready')).fields.redelivered).toBe(false)
})

test('a retained MQTT message is found by its binary correlation data and by a user property', async () => {
  const { listeners } = JSON.parse(await cluster.node(1).mustCtl('status', '--formatter', 'json'))
  const { port } = listeners.find(({ protocol }) => protocol === 'mqtt')
  const client = await mqtt.connectAsync({ host: '127.0.0.1', port, protocolVersion: 5, reconnectPeriod: 0 })
  onTestFinished(() => client.endAsync())
  const properties = { correlationData: Buffer.of(0xff, 0xfe, 0), userProperties: { meter: '7' } }
  await client.publishAsync('meters/7', 'on', { qos: 1, retain: true, properties })

  expect(await places(`correlation_id=${encodeURIComponent('//4A')}`)).toEqual(['amq.mqtt.retained retained'])
  expect(await places('header=meter%3D7')).toEqual(['amq.mqtt.retained retained'])
})

test.each([1, 2])('the refusals of a publisher on node %i name the message, but not its body', async (via) => {
  const channel = await open(via)
  const options = { messageId: `refused-${via}` }
  await declare('full', FULL)
  await declare('full.quorum', { ...FULL, 'x-max-length-bytes': 1, 'x-queue-type': 'quorum' })
  await declare('short', { 'x-max-length': 0 })
  await near.assertQueue('transient', {
    durable: false,
    arguments: { 'x-message-ttl': 0, 'x-dead-letter-exchange': 'no' },
  })
  for (const queue of ['full', 'full.quorum']) expect(await publish(channel, '', queue, options), queue).toBe(false)
  for (const queue of ['short', 'transient']) await publish(channel, '', queue, options)
  await publish(channel, 'amq.direct', 'unbound', options)
  await publish(channel, 'absent', 'key', options)

  await expect
    .poll(() => refusals(`message_id=refused-${via}`))
    .toEqual([
      'dropped maxLength short',
      'dropped unroutable null',
      'dropped unroutable transient',
      'nacked maxLength full',
      'nacked maxLength full.quorum',
      'refused notFound null',
    ])
  const { value: report } = await cluster.ask(3, '/refusals')
  expect(report.events).toContainEqual(
    expect.objectContaining({
      cause: 'unroutable',
      exchange: 'amq.direct',
      routing_key: 'unbound',
      message_id: `refused-${via}`,
    }),
  )
  expect(report.causes.find(({ cause }) => cause === 'maxLength').nacked, 'each nack counts once').toBe(2 * via)
  expect(JSON.stringify([report, await find(`message_id=refused-${via}`)])).not.toContain('secret')
})

test('a user finds only the messages and refusals of the queues that it may read', async () => {
  await cluster.ask(1, '/users/ann', 'PUT', { password: 'ann', tags: 'monitoring' })
  await cluster.ask(1, '/permissions/%2F/ann', 'PUT', { configure: '', write: '', read: '^(dead|short)$' })

  expect(await places('message_id=order-1', 'ann')).toEqual(['dead ready'])
  expect(await places('header=meter', 'ann')).toEqual([])
  expect((await find('message_id=order-1', 'ann')).skipped).toContainEqual(
    expect.objectContaining({ reason: 'no_permission', queue: 'held' }),
  )
  expect(await refusals('message_id=refused-2', 'ann')).toEqual(['dropped maxLength short'])
  const { events } = await (await cluster.fetch(2, '/refusals', { user: 'ann' })).json()
  expect(events.filter(({ exchange }) => exchange !== null).map(({ queue }) => queue)).toEqual(['short'])
})

test('a search that reaches its limit says where to continue', async () => {
  await declare('many')
  for (let count = 0; count < 150; count += 1) near.sendToQueue('many', BODY, { correlationId: 'batch' })
  await near.waitForConfirms()

  const first = await find('correlation_id=batch&queue=many')
  expect(first.messages).toHaveLength(100)
  const [, from] = /continue from index (\d+)/.exec(first.skipped.find(({ reason }) => reason === 'limit').detail)
  const rest = await find(`correlation_id=batch&queue=many&from=${from}`)
  expect(new Set([...first.messages, ...rest.messages].map(({ index }) => index)).size).toBe(150)
  expect(rest.messages).toHaveLength(50)
})

test.each(['', 'message_id=', 'header=%3Dx', 'message_id=a&limit=0', 'message_id=a&seconds=46', 'message_id=a&from=1'])(
  'the query %j is refused',
  async (query) => expect((await cluster.ask(2, `/vhosts/%2F/messages?${query}`)).status).toBe(400),
)

test('the queues and refusals of a node that is down are reported as skipped', async () => {
  await (await open(3)).assertQueue('lost')
  await cluster.node(3).stop()

  const { stdout, stderr } = await cluster.node(2).ctl('find_message', '--message-id', 'order-1')
  expect(stdout).toContain('held')
  expect(stderr).toContain("skipped queue 'lost': it is down")
  expect(stderr).toContain(`skipped refusals: node ${cluster.node(3).name} is down`)
})
