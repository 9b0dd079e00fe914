// How a definitions file is read. The expected results are those of RabbitMQ 4.2.5, unless a test says otherwise.
import { type QueueName, stringifyJson, type UserName, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { beforeEach, describe, expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

let node: FakeNode
beforeEach(() => {
  node = new FakeNode()
  foundCluster(node)
})

/** Returns the warnings. */
async function imported(document: object): Promise<readonly unknown[]> {
  const { reply, rows } = await run(node, 'import_definitions', [stringifyJson(document)])
  expect(reply).toEqual({ kind: 'ok' })
  return rows.map((row) => (row as { readonly warning: string }).warning)
}

async function exportedText(): Promise<string> {
  const { rows } = await run(node, 'export_definitions')
  return rows.map((row) => (row as { readonly part: string }).part).join('')
}

function queue(name: string, vhost = '/'): QueueRecord | undefined {
  return node.running.metadata.queue(vhost as VhostName, name as QueueName)
}

const QUEUE = { vhost: '/', name: 'q' }
const POLICY = { vhost: '/', name: 'p', pattern: '', definition: { 'max-length': 1 } }
const BINDING = { vhost: '/', source: 'amq.headers', destination: 'q', destination_type: 'queue', routing_key: '' }
const QUORUM_QUEUE = { vhost: '/', name: 'qq', arguments: { 'x-queue-type': 'quorum' } }

test('a plain password is hashed, and importing it again changes nothing', async () => {
  const users = [{ name: 'app', password: 'secret', tags: 'management' }]
  await imported({ users })
  const user = node.running.metadata.user('app' as UserName)
  expect(node.verifyPassword(user?.passwordHash ?? '', 'secret')).toBe(true)
  await imported({ users })
  expect(node.running.metadata.user('app' as UserName)).toBe(user)
})

test('queues and exchanges are durable unless the file says otherwise', async () => {
  await imported({
    queues: [QUEUE, { ...QUEUE, name: 'text', durable: 'false', arguments: [] }],
    exchanges: [{ ...QUEUE, type: 'topic' }],
  })
  expect(JSON.parse(await exportedText())).toMatchObject({
    queues: [{ durable: true }, { durable: false }],
    exchanges: [{ durable: true }],
  })
})

test('an import does not bind the queue of retained MQTT messages', async () => {
  const name = 'amq.mqtt.retained'
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: true }
  const declaration = { kind: 'declareQueue', vhost: '/', name, ...flags, arguments: [], leader: node.id, mirrors: [] }
  expect(await node.running.propose(declaration)).toMatchObject({ ok: true })
  expect(await imported({ bindings: [{ ...BINDING, destination: name }] })).toEqual([expect.stringMatching(/reserved/)])
  const destination = { kind: 'queue', name }
  const binding = { kind: 'bind', vhost: '/', source: 'amq.fanout', destination, routingKey: '', arguments: [] }
  expect(await node.running.propose(binding)).toMatchObject({ error: { kind: 'reservedPrefix' } })
})

test.each([
  ["the broker's exchange for scheduled messages is not exported", 'x-delayed-message', 0],
  ["a user's exchange that is named warren.scheduled is exported", 'direct', 1],
])('%s, and the same holds for its bindings', async (_title, type, count) => {
  const name = 'warren.scheduled'
  await imported({
    queues: [QUEUE],
    exchanges: [{ vhost: '/', name, type, internal: true, arguments: { 'x-delayed-type': 'direct' } }],
    bindings: [
      { ...BINDING, source: name },
      { ...BINDING, destination: name, destination_type: 'exchange' },
    ],
  })
  const { exchanges, bindings } = JSON.parse(await exportedText())
  expect([exchanges.length, bindings.length]).toEqual([count, 2 * count])
})

test('a queue without a type gets the default of its vhost, or else that of the node', async () => {
  node.settings.defaultQueueType = 'quorum'
  await imported({
    vhosts: [
      { name: 'classic', metadata: { default_queue_type: 'classic' } },
      { name: 'unset', metadata: { default_queue_type: 'undefined' } },
    ],
    queues: ['classic', 'unset'].map((vhost) => ({ ...QUEUE, vhost })),
  })
  expect([queue('q', 'classic')?.settings.type, queue('q', 'unset')?.settings.type]).toEqual(['classic', 'quorum'])
})

test("Warren's export restores a classic queue in a vhost whose default has become quorum", async () => {
  await imported({ queues: [QUEUE] })
  await imported({ vhosts: [{ name: '/', metadata: { default_queue_type: 'quorum' } }] })
  const document = JSON.parse(await exportedText())
  node = new FakeNode()
  foundCluster(node)
  await imported(document)
  await imported({ queues: [{ ...QUEUE, name: 'new' }] })
  expect([queue('q')?.settings.type, queue('new')?.settings.type]).toEqual(['classic', 'quorum'])
})

test('64-bit integers keep their digits through import and export', async () => {
  const id = 9007199254740993n
  await imported({
    queues: [QUEUE],
    bindings: [{ ...BINDING, arguments: { id } }],
    global_parameters: [{ name: 'g', value: { id } }],
  })
  expect((await exportedText()).match(/"id":9007199254740993\b/g)).toHaveLength(2)
})

test('vhost metadata is imported, updated and exported', async () => {
  await imported({ vhosts: [{ name: 'v', description: 'first', tags: 'a, b' }] })
  await imported({ vhosts: [{ name: 'v', metadata: { description: 'second', protected_from_deletion: true } }] })
  expect(JSON.parse(await exportedText()).vhosts).toEqual([
    { name: '/' },
    { name: 'v', metadata: { description: 'second', tags: ['a', 'b'], protected_from_deletion: true } },
  ])
})

test('objects that RabbitMQ skips are skipped and reported', async () => {
  await imported({ queues: [QUEUE] })
  const warnings = await imported({
    queus: [QUEUE],
    queues: [
      { ...QUEUE, durable: false },
      { ...QUEUE, name: 'amq.gen-1' },
    ],
    exchanges: ['', 'amq.topic', 'amq.mine'].map((name) => ({ vhost: '/', name, type: 'topic' })),
    bindings: [
      { ...BINDING, source: '', routing_key: 'q' },
      { ...BINDING, destination: 'amq.gen-1' },
    ],
  })
  expect(warnings).toEqual([
    '"queus" is skipped: unknown section. Did you mean "queues"?',
    "queue 'q' in vhost '/': not changed: it exists with other properties or arguments",
    "queue 'amq.gen-1' in vhost '/': skipped: names that begin with 'amq.' are reserved",
    "exchange 'amq.mine' in vhost '/': skipped: names that begin with 'amq.' are reserved",
    expect.stringContaining("binding from 'amq.headers' to 'amq.gen-1' in vhost '/': skipped"),
  ])
})

test('an export is restored although it has a password hash that cannot be used', async () => {
  const users = [{ name: 'app', password_hash: 'password', tags: [] }]
  expect(await imported({ rabbit_version: '4.2.5', users })).toEqual([expect.stringContaining('cannot log in')])
  expect(await imported({ product_name: 'Warren', users })).toEqual([expect.stringContaining('cannot log in')])
})

test('an export of Warren is restored although it binds a queue with a reserved name', async () => {
  const names = ['amq.gen-1', 'amq.mine']
  const warnings = await imported({
    product_name: 'Warren',
    queues: names.map((name) => ({ ...QUEUE, name })),
    bindings: names.map((destination) => ({ ...BINDING, destination })),
  })
  expect(warnings).toEqual([expect.stringContaining("queue 'amq.mine'"), expect.stringContaining("to 'amq.mine'")])
  expect(JSON.parse(await exportedText()).bindings).toMatchObject([{ destination: 'amq.gen-1' }])
})

test('a null password or password hash counts as absent', async () => {
  await imported({ users: [{ name: 'first', password: 'secret', password_hash: null, tags: [] }] })
  const hash = Buffer.alloc(36).toString('base64')
  await imported({ users: [{ name: 'second', password: null, password_hash: hash, tags: [] }] })
  const hashOf = (name: string) => node.running.metadata.user(name as UserName)?.passwordHash
  expect([hashOf('first'), hashOf('second')]).toEqual([node.hashPassword('secret'), hash])
})

test('a binding from the event exchange enables that exchange', async () => {
  await imported({ queues: [QUEUE], bindings: [{ ...BINDING, source: 'amq.rabbitmq.event' }] })
  expect(JSON.parse(await exportedText()).bindings).toMatchObject([{ source: 'amq.rabbitmq.event' }])
})

test('the later of two entries for one user applies (RabbitMQ fails)', async () => {
  await imported({ users: ['first', 'second'].map((tags) => ({ name: 'app', tags })) })
  expect(node.running.metadata.user('app' as UserName)?.tags).toEqual(['second'])
})

test.each<[object, string]>([
  [{ policies: [{ ...POLICY, name: undefined }] }, `entry 1 of "policies" in vhost '/': "name" is missing`],
  [{ policies: [{ ...POLICY, pattern: undefined }] }, `policy 'p' in vhost '/': "pattern" is missing`],
  [{ policies: [{ ...POLICY, priority: 99999999999999999n }] }, "policy 'p' in vhost '/': priority must be an integer"],
  [{ users: [{ name: 'u', password_hash: 'my_secret', tags: [] }] }, `user 'u': "password_hash" is not a salted hash`],
  [{ users: [{ name: 'u', password: 'a', password_hash: '', tags: [] }] }, 'cannot be combined'],
  [{ users: [{ name: 'u', password: 'a' }] }, `user 'u': "tags" is missing`],
  [{ users: [{ name: 'u', tags: [], limits: { 'max-connections': 'x' } }] }, 'max-connections should be a number'],
  [{ permissions: [{ user: 'guest', vhost: '/', configure: '' }] }, `of user 'guest' in vhost '/': "write" is missing`],
  [{ vhosts: [{ name: 'w', metadata: { default_queue_type: 'x' } }] }, `vhost 'w': "default_queue_type" must be`],
  [{ parameters: [{ ...QUEUE, component: 'shovel', value: { 'dest-url': '' } }] }, "shovel parameter 'q' in vhost"],
  [{ parameters: [{ ...QUEUE, component: 'other', value: {} }] }, 'component other not found'],
  [{ queues: [{ name: 'q' }] }, `queue 'q': "vhost" is missing`],
  [{ queues: [{ ...QUEUE, durable: 1 }] }, '"durable" must be true or false'],
  [{ queues: [{ ...QUEUE, name: 'q'.repeat(256) }] }, 'queue name must not be longer than 255 bytes'],
  [{ exchanges: [QUEUE] }, `exchange 'q' in vhost '/': "type" is missing`],
  [{ bindings: [{ ...BINDING, destination_type: 'q' }] }, `binding from 'amq.headers' to 'q' in vhost '/': "dest`],
  [{ queues: {} }, '"queues" must be an array'],
  [{ queues: ['q'] }, 'entry 1 of "queues" must be an object'],
])('an invalid object is named, and nothing is imported (%#)', async (document, text) => {
  const before = node.running.metadata.hash()
  const whole = stringifyJson({ users: [{ name: 'valid', tags: [] }], ...document })
  const { reply } = await run(node, 'import_definitions', [whole])
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringContaining(text) })
  expect(node.running.metadata.hash()).toBe(before)
})

test('a comparison shows no password', async () => {
  const document = { users: ['guest', 'new'].map((name) => ({ name, password: 'secret', tags: [] })) }
  const { rows } = await run(node, 'compare_definitions', [stringifyJson(document)])
  expect(rows).toMatchObject([{ outcome: 'create' }, { outcome: 'change' }])
  expect(JSON.stringify(rows)).not.toContain('secret')
})

describe('delivery-limit', () => {
  const policy = { ...POLICY, 'apply-to': 'queues', definition: { 'delivery-limit': 3, 'max-length': 7 } }
  const limits = (name: string): unknown => [queue(name)?.settings.deliveryLimit, queue(name)?.settings.messagesMax]
  const sections = {
    policy: { policies: [policy] },
    'operator policy': { parameters: [{ vhost: '/', name: 'p', component: 'operator_policy', value: policy }] },
  }

  describe.each(Object.entries(sections))('in a %s', (_, section) => {
    test.each([
      ['4.2.5', undefined],
      ['3.10.8', undefined],
      ['3.9.29', 7],
    ])('of RabbitMQ %s is limited to quorum queues, and reported', async (rabbit_version, classicLength) => {
      const warnings = await imported({ rabbit_version, ...section, queues: [QUEUE, QUORUM_QUEUE] })
      expect(warnings[0]).toMatch(/'p' in vhost '\/': as in RabbitMQ .*classic queues/)
      expect([limits('q'), limits('qq')]).toEqual([
        [undefined, classicLength],
        [3, 7],
      ])
    })

    test("of Warren's own export gives classic queues the other keys", async () => {
      const origin = { rabbit_version: '3.13.7', product_name: 'Warren' }
      const warnings = await imported({ ...origin, ...section, queues: [QUEUE] })
      expect(warnings).toEqual([])
      expect(limits('q')).toEqual([undefined, 7])
    })
  })
})
