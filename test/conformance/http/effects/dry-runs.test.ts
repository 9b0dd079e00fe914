import { type Broker, startBroker } from '@warren/server'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { dryRunClient } from './dry-run-client.ts'

const EVERYTHING = { configure: '.*', write: '.*', read: '.*' }
const SETTLED = { timeout: 10_000 }

let broker: Broker
let api: ReturnType<typeof dryRunClient>

beforeAll(async () => {
  broker = await startBroker({ http: true, protocols: ['mqtt'] })
  api = dryRunClient(broker)
})
afterAll(() => broker.stop())

async function openChannel(user = 'guest') {
  const connection = await connect(`amqp://${user}:${user}@127.0.0.1:${broker.port}`)
  connection.on('error', () => undefined)
  onTestFinished(() => connection.close().catch(() => undefined))
  return (await connection.createConfirmChannel()).on('error', () => undefined)
}

async function publish(channel, exchange: string, key: string, count: number) {
  for (let at = 0; at < count; at += 1) channel.publish(exchange, key, Buffer.from('m'), { persistent: true })
  await channel.waitForConfirms()
}

async function addUser(name: string, permissions = EVERYTHING, tags = 'management') {
  await api.must('PUT', `/users/${name}`, { password: name, tags })
  await api.must('PUT', `/permissions/%2F/${name}`, permissions)
}

async function lengthOf(queue: string) {
  return (await api.send('GET', `/queues/%2F/${queue}`)).json.messages
}

test('the deletion of a queue names its retained dropped messages', async () => {
  const channel = await openChannel()
  await channel.assertQueue('keeps', { maxLength: 1, arguments: { 'x-retain-dropped': 600_000 } })
  await publish(channel, '', 'keeps', 26)
  await expect.poll(() => lengthOf('amq.dropped.keeps'), SETTLED).toBe(25)

  expect((await api.dryRun('DELETE', '/queues/%2F/keeps')).summary).toEqual([
    'In total, 26 messages will be lost.',
    "25 messages of queue 'amq.dropped.keeps' in vhost '/' will be lost, because the retained dropped messages of queue 'keeps' are deleted with it.",
    "1 message of queue 'keeps' in vhost '/' will be lost, because the queue is deleted.",
    "Queue 'keeps' in vhost '/' will be deleted.",
    'Messages that arrive in the meantime are affected too. A confirmed action is refused if a count has more than doubled.',
  ])
})

test('a queue that was confirmed as empty is not deleted once it has messages', async () => {
  const channel = await openChannel()
  await channel.assertQueue('fills')
  const empty = await api.dryRun('DELETE', '/queues/%2F/fills')
  await publish(channel, '', 'fills', 1000)

  const refusal = await api.confirmed(empty, 'DELETE', '/queues/%2F/fills')
  expect(refusal).toMatchObject({
    status: 409,
    json: { error: 'effects_changed', effects: { totals: { lost: 1000 } } },
  })
  expect(await lengthOf('fills')).toBe(1000)
  expect((await api.confirmed(refusal.json.effects, 'DELETE', '/queues/%2F/fills')).status).toBe(204)
})

test('a queue that was confirmed as unused is not deleted once it has a consumer', async () => {
  const channel = await openChannel()
  await channel.assertQueue('unused')
  const unused = await api.dryRun('DELETE', '/queues/%2F/unused')
  await channel.consume('unused', () => undefined)

  const { status, json } = await api.confirmed(unused, 'DELETE', '/queues/%2F/unused')

  expect(status).toBe(409)
  expect(json.effects.summary.join()).toContain('its consumers (1) are cancelled')
  expect((await api.confirmed(json.effects, 'DELETE', '/queues/%2F/unused')).status).toBe(204)
})

test('a quorum queue that was confirmed as empty is deleted', async () => {
  await api.must('PUT', '/queues/%2F/idle', { durable: true, arguments: { 'x-queue-type': 'quorum' } })
  const effects = await api.dryRun('DELETE', '/queues/%2F/idle')

  expect((await api.confirmed(effects, 'DELETE', '/queues/%2F/idle')).status).toBe(204)
})

test('the deletion of a shovel from an exchange counts the messages that wait for it', async () => {
  const channel = await openChannel()
  await channel.assertQueue('full', { maxLength: 0, overflow: 'reject-publish' })
  const ends = { 'src-uri': 'amqp://', 'src-exchange': 'amq.direct', 'src-exchange-key': 'k', 'dest-uri': 'amqp://' }
  await api.must('PUT', '/parameters/shovel/%2F/s', { value: { ...ends, 'dest-queue': 'full' } })
  await expect.poll(async () => (await api.must('GET', '/shovels'))[0]?.state, SETTLED).toBe('running')
  await publish(channel, 'amq.direct', 'k', 27)

  const change = (changes: object) =>
    api.dryRun('PUT', '/parameters/shovel/%2F/s', { value: { ...ends, 'dest-queue': 'full', ...changes } })
  expect((await api.dryRun('DELETE', '/shovels/vhost/%2F/s/restart')).totals.lost, 'a restart').toBe(0)
  expect((await change({ 'dest-queue': 'other' })).totals.lost, 'another destination').toBe(0)
  expect((await change({ 'src-exchange-key': 'other' })).totals.lost, 'another source').toBe(27)

  const effects = await api.dryRun('DELETE', '/shovels/vhost/%2F/s')

  expect(effects).toMatchObject({
    totals: { lost: 27 },
    unknown: [],
    objects: [{ object: { kind: 'shovel', name: 's' } }],
  })
  expect((await api.confirmed(effects, 'DELETE', '/parameters/shovel/%2F/s')).status).toBe(204)
  await expect.poll(() => lengthOf(effects.messages[0].object.name), SETTLED).toBeUndefined()
})

test('the restart of a shovel with a temporary queue loses the messages that its dry run counts', async () => {
  const channel = await openChannel()
  await channel.assertQueue('blocked', { maxLength: 0, overflow: 'reject-publish' })
  const ends = { 'src-uri': 'amqp://', 'src-exchange': 'amq.direct', 'src-exchange-key': 'r', 'dest-uri': 'amqp://' }
  await api.must('PUT', '/parameters/shovel/%2F/r', {
    value: { ...ends, 'dest-queue': 'blocked', 'src-queue-temporary': true },
  })
  onTestFinished(() => api.must('DELETE', '/parameters/shovel/%2F/r'))
  await expect
    .poll(async () => (await api.must('GET', '/shovels/vhost/%2F/r').catch(() => ({}))).state, SETTLED)
    .toBe('running')
  await publish(channel, 'amq.direct', 'r', 4)
  const request = ['DELETE', '/shovels/vhost/%2F/r/restart'] as const

  const effects = await api.dryRun(...request)

  expect(effects.totals.lost).toBe(4)
  const { name } = effects.messages[0].object
  expect(await lengthOf(name)).toBe(4)
  expect((await api.confirmed(effects, ...request)).status).toBe(204)
  await expect.poll(() => lengthOf(name), SETTLED).toBeUndefined()
})

test('the deletion of retained MQTT messages removes those that its dry run counts', async () => {
  const client = await connectAsync(broker.urls.mqtt, { username: 'guest', password: 'guest', reconnectPeriod: 0 })
  for (const topic of ['old/1', 'old/2', 'kept']) await client.publishAsync(topic, 'm', { qos: 1, retain: true })
  await client.endAsync()
  const request = ['DELETE', `/mqtt/retained/%2F/${encodeURIComponent('old/#')}`] as const
  const retainedCount = async () => (await api.dryRun('DELETE', '/mqtt/retained/%2F/%23')).totals.lost

  const effects = await api.dryRun(...request)

  expect(effects.totals.lost).toBe(2)
  expect(await retainedCount()).toBe(3)
  expect((await api.confirmed(effects, ...request)).status).toBeLessThan(300)
  expect(JSON.stringify(await api.must('GET', '/mqtt/retained/%2F')).match(/old\/\d|kept/g)).toEqual(['kept'])
})

test('a rollback discards the messages that its dry run counts, and a commit none', async () => {
  const channel = await openChannel()
  await channel.assertQueue('checks')
  await channel.assertExchange('tx', 'x-transactional', {
    arguments: { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' },
  })
  await channel.assertQueue('committed')
  await channel.bindQueue('committed', 'tx', '')
  for (const id of ['a', 'a', 'a', 'b'])
    channel.publish('tx', '', Buffer.from(id), { headers: { 'x-transaction-id': id } })
  await channel.waitForConfirms()
  const rollback = ['POST', '/exchanges/%2F/tx/transactions/a', { outcome: 'rollback' }] as const
  const commit = ['POST', '/exchanges/%2F/tx/transactions/b', { outcome: 'commit' }] as const

  const [ofRollback, ofCommit] = [await api.dryRun(...rollback), await api.dryRun(...commit)]

  expect(ofRollback.totals.lost).toBe(3)
  expect(ofCommit.harmless).toBe(true)
  expect(await api.must('GET', rollback[1])).toMatchObject({ state: 'pending', messages: 3 })
  await api.confirmed(ofRollback, ...rollback)
  await api.confirmed(ofCommit, ...commit)
  expect(await api.must('GET', rollback[1])).toMatchObject({ state: 'rollback' })
  await expect.poll(() => lengthOf('committed'), SETTLED).toBe(1)
})

test("the deletion of an MQTT session counts its messages, and names its client's connection", async () => {
  const options = { clientId: 'device', clean: false, username: 'guest', password: 'guest', reconnectPeriod: 0 }
  const client = await connectAsync(broker.urls.mqtt, options)
  await client.subscribeAsync('news', { qos: 1 })
  expect((await api.dryRun('DELETE', '/mqtt/sessions/%2F/device')).connections).toMatchObject([{ user: 'guest' }])
  await client.endAsync()
  await publish(await openChannel(), 'amq.topic', 'news', 3)

  const effects = await api.dryRun('DELETE', '/mqtt/sessions/%2F/device')

  expect(effects).toMatchObject({ totals: { lost: 3 }, connections: [] })
  const { name } = effects.messages[0].object
  expect(await lengthOf(name)).toBe(3)
  expect((await api.confirmed(effects, 'DELETE', '/mqtt/sessions/%2F/device')).status).toBe(204)
  await expect.poll(() => lengthOf(name), SETTLED).toBeUndefined()
})

test('a change of a user names the lost password and tags, but not a password that stays', async () => {
  await addUser('ann')
  const lossesOf = async (body) => (await api.dryRun('PUT', '/users/ann', body)).access.map(({ loses }) => loses)

  expect(await lossesOf({ password: 'ann', tags: 'management,monitoring' })).toEqual([])
  expect(await lossesOf({ password: 'new', tags: '' })).toEqual(['the present password', 'the tag management'])
  expect(await lossesOf({ tags: 'management' })).toEqual(['the password, and can no longer log in with one'])
  expect((await dryRunClient(broker, 'ann').send('GET', '/whoami')).status).toBe(200)
})

test('narrow permissions are named before they are replaced', async () => {
  await addUser('bob', { configure: '', write: '^team', read: '.*' })

  expect((await api.dryRun('PUT', '/permissions/%2F/bob', EVERYTHING)).access).toEqual([
    { user: 'bob', vhost: '/', loses: "the write pattern '^team' (replaced by '.*')" },
  ])
})

test('a lost read permission ends a consumer, and with it an auto-delete queue', async () => {
  await addUser('eve')
  const channel = await openChannel('eve')
  await channel.assertQueue('auto', { autoDelete: true })
  await channel.consume('auto', () => undefined)
  await publish(channel, '', 'auto', 2)
  const request = ['PUT', '/permissions/%2F/eve', { ...EVERYTHING, read: '^other' }] as const

  const effects = await api.dryRun(...request)

  expect(effects.messages).toMatchObject([{ object: { name: 'auto' }, fate: 'lost', count: 2, unacknowledged: 2 }])
  await api.confirmed(effects, ...request)
  await expect.poll(async () => (await api.send('GET', '/queues/%2F/auto')).status, SETTLED).toBe(404)
})

test('an import that lowers a limit names the loss, and its dry run imports nothing', async () => {
  const channel = await openChannel()
  await channel.assertQueue('imported')
  await publish(channel, '', 'imported', 300)
  const cap = { vhost: '/', name: 'cap', pattern: '^imported$', definition: { 'max-length': 10 } }
  const file = { vhosts: [{ name: 'new' }], queues: [{ vhost: 'new', name: 'q', durable: true }], policies: [cap] }

  const effects = await api.dryRun('POST', '/definitions', file)

  expect(effects.totals.lost).toBe(290)
  expect([await lengthOf('imported'), (await api.send('GET', '/vhosts/new')).status]).toEqual([300, 404])
  expect((await api.confirmed(effects, 'POST', '/definitions', file)).status).toBe(204)
  await expect.poll(() => lengthOf('imported'), SETTLED).toBe(10)
})

test('the truncation of a stream removes the messages that its dry run counts', async () => {
  const channel = await openChannel()
  await channel.assertQueue('log', { arguments: { 'x-queue-type': 'stream' } })
  await publish(channel, '', 'log', 10)
  const request = ['POST', '/queues/%2F/log/truncate', { offset: 4 }] as const

  const effects = await api.dryRun(...request)

  expect(effects.totals.lost).toBe(4)
  expect((await api.confirmed(effects, ...request)).json.messages).toBe(4)
  expect((await api.dryRun('DELETE', '/queues/%2F/log')).totals.lost).toBe(6)
})

test.each([0, 5])('a truncation at a future time spares the messages after the %i counted ones', async (count) => {
  const channel = await openChannel()
  const name = `growing${count}`
  await channel.assertQueue(name, { arguments: { 'x-queue-type': 'stream' } })
  await publish(channel, '', name, count)
  const request = ['POST', `/queues/%2F/${name}/truncate`, { time: '2999-01-01T00:00Z' }] as const
  const effects = await api.dryRun(...request)
  await publish(channel, '', name, 3)

  expect((await api.confirmed(effects, ...request)).json).toEqual({ messages: count, first_offset: count })
})

test('the dry run of a compaction gives an upper limit, and compacts nothing', async () => {
  const channel = await openChannel()
  await channel.assertQueue('prices', { arguments: { 'x-queue-type': 'stream', 'x-stream-compaction-key': 'item' } })
  for (const item of ['a', 'a', 'a', 'b']) channel.sendToQueue('prices', Buffer.from('m'), { headers: { item } })
  await channel.waitForConfirms()
  const request = ['POST', '/queues/%2F/prices/compact'] as const
  const stored = async () => (await api.must('GET', '/queues/%2F/prices/messages')).items.length

  const effects = await api.dryRun(...request)

  expect(effects.messages).toMatchObject([{ fate: 'lost', count: 4, at_most: true }])
  expect(await stored()).toBe(4)
  expect((await api.confirmed(effects, ...request)).status).toBe(204)
  expect(await stored()).toBe(2)
})

test('the deletion of a super stream names its partitions and their messages', async () => {
  await api.must('PUT', '/stream/super-streams/%2F/super', { partitions: 2 })
  const channel = await openChannel()
  await publish(channel, '', 'super-0', 2)
  await publish(channel, '', 'super-1', 3)
  const request = ['DELETE', '/stream/super-streams/%2F/super'] as const

  const effects = await api.dryRun(...request)

  expect(effects.totals.lost).toBe(5)
  expect(effects.objects.map(({ object }) => object.name).sort()).toEqual(['super', 'super-0', 'super-1'])
  expect(await lengthOf('super-1')).toBe(3)
  expect((await api.confirmed(effects, ...request)).status).toBe(204)
  expect([await lengthOf('super-0'), await lengthOf('super-1')]).toEqual([undefined, undefined])
})

test('the dry runs of a rewind and a deletion name the consumer group, and leave its offset', async () => {
  const channel = await openChannel()
  await channel.assertQueue('read', { arguments: { 'x-queue-type': 'stream' } })
  await publish(channel, '', 'read', 5)
  await channel.prefetch(10)
  const options = { arguments: { 'x-stream-group': 'g', 'x-stream-offset': 'first' } }
  await channel.consume('read', (message) => channel.ack(message), options)
  const groups = async () =>
    (await api.must('GET', '/stream-groups/%2F/read')).map(({ lag, members }) => [lag, members.length])
  await expect.poll(groups, SETTLED).toEqual([[0, 1]])
  await channel.close()
  await expect.poll(groups, SETTLED).toEqual([[0, 0]])
  const rewind = ['POST', '/stream-groups/%2F/read/g/rewind', { to: 'first' }] as const
  const deletion = ['DELETE', '/stream-groups/%2F/read/g'] as const

  const [ofRewind, ofDeletion] = [await api.dryRun(...rewind), await api.dryRun(...deletion)]

  expect(ofRewind.objects).toMatchObject([{ object: { kind: 'stream_group', name: 'g' }, change: 'harmed' }])
  expect(ofDeletion.objects).toMatchObject([{ object: { kind: 'stream_group', name: 'g' }, change: 'deleted' }])
  expect(await groups()).toEqual([[0, 0]])
  expect((await api.confirmed(ofRewind, ...deletion)).status, 'the confirmation of another action').toBe(409)
  await api.confirmed(ofRewind, ...rewind)
  expect(await groups()).toEqual([[5, 0]])
  await api.confirmed(ofDeletion, ...deletion)
  expect(await groups()).toEqual([])
})

test.each([
  ['DELETE', '/queues/%2F/mixed/contents', undefined],
  ['POST', '/queues/%2F/mixed/messages/move', { select: { first: 2 }, to: { nowhere: true } }],
])('%s %s spares a message that was unacknowledged between the counted ones', async (...request) => {
  const channel = await openChannel()
  await channel.deleteQueue('mixed')
  await channel.assertQueue('mixed')
  for (const body of ['first', 'held', 'last']) channel.sendToQueue('mixed', Buffer.from(body))
  await channel.waitForConfirms()
  const [first, held] = [await channel.get('mixed'), await channel.get('mixed')]
  channel.nack(first)
  await channel.checkQueue('mixed')
  const effects = await api.dryRun(...request)
  channel.nack(held)
  await channel.checkQueue('mixed')

  await api.confirmed(effects, ...request)

  const bodies = async () => (await api.must('GET', '/queues/%2F/mixed/messages')).items.map(({ payload }) => payload)
  await expect.poll(bodies, SETTLED).toEqual(['held'])
})

test.each([
  ['DELETE', '/connections/username/kim', undefined],
  ['POST', '/users/bulk-delete', { users: ['kim'] }],
])('%s %s names the connection, and the messages of its exclusive queue', async (...request) => {
  await addUser('kim')
  const channel = await openChannel('kim')
  const { queue } = await channel.assertQueue('', { exclusive: true })
  await publish(channel, '', queue, 2)

  const effects = await api.dryRun(...request)

  expect(effects).toMatchObject({ totals: { lost: 2 }, connections: [{ user: 'kim' }] })
  expect(await lengthOf(queue)).toBe(2)
  expect((await api.confirmed(effects, ...request)).status).toBe(204)
  await expect.poll(() => lengthOf(queue), SETTLED).toBeUndefined()
})

test("a dry run needs the action's permission", async () => {
  await addUser('reader', { configure: '', write: '', read: '.*' })
  await api.must('PUT', '/queues/%2F/guarded', {})
  await api.must('PUT', '/exchanges/%2F/guarded', { type: 'direct' })
  const { send } = dryRunClient(broker, 'reader')

  for (const path of ['/queues/%2F/guarded', '/exchanges/%2F/guarded', '/vhosts/%2F', '/users/guest']) {
    expect((await send('DELETE', `/dry-run${path}`)).status, path).toBe(401)
  }
})

test('a dry run or a confirmation is refused wherever it would be ignored', async () => {
  await api.must('PUT', '/queues/%2F/stays', {})
  const header = { 'x-warren-confirmation': 'x' }

  expect((await api.send('PUT', '/dry-run/queues/%2F/never', {})).status).toBe(404)
  expect((await api.send('DELETE', '/confirmed/queues/%2F/stays')).status).toBe(400)
  expect((await api.send('DELETE', '/confirmed/queues/%2F/stays', undefined, header)).status).toBe(400)
  expect((await api.send('DELETE', '/queues/%2F/stays', undefined, header)).status).toBe(400)
  expect([await lengthOf('never'), await lengthOf('stays')]).toEqual([undefined, 0])
})
