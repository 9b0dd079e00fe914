import type { QueueName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

const USER = { name: 'app', password_hash: '', hashing_algorithm: 'rabbit_password_hashing_sha256' }
const QUEUE = { vhost: '/', durable: true, auto_delete: false, arguments: {} }
const POLICY = { vhost: '/', priority: 0, 'apply-to': 'queues' }

/** Of these releases: what they write, and how. */
const RELEASES = {
  '3.8': {
    rabbit_version: '3.8.2',
    users: [{ ...USER, tags: 'administrator,monitoring' }],
    vhosts: [{ name: '/' }],
    policies: [{ ...POLICY, name: 'ha', pattern: '^q', definition: { 'ha-mode': 'all', 'queue-mode': 'lazy' } }],
    queues: [{ ...QUEUE, name: 'q' }],
  },
  '4.2': {
    rabbitmq_version: '4.2.1',
    product_name: 'RabbitMQ',
    rabbitmq_definition_format: 'cluster',
    original_cluster_name: 'shop',
    users: [{ ...USER, tags: ['administrator', 'monitoring'], limits: {} }],
    vhosts: [{ name: '/', limits: [], metadata: { description: '', tags: [], default_queue_type: 'quorum' } }],
    global_parameters: [{ name: 'cluster_tags', value: { region: 'eu' } }],
    policies: [
      { ...POLICY, name: 'limit', pattern: '^q', 'apply-to': 'quorum_queues', definition: { 'delivery-limit': -1 } },
    ],
    queues: [
      { ...QUEUE, name: 'q', type: 'classic', arguments: { 'x-queue-type': 'classic', 'x-queue-version': 2 } },
      { ...QUEUE, name: 'three', type: 'quorum' },
      { ...QUEUE, name: 'log', type: 'stream', arguments: { 'x-queue-type': 'stream' } },
    ],
  },
} as const

async function step(name: 'plan' | 'start', definitions: object, vhost = '/') {
  const node = new FakeNode()
  foundCluster(node, { members: ['a'] })
  const before = node.running.metadata.hash()
  const { reply } = await run(node, 'migrate', [name], { vhost, options: { definitions: JSON.stringify(definitions) } })
  return { reply, metadata: node.running.metadata, isChanged: node.running.metadata.hash() !== before }
}

test('a file of an old release is planned without a change, and taken over', async () => {
  const planned = await step('plan', RELEASES['3.8'])
  const kinds = [{ what: 'mirrored classic queues', count: 1 }]
  expect(planned).toMatchObject({
    reply: { value: { defined: null, plan: { version: '3.8.2', obstacles: [], kinds: expect.any(Array) } } },
    isChanged: false,
  })
  expect(planned.reply).toMatchObject({
    value: { plan: { kinds: expect.arrayContaining([expect.objectContaining(kinds[0])]) } },
  })
  const { reply, metadata } = await step('start', RELEASES['3.8'])
  expect(reply).toMatchObject({ value: { defined: 1 } })
  expect([...metadata.users()].find(({ name }) => name === 'app')?.tags).toEqual(['administrator', 'monitoring'])
  expect([...metadata.policies()].map(({ definition }) => definition)).toEqual([
    { 'ha-mode': 'all', 'queue-mode': 'lazy' },
  ])
})

test.each([
  ['4.2.5', ['classic'], 1_800_000, 0],
  ['4.3.0', ['classic'], 1_800_000, 1],
  ['4.4.1', ['quorum', 'stream'], 1_800_000, 1],
  ['4.4.1', ['quorum'], 1_800_000, 0],
  ['4.4.1', ['classic'], 'infinity', 0],
])(
  'the plan for %s with the queues %j and consumer_timeout = %s reports %i timeouts',
  async (version, types, timeout, count) => {
    const node = new FakeNode()
    foundCluster(node, { members: ['a'] })
    node.environment = () => ({ consumer_timeout: timeout })
    const queues = types.map((type) => ({ ...QUEUE, name: type, type }))
    const definitions = JSON.stringify({ rabbitmq_version: version, vhosts: [{ name: '/' }], queues })

    const { reply } = await run(node, 'migrate', ['plan'], { vhost: '/', options: { definitions } })

    const reported = reply.value.plan.differences.filter(({ means }) => means.includes('consumer_timeout = infinity'))
    expect(reported).toHaveLength(count)
  },
)

test('of RabbitMQ 4 queues and streams keep their type, and what has no effect is named', async () => {
  const { reply, metadata } = await step('start', RELEASES['4.2'])
  expect(reply).toMatchObject({
    value: {
      defined: 3,
      plan: {
        cluster: 'shop',
        obstacles: [],
        differences: [
          { kind: 'limit', vhost: '/', means: expect.stringContaining('20 deliveries') },
          { kind: 'vhost', name: '/' },
        ],
      },
    },
  })
  const queue = (name: string) => metadata.queue('/' as VhostName, name as QueueName)
  expect(queue('three')?.arguments).toMatchObject([{ name: 'x-queue-type', value: { value: 'quorum' } }])
  expect([queue('q')?.name, queue('log')?.settings.type]).toEqual(['q', 'stream'])
})

test('policies of RabbitMQ 4 are for the queues that they were for', async () => {
  const policy = (name: string, target: string, definition: object) => {
    return { ...POLICY, name, pattern: name.slice(0, 1), 'apply-to': target, definition }
  }
  const queues = ['a', 'b', 'c'].flatMap((name) =>
    ['classic', 'quorum'].map((type) => ({ ...QUEUE, name: `${name}${type.length}`, type })),
  )
  const policies = [
    policy('a-classic', 'classic_queues', { 'max-length': 5, 'queue-leader-locator': 'balanced' }),
    policy('a-quorum', 'quorum_queues', { 'message-ttl': 5, 'target-group-size': 3 }),
    policy('b', 'queues', { 'max-length': 5, 'delivery-limit': 3 }),
    policy('c', 'queues', { 'max-length': 5, 'queue-leader-locator': 'balanced' }),
  ]
  const { metadata } = await step('start', { rabbitmq_version: '4.2.5', queues, policies })
  const found = [...metadata.queues()].map(({ name, settings, policy }) => `${name[0]} ${settings.type}: ${policy}`)
  expect(found).toEqual([
    ...['a classic: a-classic', 'a quorum: a-quorum', 'b classic: undefined', 'b quorum: b'],
    ...['c classic: c', 'c quorum: c'],
  ])
})

test('an operator policy loses keys that are unknown, and limits the type of queue that it names', async () => {
  const limiting = (name: string, pattern: string) => {
    const definition = { 'max-length': 5, 'target-group-size': 3, 'queue-colour': 'red' }
    const value = { pattern, 'apply-to': 'quorum_queues', priority: 0, definition }
    return { component: 'operator_policy', vhost: 'new', name, value }
  }
  const { reply, metadata } = await step('start', {
    vhosts: [{ name: 'new' }],
    queues: ['classic', 'quorum'].map((type) => ({ ...QUEUE, vhost: 'new', name: type, type })),
    parameters: [limiting('narrow', '^quorum'), limiting('wide', '')],
  })
  const differences = [
    { name: 'narrow', isLeftOut: false },
    { name: 'wide', isLeftOut: false, means: expect.stringContaining('queue-colour') },
  ]
  expect(reply).toMatchObject({ value: { plan: { obstacles: [], differences } } })
  expect([...metadata.queues()].map(({ settings }) => settings.messagesMax)).toEqual([undefined, 5])
})

test('an operator policy is taken as rabbitmqctl 3.10 writes it', async () => {
  const value = { pattern: '', 'apply-to': 'queues', priority: 0, definition: [['max-length', 5]] }
  const parameters = [{ component: 'operator_policy', vhost: '/', name: 'cap', value }]
  const { metadata } = await step('start', { queues: [{ ...QUEUE, name: 'q' }], parameters })
  expect([...metadata.queues()].map(({ settings }) => settings.messagesMax)).toEqual([5])
})

test('exchanges that a broker makes itself stand in no way', async () => {
  const binding = { vhost: '/', destination: 'q', destination_type: 'queue', routing_key: '#', arguments: {} }
  const { reply } = await step('start', {
    queues: [{ ...QUEUE, name: 'q' }],
    exchanges: [{ ...QUEUE, name: 'amq.rabbitmq.log', type: 'topic', internal: true }],
    bindings: ['amq.rabbitmq.log', 'amq.topic'].map((source) => ({ ...binding, source })),
  })
  const differences = [{ name: 'amq.rabbitmq.log to q', isLeftOut: true }]
  expect(reply).toMatchObject({ value: { defined: 1, plan: { obstacles: [], differences } } })
})

test('the export of a single vhost goes to the vhost that it is of, or that is named', async () => {
  const { vhost: _vhost, ...queue } = { ...QUEUE, name: 'q' }
  const named = await step('start', { original_vhost_name: 'shop', metadata: { description: 'ours' }, queues: [queue] })
  expect(named.metadata.queue('shop' as VhostName, 'q' as QueueName)).toBeDefined()
  const given = await step('start', { rabbit_version: '3.10.8', queues: [queue] }, 'other')
  expect(given.metadata.queue('other' as VhostName, 'q' as QueueName)).toBeDefined()
})

test('what is no file of definitions is refused', async () => {
  expect((await step('start', { hello: 1 })).reply).toMatchObject({ text: 'Error:\nthe file has no definitions' })
  expect((await step('start', [])).reply).toMatchObject({ text: expect.stringContaining('Failed to deserialise') })
})
