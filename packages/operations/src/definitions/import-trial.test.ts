import { gzipSync } from 'node:zlib'
import { fail } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { failure, NO_QUORUM, namesOf, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { compareDocument } from './compare-definitions.ts'
import { importDocument } from './import-definitions.ts'

const POLICY = { vhost: 'shop', name: 'p', pattern: '^pay', definition: { 'max-length': 10 } }
const EXCHANGE = { vhost: 'shop', name: 'x', type: 'fanout' }
const BINDING = { vhost: 'shop', source: 'x', destination: 'q', destination_type: 'queue' }
const FILE = {
  users: [{ name: 'guest', password: 'replaced', tags: ['administrator'] }],
  vhosts: [{ name: 'shop' }],
  policies: [POLICY],
  queues: [{ vhost: 'shop', name: 'q' }],
  exchanges: [EXCHANGE],
  bindings: [BINDING],
}

const packed = (...lines: unknown[]) =>
  `gzip:${gzipSync(lines.map((line) => JSON.stringify(line)).join('\n')).toString('base64')}`

test.each([
  [{ ...FILE, policies: [{ ...POLICY, pattern: '^(pay' }] }, "policy 'p' in vhost 'shop'"],
  [{ ...FILE, bindings: [{ ...BINDING, destination: 'none' }] }, "binding from 'x' to 'none' in vhost 'shop'"],
  [{ ...FILE, exchanges: [{ ...EXCHANGE, type: 'fanot' }] }, "exchange 'x' in vhost 'shop'"],
  [{ name: 'shop', version: '1.0.0' }, "not a definitions file: it has 'name', 'version'"],
  [{ Queues: FILE.queues }, 'Did you mean "queues"?'],
])('a damaged or unrelated file changes nothing, and its comparison is a refusal (%#)', async (document, text) => {
  const cluster = new OperatorCluster('a')
  const before = cluster.metadata.hash()

  expect(await cluster.run(importDocument, { document })).toMatchObject(failure('rejected', text))
  expect(cluster.metadata.hash()).toBe(before)
  expect((await cluster.result(compareDocument, { document })).totals.refuse).toBe(1)
})

test.each([{}, { _comment: 'none yet' }, { rabbit_version: '4.2.5' }, { explanation: '', limits: {}, queues: [] }])(
  'the file %j has no objects, and is accepted',
  async (document) => {
    expect(await new OperatorCluster('a').result(importDocument, { document })).toEqual([])
  },
)

describe("the exchange of a federation link in RabbitMQ's export", () => {
  const name = 'federation: x -> downstream:/:x B'
  const linkBindings = [
    { vhost: 'shop', source: 'x', destination: name, destination_type: 'exchange' },
    { ...BINDING, source: name },
  ]
  const document = { ...FILE, rabbit_version: '4.2.5', bindings: [...linkBindings, BINDING] }

  test.each([
    ['the HTTP API', [{ vhost: 'shop', name, type: 'x-federation-upstream' }]],
    ['rabbitmqctl', []],
  ])('by %s is skipped with its bindings', async (_, exchanges) => {
    const cluster = new OperatorCluster('a')

    const warnings = await cluster.result(importDocument, {
      document: { ...document, exchanges: [EXCHANGE, ...exchanges] },
    })

    expect(warnings).toEqual([expect.stringContaining(`skipped, with their bindings: '${name}'`)])
    expect(cluster.metadata.exchange('shop', name)).toBeUndefined()
    expect((await cluster.result(compareDocument, { document: FILE })).totals.create, 'other objects').toBe(0)
  })

  test('is imported from an export of Warren, on which it is a fanout exchange', async () => {
    const cluster = new OperatorCluster('a')
    const exchanges = [EXCHANGE, { ...EXCHANGE, name }]

    await cluster.result(importDocument, { document: { ...document, product_name: 'Warren', exchanges } })

    expect(cluster.metadata.exchange('shop', name)).toBeDefined()
  })
})

test('a flag that RabbitMQ has exported as "undefined" counts as absent', async () => {
  const cluster = new OperatorCluster('a')
  const exchanges = [{ ...EXCHANGE, durable: 'undefined', auto_delete: 'undefined' }]

  await cluster.result(importDocument, { document: { ...FILE, exchanges } })

  expect(cluster.metadata.exchange('shop', 'x')).toMatchObject({ durable: true, autoDelete: false })
})

test('a file may bind objects that exist already', async () => {
  const cluster = new OperatorCluster('a')
  await cluster.result(importDocument, { document: { ...FILE, bindings: [] } })

  await cluster.result(importDocument, { document: { bindings: [BINDING] } })

  expect([...cluster.metadata.bindings('shop')]).toContainEqual(expect.objectContaining({ source: 'x' }))
})

test("the check applies the node's rules for proposals", async () => {
  const cluster = new OperatorCluster('a')
  const refuseExchanges = (command, done, { propose }) =>
    command.kind === 'declareExchange'
      ? done(fail({ kind: 'refusedByConfiguration', text: 'no' }))
      : propose(command, done)
  cluster.app.proposalRules = () => ({ filters: [refuseExchanges], countsAllVhosts: false })

  expect(await cluster.run(importDocument, { document: FILE })).toMatchObject(failure('rejected', "exchange 'x'"))
  expect(cluster.metadata.vhost('shop')).toBeUndefined()
})

test('the error of an interrupted import says what was applied', async () => {
  const cluster = new OperatorCluster('a')
  cluster.failures.set('declareExchange', NO_QUORUM)

  expect(await cluster.run(importDocument, { document: FILE })).toEqual(
    failure('unavailable', 'Applied: users (1 of 1), vhosts (1 of 1), policies (1 of 1), queues (1 of 1). This object'),
  )
})

describe('packed files', () => {
  const { bindings, ...first } = FILE

  test('may depend on earlier files and parts', async () => {
    const cluster = new OperatorCluster('a')
    const document = packed('a.json', first, { queues: [{ vhost: 'shop', name: 'r' }] }, 'b.json', { bindings })

    await cluster.result(importDocument, { document })

    expect(namesOf(cluster.metadata.queues('shop'))).toEqual(['q', 'r'])
  })

  test.each([
    [packed('a.json', first, 'b.json', { bindings: [{ ...BINDING, source: 'none' }] }), "b.json: binding from 'none'"],
    [packed('a.json', first, 'b.json', { queues: 5 }), 'b.json: "queues" must be an array'],
    [packed(first), 'do not begin with the name of a file'],
    ['gzip:AAAA', 'damaged'],
  ])('change nothing if one is damaged (%#)', async (document, text) => {
    const cluster = new OperatorCluster('a')

    expect(await cluster.run(importDocument, { document })).toMatchObject(failure('rejected', text))
    expect(cluster.metadata.vhost('shop')).toBeUndefined()
  })
})

test.each([
  [{}, true],
  [{ password_hash: null }, true],
  [{ password_hash: '' }, false],
  [{ password: '' }, false],
])('an existing user with the fields %j keeps the password: %s', async (fields, isKept) => {
  const cluster = new OperatorCluster('a')
  await cluster.result(importDocument, { document: { users: [{ name: 'amy', password: 'secret', tags: [] }] } })
  const { passwordHash } = cluster.metadata.user('amy')

  await cluster.result(importDocument, { document: { users: [{ name: 'amy', tags: ['new'], ...fields }] } })

  expect(cluster.metadata.user('amy')).toMatchObject({ passwordHash: isKept ? passwordHash : '', tags: ['new'] })
})

describe('an import into one vhost', () => {
  const queues = [
    { vhost: 'shop', name: 'orders' },
    { vhost: 'crm', name: 'leads' },
  ]

  test("takes only that vhost's objects from the file of a cluster", async () => {
    const cluster = new OperatorCluster('a')
    const document = { queues: [...queues, { vhost: '/', name: 'own' }] }

    const warnings = await cluster.result(importDocument, { vhost: '/', document })

    expect(namesOf(cluster.metadata.queues())).toEqual(['own'])
    expect(warnings).toEqual(["the objects of other virtual hosts are skipped: 'shop', 'crm'"])
  })

  test('refuses the file of a cluster that does not have that vhost', async () => {
    expect(await new OperatorCluster('a').run(importDocument, { vhost: '/', document: { queues } })).toEqual(
      failure('rejected', "the file has the virtual hosts 'shop', 'crm', but not '/'"),
    )
  })

  test('takes all objects from the file of another single vhost', async () => {
    const cluster = new OperatorCluster('a')

    await cluster.result(importDocument, { vhost: '/', document: FILE })

    expect(namesOf(cluster.metadata.queues('/'))).toEqual(['q'])
  })
})

test.each([
  ['is in the file', true],
  ['exists already', false],
])('a file that exceeds a queue limit that %s changes nothing', async (_, isInFile) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('old')
  const parameters = [{ vhost: '/', component: 'vhost-limits', name: 'limits', value: { 'max-queues': 2 } }]
  if (!isInFile) await cluster.result(importDocument, { document: { parameters } })
  const before = cluster.metadata.hash()

  const queues = ['second', 'third'].map((name) => ({ vhost: '/', name }))
  const document = isInFile ? { parameters, queues } : { queues }
  expect(await cluster.run(importDocument, { document })).toMatchObject(failure('rejected', "queue 'third'"))
  expect(cluster.metadata.hash()).toBe(before)
})
