import { expect, test } from 'vitest'
import { translatePolicy } from './rabbitmq-policy.ts'

const LOCATOR = { 'queue-leader-locator': 'balanced' }
const FOR_QUORUM = { 'dead-letter-strategy': 'at-most-once' }
const FLAG = ['rabbitmq_4_policy_matching']

test.each([
  ['4.2.5', FLAG, { 'max-length': 5 }, [{ name: 'p', definition: { ...LOCATOR, 'max-length': 5 } }]],
  ['4.2.5', [], { 'max-length': 5 }, [{ name: 'p', definition: { 'max-length': 5 } }]],
  ['3.10.8', FLAG, { 'max-length': 5 }, [{ name: 'p', definition: { ...LOCATOR, 'max-length': 5, ...FOR_QUORUM } }]],
  [
    '3.13.7',
    FLAG,
    {},
    [
      { name: 'p', definition: { ...LOCATOR, ...FOR_QUORUM } },
      { name: 'p-streams', 'apply-to': 'streams', definition: LOCATOR },
    ],
  ],
])('a policy of RabbitMQ %s with a leader locator keeps its queue types (%#)', (version, flags, keys, expected) => {
  const origin = { version, isOperatorPolicy: false, featureFlags: new Set(flags), isMember: () => false }
  const { policies } = translatePolicy({ name: 'p', definition: { ...LOCATOR, ...keys } }, origin)
  expect(policies).toEqual(expected)
  expect(policies.flatMap((policy) => translatePolicy(policy, origin).policies)).toEqual(expected)
})

function translation(version: string, policy: object, isOperatorPolicy = false) {
  const origin = { version, isOperatorPolicy, featureFlags: new Set(), isMember: (node) => node === 'rabbit@a' }
  return translatePolicy({ name: 'p', ...policy }, origin)
}

const BALANCED = { 'queue-leader-locator': 'balanced' }
const AT_LEAST_ONCE = { 'dead-letter-strategy': 'at-least-once' }
const AT_MOST_ONCE = { 'dead-letter-strategy': 'at-most-once' }

test.each([
  ['3.13.0', {}],
  ['3.13.0', { definition: { 'ha-mode': 'nodes', 'ha-params': ['rabbit@a', 'rabbit@old'] } }],
  ['3.13.0', { definition: { 'ha-mode': 'nodes', 'ha-params': [] } }],
  ['3.13.0', { definition: { 'ha-mode': 'nodes', 'ha-params': 'rabbit@old' } }],
  ['3.13.0', { definition: { 'ha-mode': 'all', 'ha-params': ['rabbit@old'] } }],
  ['3.13.0', { definition: { 'max-in-memory-length': 1 } }],
  ['3.13.0', { definition: { 'delivery-limit': 1, ...AT_LEAST_ONCE } }],
  ['4.0.0', { definition: { ...BALANCED, ...AT_LEAST_ONCE } }],
  ['4.0.0', { definition: BALANCED, 'apply-to': 'classic_queues' }],
])('from RabbitMQ %s, %j is unchanged', (version, policy) => {
  expect(translation(version, policy)).toEqual({ policies: [{ name: 'p', ...policy }], changes: [] })
})

test.each([
  [
    '3.13.0',
    { 'ha-mode': 'nodes', 'ha-params': ['x', 'y'] },
    [{ definition: { 'ha-mode': 'exactly', 'ha-params': 2 } }],
    'exactly 2',
  ],
  ['4.0.0', { 'max-in-memory-length': 1 }, [{ definition: AT_MOST_ONCE }], 'quorum queues'],
  ['3.9.0', { 'delivery-limit': 1 }, [{ definition: AT_MOST_ONCE }], 'quorum queues'],
  ['3.9.0', { 'delivery-limit': 1, expires: 1 }, [{ name: 'p' }, { name: 'p-classic' }], 'p-classic'],
  ['3.13.0', BALANCED, [{ name: 'p' }, { name: 'p-streams' }], 'p-streams'],
  ['4.0.0', BALANCED, [], 'is removed'],
])('from RabbitMQ %s, %j is translated with an explanation', (version, definition, expected, text) => {
  const { policies, changes } = translation(version, { definition })

  expect(policies).toMatchObject(expected)
  expect(changes.join()).toContain(text)
})

test('an operator policy with a delivery limit for classic queues still applies to no queue', () => {
  const { policies } = translation(
    '3.13.0',
    { 'apply-to': 'classic_queues', definition: { 'delivery-limit': 1 } },
    true,
  )

  // A policy with a delivery limit matches no stream.
  expect(policies).toMatchObject([{ 'apply-to': 'streams' }])
})
