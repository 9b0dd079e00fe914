import type { NodeId, NodeName } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { clusterAfter, nodeUnreachable } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, clusterOf, hare, mole, vole } from '../metadata.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { ALL, placedQueue, QUORUM } from '../state/placement.arbitrary.ts'

function rename(id: NodeId, name: string): Command {
  return { kind: 'renameMember', id, name: name as NodeName }
}

describe('renaming a member', () => {
  test('changes its name and nothing else, once', () => {
    const replica = clusterOf(hare, mole)
    const before = replica.metadata.member(hare)
    expect(replica.do(rename(hare, 'rabbit@new'))).toMatchObject({ changed: true })
    expect(replica.metadata.member(hare)).toEqual({ ...before, name: 'rabbit@new' })
    expect(replica.do(rename(hare, 'rabbit@new'))).toMatchObject({ changed: false })
  })

  test('is refused for a name that another member has, and for no member', () => {
    const replica = clusterOf(hare, mole)
    const taken = replica.metadata.member(mole)?.name ?? ''
    expect(replica.refuse(rename(hare, taken))).toEqual({ kind: 'memberNameTaken', node: taken })
    expect(replica.refuse(rename(vole, 'rabbit@new'))).toMatchObject({ kind: 'noSuchMember' })
  })
})

describe('the queues of a removed member', () => {
  const ALWAYS = { policy: { 'ha-mode': 'all', 'ha-promote-on-failure': 'always' } }
  const WAITING = { mirrors: 'bc', parted: 'b', down: 'ab', state: 'down' }
  const GROUP = { ...QUORUM, mirrors: 'bc', syncSet: 'abc', quorum: 'abc' }
  const REQUESTED = { from: 'a', to: 'c', isRequested: true }

  test.each([
    ['remembers the size of a group that it led', 'a', GROUP, { formerGroupSize: 3 }],
    ['rounds an even size down', 'b', { ...GROUP, mirrors: 'bcd' }, { formerGroupSize: 3 }],
    ['remembers no size for a classic queue', 'b', { ...ALL, mirrors: 'bc' }, { formerGroupSize: undefined }],
    [
      'remembers no size without the flag',
      'b',
      { ...GROUP, featureFlags: allFlagsExcept(oldFlag('queue_maintenance')) },
      { formerGroupSize: undefined },
    ],
    ['forgets its former replica', 'd', { ...GROUP, parted: 'd' }, { parted: [], formerGroupSize: undefined }],
    ['keeps a requested move to another node', 'b', { ...WAITING, move: REQUESTED }, { move: REQUESTED }],
    [
      'keeps the sync set for a successor that is down',
      'a',
      { ...ALL, mirrors: 'bc', syncSet: 'abc', down: 'abc', state: 'down' },
      { leader: 'b', syncSet: ['b', 'c'] },
    ],
    ['waits for the replica that was last in sync', 'a', { ...ALL, ...WAITING }, { leader: 'b', state: 'down' }],
    ['promotes a running mirror if the policy allows a loss', 'a', { ...ALWAYS, ...WAITING }, { leader: 'c' }],
    [
      'promotes a running mirror without replica_succession',
      'a',
      { ...ALL, ...WAITING, featureFlags: allFlagsExcept(oldFlag('replica_succession')) },
      { leader: 'c' },
    ],
  ])('the removal %s', (_, id, placement, expected) => {
    const { replica } = placedQueue(placement)

    replica.do({ kind: 'removeMember', id })

    expect(replica.queue('q')).toMatchObject(expected)
  })
})

test.each([
  { kind: 'setMemberRole', id: mole, role: 'ram' },
  { kind: 'setFailureDomain', node: mole, zone: 'z', machine: 'm' },
  { kind: 'setClusterName', name: 'n' },
  nodeUnreachable(mole),
])('a repeated $kind changes nothing', (command) => {
  expect(clusterAfter([command]).do(command).changed).toBe(false)
})
