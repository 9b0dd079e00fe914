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
