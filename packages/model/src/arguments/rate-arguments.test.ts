import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, currentCluster, declareQueue, hare, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { policyProblemsText } from '../policies/policy-problem.ts'

const declared = (table) => ({ arguments: plainToTable(table) })
const policy = (definition, facts = {}) => ({
  kind: 'setPolicy',
  vhost,
  name: 'p',
  pattern: '',
  applyTo: 'queues',
  priority: 0,
  definition: JSON.stringify(definition),
  ...facts,
})

test.each([
  [5, { perSecond: 5, burst: 1 }],
  [0.25, { perSecond: 0.25, burst: 1 }],
  ['250', { perSecond: 250, burst: 25 }],
  ['1.5/s', { perSecond: 1.5, burst: 1 }],
  ['30/m', { perSecond: 0.5, burst: 1 }],
  ['900/h', { perSecond: 0.25, burst: 1 }],
])('the rate %j is %j, also after a snapshot', (rate, limit) => {
  const replica = currentCluster([hare])
  const { uid, settings } = replica.declareQueue('q', declared({ 'x-max-delivery-rate': rate }))
  expect(settings.deliveryRate).toEqual(limit)
  expect(Metadata.restore(replica.metadata.snapshot()).queueByUid(uid).settings.deliveryRate).toEqual(limit)
})

test.each([[0], [-1], [1e9], ['0/s'], ['5/d'], ['fast'], [''], [true], [[1]]])('the rate %j is refused', (rate) => {
  const replica = currentCluster([hare])
  const error = replica.refuse(declareQueue('q', declared({ 'x-max-delivery-rate': rate })))
  expect(error).toMatchObject({ argument: 'x-max-delivery-rate', detail: { kind: 'invalidDeliveryRate' } })
  const { problems } = replica.refuse(policy({ 'max-delivery-rate': rate }))
  expect(policyProblemsText(problems)).toContain('max-delivery-rate must be 0.00001 to 10000000 messages per second')
})

test.each([
  ['60/m', 2, '3/s'],
  [3, '60/m', 2],
  [2, '3/s', '60/m'],
  [3, 1, '2/s'],
])('the lowest of the argument %j, the policy %j and the operator policy %j applies', (argument, own, operator) => {
  const replica = currentCluster([hare])
  replica.declareQueue('q', declared({ 'x-max-delivery-rate': argument }))
  replica.do(policy({ 'max-delivery-rate': own, 'max-delivery-burst': 7 }))
  replica.do(policy({ 'max-delivery-rate': operator, 'max-delivery-burst': 9 }, { kind: 'setOperatorPolicy' }))
  expect(replica.queue('q').settings.deliveryRate).toEqual({ perSecond: 1, burst: 7 })
})

test('a stream refuses the argument, and a policy for streams the key', () => {
  const replica = currentCluster([hare])
  const error = replica.refuse(declareQueue('s', declared({ 'x-queue-type': 'stream', 'x-max-delivery-rate': 1 })))
  expect(error).toMatchObject({ kind: 'argumentOfOtherQueueType', argument: 'x-max-delivery-rate' })
  const { problems } = replica.refuse(policy({ 'max-delivery-rate': 1 }, { applyTo: 'streams' }))
  expect(policyProblemsText(problems)).toContain('max-delivery-rate cannot be applied to streams')

  replica.do(policy({ 'max-delivery-rate': 1 }))
  expect(replica.declareQueue('s', declared({ 'x-queue-type': 'stream' })).policy).toBeUndefined()
})

test('a replay refuses the key before its feature flag', () => {
  const replica = currentCluster([hare], allFlagsExcept(oldFlag('warren_0.4.0')))
  expect(replica.refuse(policy({ 'max-delivery-rate': 1 }))).toEqual({
    kind: 'featureFlagDisabled',
    flag: 'warren_0.4.0',
  })
})

test('a declaration that an older node has proposed has the same outcome as on that node', () => {
  const replica = currentCluster([hare], allFlagsExcept(oldFlag('warren_0.4.0')))
  const stream = replica.declareQueue('s', declared({ 'x-queue-type': 'stream', 'x-max-delivery-rate': 1 }))
  expect(stream.settings.deliveryRate).toBeUndefined()
  expect(replica.declareQueue('q', declared({ 'x-max-delivery-rate': 'fast' })).settings.deliveryRate).toBeUndefined()
})
