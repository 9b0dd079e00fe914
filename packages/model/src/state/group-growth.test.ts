/** PLACE-14 */

import { plainToTable } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { changeQueue, TRANSACTIONAL } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  addMember,
  allFlagsExcept,
  currentCluster,
  currentNodeUp,
  declareExchange,
  nodeDown,
  type Replica,
  setDraining,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'

const QUORUM = { 'x-queue-type': 'quorum' }
const OF_FIVE = { ...QUORUM, 'x-quorum-initial-group-size': 5 }

function declaredOn(nodes: string, table: object = QUORUM, featureFlags = FEATURE_FLAG_NAMES): Replica {
  const replica = currentCluster([...nodes] as NodeId[], featureFlags)
  replica.declareQueue('q', { leader: 'a', arguments: plainToTable(table) })
  return replica
}

function join(replica: Replica, nodes: string): void {
  for (const node of nodes) {
    replica.do(addMember(node))
    replica.do(currentNodeUp(node, 1))
  }
}

function synchronise(replica: Replica): void {
  for (const node of replica.queue('q').mirrors) {
    const { uid, epoch, mirrorsChangedAt } = replica.queue('q')
    replica.do({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt })
  }
}

const mirrorsOf = (replica: Replica, name = 'q'): string => replica.queue(name).mirrors.join('')

test.each([
  ['a quorum queue', QUORUM, 'a', ['', 'bc', 'bc']],
  ['a quorum queue', QUORUM, 'ax', ['xb', 'xb', 'xb']],
  ['a quorum queue of five', OF_FIVE, 'a', ['', 'bc', 'bcd']],
  ['a quorum queue of two', { ...QUORUM, 'x-quorum-initial-group-size': 2 }, 'a', ['', '', '']],
  ['a quorum queue of one', { ...QUORUM, 'x-quorum-initial-group-size': 1 }, 'a', ['', '', '']],
  ['a stream', { 'x-queue-type': 'stream' }, 'a', ['', 'bc', 'bc']],
  ['a classic queue', {}, 'a', ['', '', '']],
])('%s (%j) on %s has these mirrors after each join: %j', (_, table, nodes, expected) => {
  const replica = declaredOn(nodes, table)

  const mirrors = [...'bcd'].map((node) => {
    join(replica, node)
    return mirrorsOf(replica)
  })

  expect(mirrors).toEqual(expected)
})

test.each([
  ['x-delayed-message', { 'x-delayed-type': 'direct' }],
  ['x-transactional', TRANSACTIONAL],
])('the queue of an exchange of type %s grows', (type, table) => {
  const replica = currentCluster(['a'])
  replica.do(declareExchange('e', { type, durable: true, arguments: plainToTable(table) }))

  join(replica, 'bc')

  expect([...replica.metadata.queues()]).toMatchObject([{ mirrors: ['b', 'c'] }])
})

test('a converted queue grows', () => {
  const replica = declaredOn('a', {})
  replica.do(changeQueue(replica.queue('q'), 'q', QUORUM))

  join(replica, 'bc')

  expect(mirrorsOf(replica)).toBe('bc')
})

describe('one replica waits until two other nodes are available', () => {
  test.each([
    ['down', nodeDown('b', 1), currentNodeUp('b', 2)],
    ['drained', setDraining('b', 1), { ...setDraining('b', 1), isDraining: false }],
  ])('if one of them is %s', (_, leaves, returns) => {
    const replica = declaredOn('a')
    join(replica, 'b')
    replica.do(leaves)

    join(replica, 'c')
    expect(mirrorsOf(replica)).toBe('')

    replica.do(returns)
    expect(mirrorsOf(replica)).toBe('bc')
  })
})

test('a queue that was down during the joins grows when it returns', () => {
  const replica = declaredOn('a')
  replica.do(nodeDown('a', 1))
  join(replica, 'bc')

  replica.do(currentNodeUp('a', 2))

  expect(mirrorsOf(replica)).toBe('bc')
})

test('a group grows only once it has its majority', () => {
  const replica = declaredOn('ab')
  replica.do(nodeDown('b', 1))
  join(replica, 'c')
  replica.do(currentNodeUp('b', 2))
  expect(mirrorsOf(replica)).toBe('b')

  synchronise(replica)

  expect(mirrorsOf(replica)).toBe('bc')
})

test('a replica that an operator has removed is not replaced', () => {
  const replica = declaredOn('abc', OF_FIVE)

  replica.do({ kind: 'removeReplica', uid: replica.queue('q').uid, node: 'c' })
  join(replica, 'de')

  expect(mirrorsOf(replica)).toBe('b')
})

test('the growth ends once the declared replicas have been in sync', () => {
  const replica = declaredOn('a')
  join(replica, 'bc')
  expect(replica.queue('q').isGrowing).toBe(true)

  synchronise(replica)

  expect(replica.queue('q').isGrowing).toBeUndefined()
})

test('a queue from before the feature flag does not grow', () => {
  const replica = declaredOn('a', QUORUM, allFlagsExcept(oldFlag('warren_0.8.0')))
  replica.do({ kind: 'enableFeatureFlag', name: FEATURE_FLAG_NAMES.at(-1) })

  join(replica, 'bc')

  expect(mirrorsOf(replica)).toBe('')
})

test('a snapshot keeps the growth', () => {
  const { metadata } = declaredOn('a')

  expect([...Metadata.restore(metadata.snapshot()).queues()]).toMatchObject([{ isGrowing: true }])
})
