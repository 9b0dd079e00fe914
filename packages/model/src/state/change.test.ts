import { expect, test } from 'vitest'
import { addVhost, clusterAfter, guest, setParameter, startLineage } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { declareQueue, hare, setDraining, vhost, vole } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { ofOperator, setPolicy } from '../policies/policy.arbitrary.ts'

const CAP = ofOperator(setPolicy('cap', '^none', { 'max-length': 1 }))

test.each([
  ['lineageStarted', startLineage(hare)],
  ['exchangeChanged', setPolicy('p', 'topic', { 'alternate-exchange': 'x' })],
  ['operatorPolicySet', { ...CAP, applyTo: 'queues' }],
  ['operatorPolicyCleared', { kind: 'clearOperatorPolicy', vhost, name: CAP.name }],
  ['userChanged', { kind: 'setUserTags', name: guest, tags: [] }],
  ['parameterSet', setParameter('c', 'n')],
])('the event %s reports its change', (event, command) => {
  expect(
    clusterAfter([CAP])
      .apply(command)
      .events.map(({ kind }) => kind),
  ).toContain(event)
})

test.each([
  setDraining(vole, 1),
  ...[oldFlag('replica_succession'), oldFlag('rabbitmq_4_policy_matching')].map(({ name }) => ({
    kind: 'enableFeatureFlag',
    name,
  })),
])('$kind reports no change for an unaffected queue (%#)', (command) => {
  const replica = clusterAfter([setPolicy('p', '', { 'ha-mode': 'all' }), declareQueue('q')], ['mirrored_queues'])

  expect(replica.apply(command).events.map(({ kind }) => kind)).not.toContain('queueChanged')
})

test('deleting a vhost without permissions invalidates cached access decisions', () => {
  const replica = clusterAfter([addVhost('v'), { kind: 'deleteVhost', name: 'v' }])

  expect(replica.metadata.permissionGeneration).toBe(replica.index)
})

test('the hash after clearing the last operator policy equals that of a restored snapshot (MODEL-1)', () => {
  const { metadata } = clusterAfter([CAP, { kind: 'clearOperatorPolicy', vhost, name: CAP.name }])

  expect(Metadata.restore(metadata.snapshot()).hash()).toBe(metadata.hash())
})
