import { expect, test } from 'vitest'
import { addVhost, clusterAfter, setParameter } from '../builders.arbitrary.ts'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { declareExchange, declareQueue, Replica, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { MQTT_RETAINED_QUEUE } from '../schema/names.ts'

function replicaWith(featureFlags: readonly string[]): Replica {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags })
  return replica
}

/** Declares a queue as it arrives from the Raft log. */
function declare({ metadata }: Pick<Replica, 'metadata'>, name: string, countMax: number): boolean {
  const index = metadata.appliedIndex + 1
  const command = declareQueue(name, { serverNamed: name.startsWith('amq.') })
  const decoded = decodeProposal(encodeProposal({ proposer: 'other', sequence: index, floor: 0, command, countMax }))
  return decoded.ok && metadata.apply(index, decoded.value).outcome.ok
}

test('the limit in a proposal refuses a new queue, but no redeclaration or internal queue, also after a snapshot', () => {
  const replica = replicaWith(['exact_limits'])
  expect([declare(replica, 'q', 0), declare(replica, MQTT_RETAINED_QUEUE, 0)]).toEqual([false, true])
  const restored = { metadata: Metadata.restore(replica.metadata.snapshot()) }
  expect(['q', 'q', 'r'].map((name) => declare(restored, name, 1))).toEqual([true, true, false])
})

test('without the feature flag, a node decides as an older version does', () => {
  const replica = replicaWith([])
  replica.do({ kind: 'setParameter', component: 'vhost-limits', vhost, name: 'limits', value: '{"max-queues":2}' })
  expect([MQTT_RETAINED_QUEUE, 'q', 'r'].map((name) => declare(replica, name, 0))).toEqual([true, true, false])
})

test('without the feature flag, the limit in a proposal is ignored', () => {
  expect(declare(replicaWith([]), 'q', 0)).toBe(true)
})

test.each([addVhost('v'), declareExchange('x'), declareQueue('q'), setParameter('c', 'n')])(
  'the limit refuses $kind only for a new object',
  (command) => {
    expect(clusterAfter().metadata.countLimitRefusal(command, 0, 0)?.kind).toBe('refusedByConfiguration')
    expect(clusterAfter([command]).metadata.countLimitRefusal(command, 0, 0)).toBeUndefined()
  },
)
