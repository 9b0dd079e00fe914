// A tool imports a policy of RabbitMQ, reads it back, and writes it again.
import { stringifyJson } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

const QUEUES = [
  { vhost: '/', name: 'q' },
  { vhost: '/', name: 'qq', arguments: { 'x-queue-type': 'quorum', 'x-overflow': 'drop-head' } },
]
const LIMIT = { 'delivery-limit': 3 }
const OLD_NODES = { 'ha-mode': 'nodes', 'ha-params': ['rabbit@old1', 'rabbit@old2'] }
const RULE = { pattern: '^q', 'apply-to': 'queues', priority: 0 }
const policy = (definition) => ({ vhost: '/', name: 'p', ...RULE, definition })

function cluster() {
  const node = new FakeNode()
  foundCluster(node)
  const metadata = () => node.running.metadata
  const warningsOf = async (...request) => {
    const { reply, rows } = await run(node, ...request)
    expect(reply).toEqual({ kind: 'ok' })
    return rows.map(({ warning }) => warning)
  }
  return {
    node,
    metadata,
    load: (document) => warningsOf('import_definitions', [stringifyJson({ queues: QUEUES, ...document })]),
    write: (definition, command = 'set_policy') =>
      warningsOf(command, ['p', '^q', JSON.stringify(definition)], { options: { 'apply-to': 'queues' } }),
    exported: async () => JSON.parse((await run(node, 'export_definitions')).rows.map(({ part }) => part).join('')),
    settings: () => metadata().queue('/', 'q').settings,
    stored: () => metadata().policy('/', 'p').definition,
    findings: async () => (await run(node, 'attention')).rows.filter(({ type }) => type === 'policy_discards_messages'),
  }
}

const CASES = [
  ['delivery-limit', LIMIT, { deliveryLimit: undefined }, { ...LIMIT, 'dead-letter-strategy': 'at-most-once' }],
  [
    'ha-mode: nodes',
    OLD_NODES,
    { mirroring: expect.objectContaining({ mode: 'exactly', count: 2 }) },
    { 'ha-mode': 'exactly', 'ha-params': 2 },
  ],
]

describe.each(CASES)('a policy with %s', (_, definition, meaning, translation) => {
  const file = { rabbit_version: '3.13.7', policies: [policy(definition)] }

  test('is stored as it was given, and writing or importing it again changes nothing', async () => {
    const { load, write, stored, settings, metadata } = cluster()
    expect(await load(file)).toHaveLength(1)
    expect(stored()).toEqual(definition)
    const before = metadata().policy('/', 'p')

    expect(await write(definition)).toEqual([])
    await load({ ...file, rabbit_version: '3.13.8' })
    await load({ policies: file.policies })

    expect(metadata().policy('/', 'p')).toBe(before)
    expect(settings()).toMatchObject(meaning)
  })

  test('keeps its meaning when its export is imported', async () => {
    const [source, target] = [cluster(), cluster()]
    await source.load(file)

    await target.load(await source.exported())

    expect(target.settings()).toMatchObject(meaning)
  })

  test('that an old release has translated keeps its meaning when a tool writes the original', async () => {
    const { load, write, stored, settings, metadata } = cluster()
    await load({ policies: [policy(translation)] })
    expect(metadata().policy('/', 'p').origin).toBeUndefined()

    await write(definition)
    expect(stored()).toEqual(definition)
    expect(settings()).toMatchObject(meaning)
  })
})

describe('delivery-limit, added to an imported policy (ORIGIN-1)', () => {
  const LENGTH = { 'max-length': 7 }
  const BOTH = { ...LIMIT, ...LENGTH }
  const APPLIED = { messagesMax: 7, deliveryLimit: undefined }
  const parameter = { vhost: '/', name: 'p', component: 'operator_policy', value: { ...RULE, definition: LENGTH } }
  const file = { rabbit_version: '3.13.7', policies: [policy(LENGTH)] }

  test.each([
    ['set_policy', file],
    ['set_operator_policy', { rabbit_version: '3.13.7', parameters: [parameter] }],
  ])('by %s, leaves the other keys in effect, also after an export and import', async (command, document) => {
    const [source, target] = [cluster(), cluster()]
    await source.load(document)

    expect(await source.write(BOTH, command)).toEqual([])
    await target.load({ ...(await source.exported()), users: [] })

    expect(source.settings()).toMatchObject(APPLIED)
    expect(target.settings()).toMatchObject(APPLIED)
    expect(await source.findings()).toHaveLength(1)
  })

  test('by a file without a release, leaves the other keys in effect', async () => {
    const { load, settings } = cluster()
    await load(file)

    expect(await load({ policies: [policy(BOTH)] })).toEqual([])

    expect(settings()).toMatchObject(APPLIED)
  })

  test('by a file that states the origin, has the meaning of that release and is reported', async () => {
    const { load, settings } = cluster()
    await load(file)

    const warnings = await load({ policies: [{ ...policy(BOTH), origin: { rabbitmq_version: '3.13' } }] })

    expect(warnings).toEqual([expect.stringContaining('no longer applies to classic queues')])
    expect(settings().messagesMax).toBeUndefined()
  })
})

test('an operator policy keeps its meaning through a rewrite and an export', async () => {
  const [source, target] = [cluster(), cluster()]
  const parameter = { vhost: '/', name: 'p', component: 'operator_policy', value: { ...RULE, definition: LIMIT } }
  await source.load({ rabbit_version: '4.2.5', parameters: [parameter] })
  await source.write(LIMIT, 'set_operator_policy')
  const exported = await source.exported()

  expect(exported.parameters).toEqual([{ ...parameter, origin: { rabbitmq_version: '4.2' } }])
  expect(await target.load({ ...exported, users: [] })).toEqual([])
  expect(target.settings().deliveryLimit).toBeUndefined()
  expect(target.metadata().queue('/', 'qq').settings.deliveryLimit).toBe(3)
})

test.each([
  ['4.2'],
  [{ rabbitmq_version: 4.2 }],
  [{ rabbitmq_version: 'new' }],
  [{ rabbit_version: '4.2' }],
  [{ foreign_nodes: 1 }],
])('the origin %j is refused', async (origin) => {
  const { node, metadata } = cluster()
  const { reply } = await run(node, 'import_definitions', [
    JSON.stringify({ policies: [{ ...policy(LIMIT), origin }] }),
  ])

  expect(reply).toMatchObject({ kind: 'error', text: expect.stringContaining('"origin" must be') })
  expect(metadata().policy('/', 'p')).toBeUndefined()
})

test.each([
  [LIMIT, []],
  [{ ...LIMIT, 'max-length': 5 }, [['/: q', 'max-length']]],
  [{ 'delivery-limit': -1, 'message-ttl': 5 }, [['/: q', 'message-ttl']]],
  [{ 'max-in-memory-length': 1, 'max-length': 5 }, [['/: q', 'max-length']]],
  [{ ...LIMIT, expires: 5, 'dead-letter-exchange': 'x' }, [['/: q', 'expires']]],
  [{ overflow: 'reject-publish', 'max-length': 5 }, [['/: qq', 'overflow']]],
  [{ ...LIMIT, 'dead-letter-exchange': 'x' }, []],
  [{ 'delivery-limit': -1 }, []],
  [{ 'message-ttl': 5 }, []],
])('the policy %j has the findings %j, and none once it is imported', async (definition, expected) => {
  const { load, findings } = cluster()
  await load({ policies: [policy(definition)] })
  expect((await findings()).map(({ object, facts }) => [object, facts.key])).toEqual(expected)

  await load({ rabbit_version: '4.2.5', policies: [policy(definition)] })
  expect(await findings()).toEqual([])
})

test('a shovel that is written again with its keys in another order is unchanged', async () => {
  const { node, load, metadata } = cluster()
  const value = { 'src-uri': 'amqp://', 'src-queue': 'q', 'dest-uri': 'amqp://', 'dest-queue': 'qq' }
  await load({ parameters: [{ vhost: '/', component: 'shovel', name: 's', value }] })
  const shovel = () => metadata().parameter({ component: 'shovel', vhost: '/', name: 's' })
  const before = shovel()

  const reordered = JSON.stringify(Object.fromEntries(Object.entries(value).reverse()))
  expect((await run(node, 'set_parameter', ['shovel', 's', reordered])).reply).toMatchObject({ kind: 'ok' })

  expect(shovel()).toBe(before)
})
