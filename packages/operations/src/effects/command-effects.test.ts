import { fail } from '@warren/kernel'
import { declareDroppedQueue } from '@warren/model'
import { expect, test } from 'vitest'
import { actingUser, NO_QUORUM, OperatorCluster, STREAM, unwrap } from '../../test-support/operator-cluster.ts'
import { reportEffects } from '../registry/effects-report.ts'
import { effectsOfCommands } from './command-effects.ts'
import { checkNodeRemoval } from './removal-effects.ts'

const BACKLOG = { messagesReady: 10, messageBytesReady: 100 }

function policy(definition, fields = {}) {
  const rule = { vhost: '/', name: 'p', pattern: '^q$', applyTo: 'queues', priority: 0 }
  return { kind: 'setPolicy', ...rule, definition: JSON.stringify(definition), ...fields }
}

function withBacklog(numbers = {}, table = {}) {
  const cluster = new OperatorCluster()
  cluster.declare('q', table)
  cluster.statistics.set('q', { ...BACKLOG, ...numbers })
  return cluster
}

async function effectsOf(cluster, ...commands) {
  const hash = cluster.metadata.hash()
  const effects = reportEffects(unwrap(await effectsOfCommands(cluster.at('b'), commands)))
  expect(cluster.metadata.hash()).toBe(hash)
  return effects
}

function fates({ messages }) {
  return messages.map(({ object, fate, count, at_most }) => `${object.name} ${fate} ${at_most ? '<=' : ''}${count}`)
}

test.each([
  [{ 'max-length': 7 }, {}, ['q lost 3']],
  [{ 'max-length': 10, 'max-length-bytes': 100 }, {}, []],
  [{ 'max-length': 7 }, { messagesDelayed: 2 }, ['q lost 5']],
  [{ 'max-length': 12 }, { messagesUnacknowledged: 50 }, ['q lost <=48']],
  [{ 'max-length-bytes': 70 }, {}, ['q lost <=10']],
  [{ 'max-length': 7, 'retain-dropped': 1000 }, {}, ['q retained 3']],
  [{ 'max-length': 7, 'retain-dropped-bytes': 5 }, {}, ['q lost <=3', 'q retained 3']],
  [{ 'max-length': 7, overflow: 'reject-publish' }, {}, []],
  [{ 'message-ttl': 0 }, {}, []],
  [{ expires: 5 }, {}, ['q lost <=10']],
  [{ expires: 5 }, { consumers: 1 }, []],
  [{ expires: 5 }, { messagesReady: 0 }, []],
  [{ expires: 5, 'expires-strategy': 'when-empty' }, {}, []],
])('the policy %j on 10 messages and %j has the effects %j', async (definition, numbers, expected) => {
  expect(fates(await effectsOf(withBacklog(numbers), policy(definition)))).toEqual(expected)
})

test('the removal of an expiry strategy puts the messages at risk', async () => {
  const cluster = withBacklog()
  cluster.apply(policy({ expires: 5, 'expires-strategy': 'when-empty' }))

  expect(fates(await effectsOf(cluster, policy({ expires: 5 })))).toEqual(['q lost <=10'])
})

test.each([
  [7, ['it is full, and rejects publishes']],
  [11, []],
])('a rejecting limit of %i on 10 messages harms the queue with %j', async (max, reasons) => {
  const { objects } = await effectsOf(withBacklog(), policy({ 'max-length': max, overflow: 'reject-publish' }))

  expect(objects.map(({ reason }) => reason)).toEqual(reasons)
})

test.each([{ 'max-length-bytes': 5 }, { 'max-age': '5s' }])(
  'the retention %j is a loss only when it is new',
  async (rule) => {
    const cluster = withBacklog({ stream: { diskBytes: 100 } }, STREAM)
    expect(fates(await effectsOf(cluster, policy(rule)))).toEqual(['q lost <=10'])

    cluster.apply(policy(rule))
    expect(fates(await effectsOf(cluster, policy(rule, { priority: 1 })))).toEqual([])
  },
)

test.each([
  ['fanout', '', undefined, ['q dead_lettered 3']],
  ['topic', '#', undefined, ['q dead_lettered 3']],
  ['direct', 'k', 'k', ['q dead_lettered 3']],
  ['direct', 'k', 'other', ['q retained 3']],
  ['direct', 'k', undefined, ['q dead_lettered <=3', 'q retained <=3']],
  ['topic', '*', undefined, ['q dead_lettered <=3', 'q retained <=3']],
])('a %s dead-letter exchange bound with "%s", and the key %s, gives %j', async (type, bound, key, expected) => {
  const cluster = withBacklog()
  cluster.declareExchange('dlx', type)
  cluster.declare('dead')
  cluster.bind('dlx', 'dead', bound)

  const rule = { 'max-length': 7, 'dead-letter-exchange': 'dlx', 'dead-letter-routing-key': key }
  expect(fates(await effectsOf(cluster, policy(rule)))).toEqual(expected)
})

test.each([
  [0, ['q lost 3']],
  [1, ['q lost <=3', 'q retained 3']],
])('without a dead-letter target, a node that retains %i bytes gives %j', async (bytesMax, expected) => {
  const cluster = withBacklog()
  cluster.at('b').app.unroutableLimit = () => bytesMax

  expect(fates(await effectsOf(cluster, policy({ 'max-length': 7, 'dead-letter-exchange': 'missing' })))).toEqual(
    expected,
  )
})

/** The queue of dropped messages has 3 messages with 3,000 bytes. */
function withRetained(rule) {
  const cluster = withBacklog()
  cluster.apply(policy({ ...rule, 'dead-letter-exchange': 'missing' }))
  cluster.apply(declareDroppedQueue(cluster.queue('q')))
  cluster.statistics.set('amq.dropped.q', { messagesReady: 3, messageBytesReady: 3_000 })
  return cluster
}

test.each([
  [2_000, ['amq.dropped.q lost <=3']],
  [100_000, []],
])('the end of retain-dropped on a node that retains %i bytes gives %j', async (bytesMax, expected) => {
  const cluster = withRetained({ 'retain-dropped': 60_000 })
  cluster.at('b').app.unroutableLimit = () => bytesMax

  expect(fates(await effectsOf(cluster, policy({ 'dead-letter-exchange': 'missing' })))).toEqual(expected)
})

test.each([
  [32_000, ['amq.dropped.q lost <=3']],
  [1_600_000, []],
])('a storage limit of %i bytes gives %j for retained messages', async (bytes, expected) => {
  const value = JSON.stringify({ 'max-length-bytes': bytes })
  const limit = { kind: 'setParameter', component: 'vhost-limits', vhost: '/', name: 'limits', value }

  expect(fates(await effectsOf(withRetained({}), limit))).toEqual(expected)
})

test("dead-lettered messages that exceed their target's limit are a loss there", async () => {
  const cluster = withBacklog()
  cluster.declare('dead', { 'x-max-length': 1 })
  cluster.bind('amq.fanout', 'dead')

  const effects = await effectsOf(cluster, policy({ 'max-length': 7, 'dead-letter-exchange': 'amq.fanout' }))

  expect(fates(effects)).toEqual(['dead lost <=2', 'q dead_lettered 3'])
})

test('several commands are judged by their result', async () => {
  expect(fates(await effectsOf(withBacklog(), policy({ 'max-length': 5 }), policy({ 'max-length': 2 })))).toEqual([
    'q lost 8',
  ])
})

test('a queue whose leader does not respond has an unknown loss, not none', async () => {
  const cluster = withBacklog()
  cluster.unreachable.add('a')

  const effects = await effectsOf(cluster, policy({ 'max-length': 7 }))

  expect(effects).toMatchObject({ harmless: false, messages: [], unknown: [{ object: { name: 'q' } }] })
})

test('the consumers on a node that does not respond are unknown, not none', async () => {
  const cluster = withBacklog()
  cluster.apply({ kind: 'addUser', name: 'amy', passwordHash: '', tags: [] })
  const grant = { kind: 'setPermissions', user: 'amy', vhost: '/', configure: '', write: '', read: '.*' }
  cluster.apply(grant)
  expect((await effectsOf(cluster, { ...grant, read: '' })).unknown).toEqual([])

  cluster.unreachable.add('a')

  const { unknown } = await effectsOf(cluster, { ...grant, read: '' })
  expect(unknown).toMatchObject([{ text: expect.stringContaining('the consumers') }])
})

test('deleting an exchange names the queues and exchanges that use it', async () => {
  const cluster = withBacklog({}, { 'x-dead-letter-exchange': 'dlx' })
  cluster.declareExchange('dlx', 'fanout')
  cluster.declareExchange('front', 'direct', { 'alternate-exchange': 'dlx' })
  cluster.declare('dead')
  cluster.bind('dlx', 'dead')

  const { objects } = await effectsOf(cluster, { kind: 'deleteExchange', vhost: '/', name: 'dlx', ifUnused: false })

  expect(objects.map(({ object, change }) => `${object.name} ${change}`)).toEqual([
    'dlx deleted',
    'q harmed',
    'front harmed',
    'dead harmed',
  ])
})

test('deleting an upstream names the upstream queues that keep filling', async () => {
  const cluster = new OperatorCluster()
  const upstream = { component: 'federation-upstream', vhost: '/', name: 'far' }
  cluster.apply({ kind: 'setParameter', ...upstream, value: '{"uri":"amqp://far"}' })
  cluster.declareExchange('x', 'topic')
  cluster.apply(policy({ 'federation-upstream': 'far' }, { pattern: '^x$', applyTo: 'exchanges' }))

  const { summary } = await effectsOf(cluster, { kind: 'clearParameter', ...upstream })

  expect(summary).toEqual([
    expect.stringContaining("upstream 'far'"),
    expect.stringMatching(/'federation: x -> .*keeps filling/),
  ])
})

test('a limit that is already reached harms its vhost, and one that is not is harmless', async () => {
  const limit = (max) => ({
    kind: 'setParameter',
    component: 'vhost-limits',
    vhost: '/',
    name: 'limits',
    value: `{"max-queues":${max}}`,
  })

  expect((await effectsOf(withBacklog(), limit(1))).summary).toEqual([
    expect.stringContaining('new queues are refused'),
  ])
  expect((await effectsOf(withBacklog(), limit(2))).harmless).toBe(true)
})

test('without a quorum, the removal of a node names its queues and what is unknown', async () => {
  const cluster = new OperatorCluster()
  cluster.declare('only', {}, { leader: 'b' })
  cluster.unreachable.add('b').add('c')
  cluster.app.barrier = async () => fail(NO_QUORUM)

  const effects = await cluster.result(checkNodeRemoval, { node: 'rabbit@b' })

  expect(effects.objects).toContainEqual(
    expect.objectContaining({ object: { kind: 'queue', vhost: '/', name: 'only' } }),
  )
  expect(effects.unknown.map(({ object }) => object.name)).toEqual(['rabbit@a', 'only', 'rabbit@b', 'rabbit@c'])
})

test('the removal of a node names nothing in a vhost that the user may not see', async () => {
  const cluster = new OperatorCluster()
  cluster.addVhost('secret')
  cluster.declare('hidden', {}, { vhost: 'secret', leader: 'b' })

  const effects = await cluster.result(checkNodeRemoval, { node: 'rabbit@b' }, actingUser('u', 'monitoring'))

  expect(JSON.stringify(effects)).not.toMatch(/secret|hidden/)
  expect(effects.summary).toContain('Unknown: the effects in vhosts to which you have no access.')
})
