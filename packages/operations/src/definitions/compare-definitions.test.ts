import { EVENT_EXCHANGE } from '@warren/model'
import { expect, test } from 'vitest'
import { countSlices, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { compareDefinitions, definitionName } from './compare-definitions.ts'

const QUEUE = { vhost: '/', name: 'q' }
const BINDING = { vhost: '/', source: 'x', destination: 'q', destination_type: 'queue' }
const GRANT = { vhost: '/', user: 'amy', configure: '', write: '', read: '' }

function compare(document: object, options = {}) {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  return compareDefinitions(cluster, document, options)
}

test.each([
  [{ queues: [QUEUE] }, { same: 1 }],
  [{ users: [{ name: 'guest', tags: 'administrator' }] }, { same: 1 }],
  [{ permissions: [GRANT] }, { refuse: 1 }],
  [{ permissions: [GRANT], users: [{ name: 'amy', tags: [] }] }, { create: 2 }],
  [{ bindings: [BINDING] }, { refuse: 1 }],
  [{ bindings: [BINDING], exchanges: [{ vhost: '/', name: 'x', type: 'direct' }] }, { create: 2 }],
  [{ bindings: [{ ...BINDING, source: EVENT_EXCHANGE }] }, { create: 1 }],
])('%j has the totals %j', async (document, totals) => {
  expect((await compare(document)).totals).toMatchObject(totals)
})

test.each([
  ['/', {}],
  ['other', { vhost: '/' }],
])('a differing queue of the vhost %s is kept with the options %j', async (vhost, options) => {
  const { keep, warnings } = await compare({ queues: [{ vhost, name: 'q', durable: false }] }, options)

  expect(keep).toMatchObject([{ name: '/ q', before: { durable: true }, after: { durable: false } }])
  expect(warnings).toEqual([])
})

test('a skipped object gets a warning', async () => {
  expect((await compare({ queues: [{ ...QUEUE, name: 'amq.q' }] })).warnings).toEqual([
    expect.stringContaining('reserved'),
  ])
})

test('an unreadable object is refused with the reason', async () => {
  expect((await compare({ queues: [{ ...QUEUE, durable: 1 }] })).refuse).toMatchObject([
    { reason: '"durable" must be true or false' },
  ])
})

test.each([
  [{ password: 'secret' }, 'another one'],
  [{ password_hash: Buffer.alloc(36).toString('base64') }, 'another one'],
  [{ password_hash: '' }, undefined],
  [{}, undefined],
])('the credentials %j are shown as %s', async (credentials, password) => {
  const { change } = await compare({ users: [{ name: 'guest', tags: [], ...credentials }] })

  expect(change[0].after).toEqual({ name: 'guest', tags: [], password })
})

test('a large file is compared over several turns, and 500 objects of an outcome are shown', async () => {
  let comparison: Awaited<ReturnType<typeof compare>> | undefined

  const slices = await countSlices(async () => {
    comparison = await compare({ global_parameters: Array(501).fill({ name: 'g', value: 1 }) })
  })

  expect(comparison.create).toHaveLength(500)
  expect(slices).toBeGreaterThan(0)
  expect(slices).toBeLessThan(100)
})

test.each([undefined, {}, []])('the empty arguments %j are not part of the name of a binding', (table) => {
  expect(definitionName('bindings', { ...BINDING, routing_key: 'k', arguments: table })).toBe('/ x queue q k')
})

test('the name of a binding depends neither on the order of its arguments nor on an omitted routing key', () => {
  const name = definitionName('bindings', { ...BINDING, arguments: { b: [{ z: 1, y: 2 }], a: 1, c: 1 } })

  expect(name).toBe('/ x queue q  {"a":1,"b":[{"y":2,"z":1}],"c":1}')
})
