import { plainToTable } from '@warren/codec'
import type { PolicyName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { bootstrapped, declareQueue, hare, mirroredCluster } from '../metadata.arbitrary.ts'
import type { SetPolicy } from '../schema/command.ts'

const declared = (value: string | number, others: object = {}) => ({
  arguments: plainToTable({ 'x-message-group-key': value, ...others }),
})

test('a queue has groups by the name of a header, for good', () => {
  const cluster = mirroredCluster(hare)
  expect(cluster.declareQueue('q', declared('customer')).settings.groupKey).toBe('customer')
  expect(cluster.refuse(declareQueue('q', declared('order')))).toMatchObject({ kind: 'inequivalentArgument' })
})

test.each([
  ['no text', declared(5), { kind: 'unacceptableType' }],
  ['no name', declared(''), { kind: 'invalidGroupKey' }],
  ['with priorities', declared('customer', { 'x-max-priority': 5 }), { kind: 'invalidGroupKey' }],
])('%s is refused, and taken where older members take it', (_, facts, detail) => {
  expect(mirroredCluster(hare).refuse(declareQueue('q', facts))).toMatchObject({ kind: 'invalidArgument', detail })
  expect(bootstrapped().declareQueue('q', facts).name).toBe('q')
})

const groupPolicy = (definition: string): SetPolicy => ({
  kind: 'setPolicy',
  vhost: '/' as VhostName,
  name: 'groups' as PolicyName,
  pattern: '',
  applyTo: 'queues',
  definition,
  priority: 0,
})
const BY_CUSTOMER = groupPolicy('{"message-group-key":"customer"}')

test('a policy sets the group key, unless the queue has its own key or priorities', () => {
  const cluster = mirroredCluster(hare)
  cluster.do(BY_CUSTOMER)
  const settingsOf = (name: string, table: object) =>
    cluster.declareQueue(name, { arguments: plainToTable({ ...table }) }).settings
  expect(settingsOf('plain', {}).groupKey).toBe('customer')
  expect(settingsOf('own', { 'x-message-group-key': 'order' }).groupKey).toBe('order')
  expect(settingsOf('urgent', { 'x-max-priority': 5 })).toMatchObject({ groupKey: undefined, priorityMax: 5 })
  expect(cluster.refuse(groupPolicy('{"message-group-key":""}'))).toMatchObject({ kind: 'invalidPolicy' })
})

test('setting and clearing the policy each record a new delivery order', () => {
  const cluster = mirroredCluster(hare)
  const { uid } = cluster.declareQueue('q')
  for (const command of [BY_CUSTOMER, { ...BY_CUSTOMER, kind: 'clearPolicy' } as const]) {
    cluster.do(command)
    expect(cluster.metadata.queueByUid(uid)?.former?.reorderedAt).toBe(cluster.metadata.appliedIndex)
  }
})

test('the policy key needs its feature flag', () => {
  const cluster = bootstrapped()
  cluster.do({ kind: 'enableFeatureFlag', name: 'policies' })
  expect(cluster.refuse(BY_CUSTOMER)).toEqual({ kind: 'featureFlagDisabled', flag: 'message_group_policy' })
})
