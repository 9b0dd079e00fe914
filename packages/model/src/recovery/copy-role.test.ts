import { expect, test } from 'vitest'
import { completeReplicas } from '../schema/quorum.ts'
import {
  areAllCopiesInSync,
  awaitsRelease,
  copyRole,
  hasCompleteCopy,
  hasLeftSyncSet,
  hostsReplica,
  isLeaderAlone,
  keepsCopy,
  primaryCopies,
  wasInSync,
} from './copy-role.ts'

const EVERY_ROLE = {
  leader: 'a',
  mirrors: [...'bcdef'],
  syncSet: [...'ab'],
  quorum: [...'abc'],
  yielded: ['d'],
  parted: [...'cdeg'],
  standby: 'h',
  extraStandbys: { nodes: ['i'], movingTo: 'i' },
}
const NODES = [...'abcdefghij']

test('each copy of a queue has one role', () => {
  const roles = NODES.map((node) => copyRole(EVERY_ROLE, node))
  expect(roles.join(' ')).toBe('leader inSync complete yielded outdated unsynced parted standby newStandby none')
})

test.each([
  [keepsCopy, 'abcdefghi'],
  [hostsReplica, 'abcdef'],
  [hasCompleteCopy, completeReplicas(EVERY_ROLE).join('')],
  [wasInSync, 'abcdeg'],
  [hasLeftSyncSet, 'cdeg'],
  [awaitsRelease, 'g'],
])('%o is true for the nodes %s', (question, nodes) => {
  expect(NODES.filter((node) => question(EVERY_ROLE, node)).join('')).toBe(nodes)
})

test('each copy in the primary site is listed once', () => {
  expect(primaryCopies(EVERY_ROLE).join('')).toBe('abcdefg')
})

test.each([
  ['no other copy', {}, { isAlone: true, areInSync: true }],
  ['a standby replica', { standby: 'b' }, { isAlone: true, areInSync: true }],
  ['a mirror in sync', { mirrors: ['b'], syncSet: [...'ab'] }, { isAlone: false, areInSync: true }],
  ['a new mirror', { mirrors: ['b'] }, { isAlone: false, areInSync: false }],
  ['a parted replica', { parted: ['b'] }, { isAlone: false, areInSync: false }],
])('a queue with %s (%j) is %j', (_, fields, { isAlone, areInSync }) => {
  const queue = { leader: 'a', mirrors: [], syncSet: ['a'], parted: [], ...fields }
  expect(isLeaderAlone(queue)).toBe(isAlone)
  expect(areAllCopiesInSync(queue)).toBe(areInSync)
})
