import { expect, test } from 'vitest'
import { clusterAfter, QUORUM_TYPE, queueWith } from '../builders.arbitrary.ts'
import { flagThatEnds } from '../formats/old-rules.ts'
import { allFlagsExcept, currentCluster, hare, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'

const LIMIT = { 'delivery-limit': 3 }
const policy = (definition, applyTo = 'queues') => setPolicy('p', '', definition, { applyTo })
const operatorPolicy = (definition, applyTo?) => ({ ...policy(definition, applyTo), kind: 'setOperatorPolicy' })

test.each([
  ['a policy for all queues', {}, [policy(LIMIT)], undefined],
  ['a policy for everything', {}, [policy(LIMIT, 'all')], undefined],
  ['an operator policy', {}, [operatorPolicy(LIMIT)], undefined],
  ['a policy for classic queues', {}, [policy(LIMIT, 'classic_queues')], 3],
  ['a dead-letter exchange in the policy', {}, [policy({ ...LIMIT, 'dead-letter-exchange': 'x' })], 3],
  ['a dead-letter exchange as an argument', { 'x-dead-letter-exchange': '' }, [policy(LIMIT)], 3],
  ['a dead-letter exchange in another policy', {}, [policy({ 'dead-letter-exchange': 'x' }), operatorPolicy(LIMIT)], 3],
  ['retain-dropped', {}, [policy({ ...LIMIT, 'retain-dropped': 5 })], 3],
  ['x-retain-dropped-bytes', { 'x-retain-dropped-bytes': 5 }, [policy(LIMIT)], 3],
  ['a higher limit as an argument', { 'x-delivery-limit': 9 }, [policy(LIMIT)], 3],
  [
    'a requested limit beside a lower one',
    {},
    [policy(LIMIT), operatorPolicy({ 'delivery-limit': 9 }, 'classic_queues')],
    9,
  ],
  [
    'no limit beside a limit',
    { 'x-dead-letter-exchange': 'x' },
    [policy({ 'delivery-limit': -1 }), operatorPolicy(LIMIT)],
    3,
  ],
])('CLASSICLIMIT-1 the limit of a classic queue with %s', (_, declared, policies, expected) => {
  const replica = clusterAfter([queueWith('q', declared), ...policies, queueWith('later', declared)])

  expect(replica.queue('q').settings.deliveryLimit).toBe(expected)
  expect(replica.queue('later').settings.deliveryLimit).toBe(expected)
  expect(Metadata.restore(replica.metadata.snapshot()).queue(vhost, 'q').settings.deliveryLimit).toBe(expected)
})

test.each([
  ['retain-dropped', { 'retain-dropped': 5 }, undefined],
  ['a dead-letter exchange', { 'dead-letter-exchange': 'x' }, 3],
])('CLASSICLIMIT-1 the limit of a non-durable queue with %s', (_, keys, expected) => {
  const transient = (name) => ({ ...queueWith(name, {}), durable: false })
  const commands = [transient('q'), queueWith('durable', {}), policy({ ...LIMIT, ...keys }), transient('later')]
  const { metadata } = clusterAfter(commands)

  for (const state of [metadata, Metadata.restore(metadata.snapshot())]) {
    const limits = ['q', 'later', 'durable'].map((name) => state.queue(vhost, name).settings.deliveryLimit)
    expect(limits).toEqual([expected, expected, 3])
  }
})

test('the feature flag lifts the limit of a classic queue, and not that of a quorum queue', () => {
  const name = flagThatEnds('classicLimitsDiscard')
  const replica = currentCluster([hare], allFlagsExcept({ name }))
  for (const command of [queueWith('q', {}), queueWith('quorum', QUORUM_TYPE), policy(LIMIT)]) replica.do(command)
  expect(replica.queue('q').settings.deliveryLimit).toBe(3)

  replica.do({ kind: 'enableFeatureFlag', name })

  expect(replica.queue('q').settings.deliveryLimit).toBeUndefined()
  expect(replica.queue('quorum').settings.deliveryLimit).toBe(3)
})
