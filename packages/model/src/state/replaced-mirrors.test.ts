/** PLACE-15 */

import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, currentCluster, nodeDown, type Replica, setDraining } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'

function list(replica: Replica, nodes: string): void {
  replica.do(setPolicy('p', '', { 'ha-mode': 'nodes', 'ha-params': [...nodes].map((node) => `rabbit@${node}`) }))
}

/** The node a leads the queue. */
function queueOn(nodes: string, featureFlags = FEATURE_FLAG_NAMES): Replica {
  const replica = currentCluster([...'abcd'] as NodeId[], featureFlags)
  list(replica, nodes)
  replica.declareQueue('q', { leader: 'a' })
  return replica
}

function synchronise(replica: Replica, node: string): void {
  const { uid, epoch, mirrorsChangedAt } = replica.queue('q')
  replica.do({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt })
}

/** The leader, and then the mirrors. A replica that is in sync is in upper case. */
function replicasOf(replica: Replica): string {
  const { leader, mirrors, syncSet } = replica.queue('q')
  return [leader, ...mirrors].map((node) => (syncSet.includes(node) ? node.toUpperCase() : node)).join('')
}

test.each([
  ['ab', 'ac', 'c', ['ABc', 'AC']],
  ['ab', 'bc', 'c', ['ABc', 'BC']],
  ['ab', 'cd', 'cd', ['ABcd', 'CBd', 'CD']],
  ['abc', 'ad', 'd', ['ABd', 'AD']],
  ['ab', 'c', 'c', ['Ac', 'C']],
  ['abc', 'ab', '', ['AB']],
  ['ab', 'ax', '', ['A']],
])('a queue on %s that moves to %s, while %j are synchronised, has the replicas %j', (from, to, order, expected) => {
  const replica = queueOn(from)

  list(replica, to)
  const steps = [replicasOf(replica)]
  for (const node of order) {
    synchronise(replica, node)
    steps.push(replicasOf(replica))
  }

  expect(steps).toEqual(expected)
})

test('a mirror stays while its replacement is down', () => {
  const replica = queueOn('ab')
  replica.do(nodeDown('c', 1))

  list(replica, 'ac')

  expect(replicasOf(replica)).toBe('AB')
})

test('an unlisted mirror takes over from a leader that fails', () => {
  const replica = queueOn('ab')
  list(replica, 'ac')

  replica.do(nodeDown('a', 1))

  expect(replica.queue('q')).toMatchObject({ leader: 'b', state: 'running' })
})

test('an unlisted mirror is removed when its node goes down', () => {
  const replica = queueOn('ab')
  list(replica, 'ac')

  replica.do(nodeDown('b', 1))

  expect(replicasOf(replica)).toBe('Ac')
})

test('an unlisted leader that is drained hands over, and stays as a mirror', () => {
  const replica = queueOn('ab')
  list(replica, 'bc')

  replica.do(setDraining('a', 1))
  synchronise(replica, 'a')

  expect(replicasOf(replica)).toBe('BcA')
})

test('before the feature flag, an unlisted mirror is removed at once', () => {
  const replica = queueOn('ab', allFlagsExcept(oldFlag('warren_0.8.0')))

  list(replica, 'ac')

  expect(replicasOf(replica)).toBe('Ac')
})
