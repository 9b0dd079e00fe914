import { plainToTable } from '@warren/codec'
import { ok } from '@warren/kernel'
import { declareDroppedQueue, declareScheduleExchange, MQTT_RETAINED_QUEUE, SCHEDULE_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { answered, FakeCluster } from '../../test-support/fake-cluster.ts'
import { ClusterAccess } from './cluster-access.ts'
import { RestoreTargets } from './restore-targets.ts'

const HISTORY = 'amq.recent-history.x'
const COMPACTED = { stream: { compactionKey: 'key' } }
const APPEND = { mayAppend: true }
const USED = { messages: 1, bytes: 10 }
const limited = (limits: object) => ({ overflow: 'drop-head', ...limits })

/** A queue of the backup, with two messages of 10 bytes. */
function backedUp(fields = {}) {
  return {
    vhost: '/',
    name: 'q',
    durable: true,
    autoDelete: false,
    isStream: false,
    ready: 2,
    readyBytes: 20,
    arguments: [],
    restoreId: 'id',
    ...fields,
  }
}

/** The queue exists if it has `settings`. The vhost `/` has the exchange `taken`, and `policy` applies to new queues. */
function setUp({ rules = {}, settings = undefined, record = {}, target = {}, policy = {}, ...fields } = {}) {
  const cluster = new FakeCluster()
  const queue = backedUp(fields)
  if (settings !== undefined) Object.assign(cluster.declare(queue.name, settings), record)
  cluster.answers.inspect = () => answered({ messages: 0, bytes: 0, isClaimed: false, ...target })
  const { service } = cluster
  const { metadata } = service.dependencies
  const commands = []
  metadata.current.vhost = (name) => (name === '/' ? {} : undefined)
  metadata.current.exchange = (_, name) => (name === 'taken' ? {} : undefined)
  metadata.propose = (command, done) => {
    commands.push(command)
    Object.assign(cluster.declare(command.kind === 'declareQueue' ? command.name : SCHEDULE_QUEUE, policy), {
      arguments: [],
    })
    done(ok())
  }
  return { cluster, metadata, commands, queue, targets: new RestoreTargets(new ClusterAccess(service), rules) }
}

test.each([
  ['a missing queue', {}],
  ['a missing stream', { isStream: true }],
  ['a missing vhost that the definitions may add', { vhost: 'v', rules: { importsDefinitions: true } }],
  ['a missing schedule queue', { name: SCHEDULE_QUEUE }],
  ['the dropped messages of a queue that is named like an exchange', { name: 'amq.dropped.taken' }],
  ['the queue of an existing exchange', { name: 'amq.delayed.taken', settings: {} }],
  ['an empty compacted stream', { isStream: true, settings: COMPACTED }],
  ['retained messages that their leader merges', { name: MQTT_RETAINED_QUEUE, settings: {}, target: USED }],
  [
    'a queue that reaches its limits exactly',
    { settings: limited({ messagesMax: 3, messageBytesMax: 30 }), target: USED, rules: APPEND },
  ],
  ['an empty internal queue with a lower limit', { name: 'amq.dropped.q', settings: limited({ messagesMax: 1 }) }],
  ['too many bytes with --allow-overflow', { bytesMax: 1, rules: { mayOverflow: true } }],
])('the check accepts %s', async (_, options) => {
  const { targets, queue } = setUp(options)

  expect(await targets.check([queue])).toBe(0)
})

test.each([
  ['the vhost does not exist', { vhost: 'v' }],
  ['Declare the exchange first', { name: 'amq.transactions.x' }],
  ['Delete the exchange first', { name: 'amq.transactions.taken', rules: { importsDefinitions: true } }],
  ['is exclusive to a connection', { settings: {}, record: { exclusiveOwner: {} } }],
  ['is a stream, unlike in the backup', { settings: { stream: {} } }],
  ['is not a stream, unlike in the backup', { isStream: true, settings: {} }],
  ['compaction would replace', { isStream: true, settings: COMPACTED, target: USED }],
  ['20 bytes, and its max-length-bytes is 19', { bytesMax: 19 }],
  [
    '30 bytes, and its max-length-bytes is 29',
    { settings: limited({ messageBytesMax: 29 }), target: USED, rules: APPEND },
  ],
  [
    '3 messages, and its max-length is 2',
    { name: 'amq.dropped.q', settings: limited({ messagesMax: 2 }), target: USED, rules: APPEND },
  ],
])('the check refuses a queue with "%s"', async (text, options) => {
  const { targets, queue } = setUp(options)

  await expect(targets.check([queue])).rejects.toThrow(text)
})

test('a selection is suggested only if some queues could be restored', async () => {
  const { targets, queue } = setUp({ settings: {}, target: USED })

  await expect(targets.check([queue])).rejects.toThrow(/under another name\.$/)
  await expect(targets.check([queue, backedUp({ name: 'other' })])).rejects.toThrow('To restore only some queues')
})

test('a queue that this restore has claimed counts as resumed, and may have messages', async () => {
  const { cluster, targets, queue } = setUp({ settings: {}, target: { ...USED, isClaimed: true } })

  expect(await targets.check([queue])).toBe(1)
  expect(cluster.questions('inspect')).toEqual([{ uid: 1, restore: 'id' }])
})

test.each([
  [0, 1],
  [1, 0],
])('a history with %i messages gets %i claims', async (messages, claims) => {
  const { cluster, targets, queue } = setUp({ name: HISTORY, settings: {}, target: { messages } })

  await targets.reserve([queue])

  expect(cluster.questions('claim')).toHaveLength(claims)
})

test('a policy that limits a newly declared queue stops the restore before any claim', async () => {
  const { cluster, targets, queue } = setUp({ policy: limited({ messagesMax: 1 }) })

  await expect(targets.reserve([queue])).rejects.toThrow('its max-length is 1')
  expect(cluster.questions('claim')).toEqual([])
})

test('the queue of dropped messages is declared after its source, and like it', async () => {
  const { cluster, targets, queue, commands } = setUp()

  await targets.reserve([backedUp({ name: 'amq.dropped.q' }), queue])

  expect(commands).toEqual([expect.objectContaining({ name: 'q' }), declareDroppedQueue(cluster.queues.get(1))])
})

test('the schedule queue is declared once, through its exchange', async () => {
  const { targets, queue, commands } = setUp({ name: SCHEDULE_QUEUE })

  await targets.reserve([queue])

  expect(commands).toEqual([declareScheduleExchange('/')])
})

test.each([
  ['quorum', { priorities: 32 }],
  ['classic', undefined],
])('only a quorum queue is declared with default priorities: %s', async (type, defaults) => {
  const { targets, queue, commands } = setUp({
    arguments: plainToTable({ 'x-queue-type': type }),
    defaultPriorities: 32,
  })

  await targets.declare(queue)

  expect(commands[0].quorumDefaults).toEqual(defaults)
})

test('a queue of dropped messages is declared without its source', async () => {
  const { targets, queue, commands } = setUp({ name: 'amq.dropped.q' })

  await targets.declare(queue)

  expect(commands).toMatchObject([
    { name: 'amq.dropped.q', arguments: [{ name: 'x-expires' }, { name: 'x-expires-strategy' }] },
  ])
})

test('a queue that is deleted right after its declaration fails the restore', async () => {
  const { targets, queue, metadata } = setUp()
  metadata.propose = (_, done) => done(ok())

  await expect(targets.declare(queue)).rejects.toThrow('was deleted during the restore')
})
