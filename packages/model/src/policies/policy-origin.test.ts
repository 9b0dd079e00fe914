import { describe, expect, test } from 'vitest'
import { clusterAfter, QUORUM_TYPE, queueWith } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { Partition } from '../merge/partition.arbitrary.ts'
import { allFlagsExcept, currentCluster, hare, mole, vhost } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { validateCommand } from '../validation/validate-command.ts'
import { clearPolicy, setPolicy } from './policy.arbitrary.ts'

const QUEUES = [queueWith('classic', {}), queueWith('quorum', QUORUM_TYPE)]
const LIMITS = { 'delivery-limit': 3, 'max-length': 7 }
const OLD_NODES = { 'ha-mode': 'nodes', 'ha-params': ['rabbit@old1', 'rabbit@old2'] }
const from = (rabbitmqVersion: string) => ({ origin: { rabbitmqVersion } })
const written = (definition, facts = {}) => setPolicy('p', '', definition, facts)
const settingsOf = (replica, name = 'classic') => replica.queue(name).settings
const originOf = (replica) => replica.metadata.policy(vhost, 'p').origin

test.each([
  ['4.2', LIMITS, [undefined, undefined]],
  ['3.10', LIMITS, [undefined, undefined]],
  ['3.9', LIMITS, [undefined, 7]],
  ['3.12', { 'max-in-memory-length': 1, 'max-length': 7 }, [undefined, undefined]],
  ['3.11', { 'max-in-memory-length': 1, 'max-length': 7 }, [undefined, 7]],
  ['3.13', { 'queue-leader-locator': 'balanced', 'max-length': 7 }, [undefined, undefined]],
  ['4.0', { 'queue-leader-locator': 'balanced', 'max-length': 7 }, [undefined, 7]],
])('a policy of RabbitMQ %s with %j gives a classic queue the limits %j', (version, definition, expected) => {
  const replica = clusterAfter([QUEUES[0], written(definition, from(version)), QUEUES[1], queueWith('later', {})])
  const restored = Metadata.restore(replica.metadata.snapshot())

  for (const { deliveryLimit, messagesMax } of [settingsOf(replica), settingsOf(replica, 'later')])
    expect([deliveryLimit, messagesMax]).toEqual(expected)
  expect(settingsOf(replica, 'quorum').messagesMax).toBe(7)
  expect(restored.queue(vhost, 'classic').settings).toEqual(settingsOf(replica))
  expect(restored.hash()).toBe(replica.metadata.hash())
})

test('only quorum queues follow the delayed retry of RabbitMQ 4.3', () => {
  const retry = { 'delayed-retry-type': 'all', 'delayed-retry-min': 5 }
  const replica = clusterAfter([...QUEUES, written(retry, from('4.3'))])

  expect(settingsOf(replica).retry).toBeUndefined()
  expect(settingsOf(replica, 'quorum').retry).toMatchObject({ firstMs: 5 })
})

test.each([
  ['an imported policy', from('4.2'), 'reject-publish'],
  ['another policy', {}, 'drop-head'],
])('the overflow of %s against the argument of a quorum queue', (_, facts, expected) => {
  const dropping = { 'x-overflow': 'drop-head' }
  const queues = [queueWith('classic', dropping), queueWith('quorum', { ...QUORUM_TYPE, ...dropping })]
  const replica = clusterAfter([...queues, written({ overflow: 'reject-publish' }, facts)])

  expect(settingsOf(replica, 'quorum').overflow).toBe(expected)
  expect(settingsOf(replica).overflow).toBe('drop-head')
})

test('a policy keeps its origin until it is deleted', () => {
  const replica = clusterAfter([...QUEUES, written(LIMITS, from('4.2'))])
  expect(replica.metadata.evaluate(written(LIMITS)), 'an unchanged policy').toMatchObject({ value: { changed: false } })

  replica.do(written({ 'delivery-limit': 5 }))
  expect(settingsOf(replica).deliveryLimit).toBeUndefined()
  expect(settingsOf(replica, 'quorum').deliveryLimit).toBe(5)

  replica.do(clearPolicy('p'))
  replica.do(written(LIMITS))
  expect(settingsOf(replica).messagesMax).toBe(7)
})

describe('a key that is added to an imported policy (ORIGIN-1)', () => {
  const MIRRORED = { 'ha-mode': 'all', 'dead-letter-exchange': 'failed' }
  const KEPT = { deadLetterExchange: 'failed', mirroring: { mode: 'all' } }

  test.each([
    ['3.12', { 'delivery-limit': 3 }, 3],
    ['3.12', { 'max-in-memory-length': 1 }, undefined],
    ['3.13', { 'queue-leader-locator': 'balanced' }, undefined],
  ])('of RabbitMQ %s, such as %j, leaves its other keys in effect', (version, added, deliveryLimit) => {
    const replica = clusterAfter([...QUEUES, written(MIRRORED, from(version)), written({ ...MIRRORED, ...added })])
    replica.do(written({ ...MIRRORED, ...added, 'max-length': 7 }))
    replica.do(queueWith('later', {}))
    const restored = Metadata.restore(replica.metadata.snapshot())

    for (const name of ['classic', 'later']) {
      expect(settingsOf(replica, name)).toMatchObject({ ...KEPT, messagesMax: 7, deliveryLimit })
      expect(restored.queue(vhost, name).settings).toEqual(settingsOf(replica, name))
    }
    expect(originOf({ metadata: restored })).toEqual({ rabbitmqVersion: version, keepsClassicQueues: true })
  })

  test('leaves no trace once it is removed again', () => {
    const replica = clusterAfter([written(MIRRORED, from('3.12')), written({ ...MIRRORED, ...LIMITS })])
    replica.do(written(MIRRORED))

    expect(originOf(replica)).toEqual({ rabbitmqVersion: '3.12' })
  })

  test('does not extend the policy to classic queues that it has excluded', () => {
    const replica = clusterAfter([...QUEUES, written(LIMITS, from('4.2'))])
    replica.do(written({ 'max-length': 7, 'max-in-memory-length': 1 }))

    expect(settingsOf(replica).messagesMax).toBeUndefined()
  })

  test('does not activate a delivery limit that RabbitMQ 3.9 has ignored', () => {
    const replica = clusterAfter([...QUEUES, written(LIMITS, from('3.9'))])
    replica.do(written({ ...LIMITS, 'queue-leader-locator': 'balanced' }))

    expect(settingsOf(replica)).toMatchObject({ messagesMax: 7, deliveryLimit: undefined })
  })

  test('has the effect that it has on a node of 0.6 until the feature flag is enabled', () => {
    const history = [...QUEUES, written({ 'max-length': 7 }, from('4.2')), written(LIMITS)]
    const replica = clusterAfter(history, allFlagsExcept(oldFlag('warren_0.7.0')))
    expect(originOf(replica)).toEqual({ rabbitmqVersion: '4.2' })

    replica.do({ kind: 'enableFeatureFlag', name: 'warren_0.7.0' })
    replica.do(written(LIMITS))

    expect(settingsOf(replica).messagesMax).toBeUndefined()
  })

  test('on the losing side of a partition has the same effect after the merge', () => {
    const partition = Partition.after(...QUEUES, written({ 'max-length': 7 }, from('4.2')))
    partition.lost.do(written(LIMITS))

    partition.merge()

    expect(settingsOf(partition.won)).toMatchObject({ messagesMax: 7 })
    expect(originOf(partition.won).keepsClassicQueues).toBe(true)
  })
})

test('nodes stay foreign until a changed list names a member', () => {
  const replica = currentCluster([hare, mole])
  replica.do(QUEUES[0])
  replica.do(written(OLD_NODES, { origin: { rabbitmqVersion: '3.13', hasForeignNodes: true } }))
  expect(replica.queue('classic').mirrors).toHaveLength(1)

  replica.do(written({ ...OLD_NODES, 'ha-params': ['x', 'y', 'z'] }))
  expect(settingsOf(replica).mirroring).toMatchObject({ mode: 'exactly', count: 3 })

  replica.do(written({ ...OLD_NODES, 'ha-params': [replica.metadata.member(hare).name, 'y'] }))
  expect(settingsOf(replica).mirroring.mode).toBe('nodes')
  expect(originOf(replica)).toEqual({ rabbitmqVersion: '3.13' })
})

test('an origin is encoded without loss', () => {
  const command = written(OLD_NODES, { origin: { rabbitmqVersion: '3.13', hasForeignNodes: true } })

  expect(validateCommand(command)).toEqual({ ok: true, value: command })
})

describe('after a partition', () => {
  test('a policy that the losing side has imported and written again keeps its origin', () => {
    const partition = Partition.after(...QUEUES)
    partition.lost.do(written(LIMITS, from('4.2')))
    partition.lost.do(written({ 'delivery-limit': 5 }))

    partition.merge()

    expect(originOf(partition.won)).toEqual({ rabbitmqVersion: '4.2' })
    expect(settingsOf(partition.won).deliveryLimit).toBeUndefined()
  })

  test('a policy that the losing side has deleted and set again has no origin', () => {
    const partition = Partition.after(written(LIMITS, from('4.2')))
    partition.lost.do(clearPolicy('p'))
    partition.lost.do(written(LIMITS))

    partition.merge()

    expect(originOf(partition.won)).toBeUndefined()
  })
})

describe('target-group-size', () => {
  const single = queueWith('quorum', { ...QUORUM_TYPE, 'x-quorum-initial-group-size': 1 })

  test('adds no replica until the feature flag is enabled', () => {
    const replica = clusterAfter([single, written({ 'target-group-size': 3 })], allFlagsExcept(oldFlag('warren_0.6.0')))
    expect(settingsOf(replica, 'quorum').mirroring.target).toBe(0)
    expect(replica.queue('quorum').mirrors).toEqual([])

    replica.do({ kind: 'enableFeatureFlag', name: 'warren_0.6.0' })

    expect(replica.queue('quorum').mirrors).not.toEqual([])
    expect(Metadata.restore(replica.metadata.snapshot()).queue(vhost, 'quorum').settings.mirroring.target).toBe(3)
  })

  test('is the largest of the argument, the policy and the operator policy', () => {
    const sized = queueWith('quorum', { ...QUORUM_TYPE, 'x-quorum-target-group-size': 4 })
    const replica = clusterAfter([sized, written({ 'target-group-size': 3 })])
    expect(settingsOf(replica, 'quorum').mirroring.target).toBe(4)

    replica.do({ ...written({ 'target-group-size': 5 }), kind: 'setOperatorPolicy' })
    expect(settingsOf(replica, 'quorum').mirroring.target).toBe(5)
  })
})

test('a redeclaration may change x-consumer-timeout once the feature flag is enabled, and the queue keeps its own', () => {
  const replica = clusterAfter(
    [queueWith('classic', { 'x-consumer-timeout': 1 })],
    allFlagsExcept(oldFlag('warren_0.6.0')),
  )
  const raised = queueWith('classic', { 'x-consumer-timeout': 2 })
  expect(replica.refuse(raised).kind).toBe('inequivalentArgument')

  replica.do({ kind: 'enableFeatureFlag', name: 'warren_0.6.0' })
  replica.do(raised)

  expect(settingsOf(replica).consumerTimeoutMs).toBe(1)
})
