import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { IDLE } from '../../../control/test-support/fake-app.ts'
import {
  containing,
  definedNode,
  exchange,
  policy,
  queue,
  recordOf,
  succeeded,
} from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { previewPolicy } from './policy-preview.ts'

const LIMIT = { 'max-length': 5 }
const SPARE = { 'alternate-exchange': 'spare' }
const NO_POLICY = { policy: null, definition: {} }
const withPolicies = (...policies) => definedNode({ policies, queues: [queue('q')], exchanges: [exchange('x')] })

function preview(place, pattern, definition, fields = {}) {
  const rule = { vhost: '/', name: 'p', pattern, applyTo: 'all', priority: 0, isOperator: false }
  return runAction(place, previewPolicy, { ...rule, definition: JSON.stringify(definition), ...fields })
}

test('a preview shows the change of a queue without setting the policy', async () => {
  const place = withPolicies()

  const { items } = succeeded(await preview(place, '^q$', LIMIT))

  expect(items).toMatchObject([
    { object: { kind: 'queue', name: 'q' }, before: NO_POLICY, after: { policy: 'p', definition: LIMIT } },
  ])
  expect([...place.app.metadata.policies('/')]).toEqual([])
})

test('the losses count the messages above a new length limit', async () => {
  const place = withPolicies()
  place.app.statistics.set(recordOf(place, 'q').uid, { ...IDLE, messagesReady: 47 })

  expect(succeeded(await preview(place, '^q$', LIMIT)).items[0].losses).toEqual(containing(['42']))
})

test('an operator policy is combined with the policy of the queue', async () => {
  const place = withPolicies(policy('own', '^q$', { 'message-ttl': 9 }))

  const { items } = succeeded(await preview(place, '^q$', LIMIT, { isOperator: true, applyTo: 'queues' }))

  expect(items).toMatchObject([
    { before: { policy: null }, after: { policy: 'p', definition: { ...LIMIT, 'message-ttl': 9 } } },
  ])
})

test.each([
  ['the same policy', 0, LIMIT, {}],
  ['another definition', 2, { 'max-length': 6 }, {}],
  ['another name', 2, LIMIT, { name: 'new', priority: 1 }],
])('%s changes %i objects', async (_what, changed, definition, fields) => {
  expect(await preview(withPolicies(policy('p', '^[qx]$', LIMIT)), '^[qx]$', definition, fields)).toMatchObject(
    ok({ total: 2, changed }),
  )
})

test('a new alternate exchange is an effect', async () => {
  const [item] = succeeded(await preview(withPolicies(), '^x$', SPARE)).items

  expect(item.before).toStrictEqual(NO_POLICY)
  expect(item.effects).toEqual(['unroutable messages go to alternate exchange spare'])
})

test.each([SPARE, LIMIT])(
  'the definition %j announces no new alternate exchange for an exchange that has one',
  async (definition) => {
    const [item] = succeeded(await preview(withPolicies(policy('p', '^x$', SPARE)), '^x$', definition)).items

    expect(item.before).toEqual({ policy: 'p', definition: SPARE })
    expect(item.effects.join()).not.toContain('messages go to')
  },
)

test('an invalid policy is refused', async () => {
  expect((await preview(withPolicies(), '(', LIMIT)).ok).toBe(false)
})

test.each([
  [1, [], []],
  [3, ['a', 'b'], ['1 of 3 are shown', 'these objects: a, b']],
])('ctl warns of omitted objects and overlapping policies (%#)', (total, others, warnings) => {
  const effects = { items: [{ object: { kind: 'queue', name: 'q' } }], total, overlapping_policies: others }

  expect(previewPolicy.commands[0].output.rows(effects).warnings).toEqual(containing(warnings))
})

test.each(['x', ''])('no alternate exchange is announced for exchange "%s", which would not use it', async (name) => {
  const place = definedNode({ exchanges: [exchange('x', 'direct', { 'alternate-exchange': 'own' })] })

  const { items } = succeeded(await preview(place, `^${name}$`, SPARE))

  expect(items).toMatchObject([{ object: { name }, effects: [] }])
})
