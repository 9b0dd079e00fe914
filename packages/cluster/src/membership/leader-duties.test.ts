import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { LeaderDuties } from './leader-duties.ts'

test.each([
  ['leader', ['nodeDown', 'promoteVoter']],
  ['follower', []],
])('with a restarted member and a learner in sync, a %s proposes %j (METADATA-6)', (role, expected) => {
  const members = ['restarted', 'learner'].map((id) => ({ id, role: 'disc', running: true, incarnation: 1 }))
  const propose = vi.fn()
  const duties = new LeaderDuties({
    self: { id: 'self' },
    node: {
      role,
      commitIndex: 1,
      configuration: { voters: ['self'], learners: ['learner'] },
      progress: () => ({ isActive: true, matchIndex: 1 }),
    },
    metadata: {
      member: () => undefined,
      members: () => members,
      allMembers: () => members,
      standbyMembers: () => [],
      recentChanges: { count: 0 },
      featureFlags: new Set(),
    },
    detector: { incarnation: (id) => (id === 'restarted' ? 2 : 1), isSuspected: () => false, isGone: () => false },
    clock: new ManualTime(),
    log: SILENT_LOG,
    isInOtherLineage: () => false,
    isStopping: () => false,
    isDiskFull: () => false,
    isStoreBehind: () => false,
    canReach: () => true,
    standbyVoters: () => [],
    propose,
    changeVoters: propose,
  })
  duties.checkMembers()
  duties.tick()
  expect(propose.mock.calls.map(([{ kind }]) => kind)).toEqual(expected)
})
