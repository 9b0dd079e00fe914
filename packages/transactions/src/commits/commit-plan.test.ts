import { ATOMIC_COMMITS, WARREN_0_4 } from '@warren/model'
import { GROUP_BYTES_MAX } from '@warren/storage'
import { expect, test } from 'vitest'
import { type CommitShape, planOf } from './commit-plan.ts'

const MIB = 1024 ** 2
const ALL = new Set([ATOMIC_COMMITS.name, WARREN_0_4.name])
const OF_0_3 = new Set([ATOMIC_COMMITS.name])
const NONE = new Set<string>()

/** Two small messages for a durable queue on another node. */
const TWO_MESSAGES: CommitShape = {
  messages: 2,
  copies: 2,
  copiedBytes: 200,
  loggedBytes: 200,
  isSinglePublish: false,
  mayBeRefusedRemotely: false,
  isOnThisNode: false,
  soleQueueAcks: 0,
  hasQueue: true,
  hasLastingQueue: true,
  hasStreamTarget: false,
  groupStreams: 0,
  isRestOfStaged: false,
}
const LOCAL = { isOnThisNode: true }
const SINGLE = { isSinglePublish: true, messages: 1, copies: 1 }
const NO_QUEUE = { hasQueue: false, hasLastingQueue: false }

test.each([
  [LOCAL, ALL, 'oneBlock'],
  [LOCAL, NONE, 'oneBlock'],
  [{ ...LOCAL, ...SINGLE }, ALL, 'oneBlock'],
  [{ ...LOCAL, soleQueueAcks: 1 }, ALL, 'oneBlock'],
  [{ ...LOCAL, loggedBytes: GROUP_BYTES_MAX }, ALL, 'oneBlock'],
  [{ ...LOCAL, loggedBytes: GROUP_BYTES_MAX + 1 }, ALL, 'twoPhase'],
  [{ ...LOCAL, loggedBytes: GROUP_BYTES_MAX + 1 }, NONE, 'notAtomic'],
  [{ ...LOCAL, messages: 65_536, copies: 65_536 }, ALL, 'oneBlock'],
  [{ ...LOCAL, messages: 65_536, copies: 65_537 }, ALL, 'staged, all messages'],
  [{ ...LOCAL, messages: 65_536, copies: 65_537 }, NONE, 'oneBlock'],

  [SINGLE, ALL, 'singlePublish'],
  [{ ...SINGLE, hasStreamTarget: true, copiedBytes: 20 * MIB }, ALL, 'singlePublish'],
  [{ ...SINGLE, mayBeRefusedRemotely: true }, ALL, 'twoPhase'],
  [{ ...SINGLE, mayBeRefusedRemotely: true }, NONE, 'notAtomic'],
  [{}, NONE, 'notAtomic'],

  [{ soleQueueAcks: 1 }, ALL, 'acknowledgements'],
  [{ soleQueueAcks: 4_096 }, ALL, 'acknowledgements'],
  [{ soleQueueAcks: 4_097 }, ALL, 'twoPhase'],
  [{ soleQueueAcks: 1 }, OF_0_3, 'twoPhase'],

  [{ copies: 16_384, copiedBytes: 16 * MIB }, ALL, 'twoPhase'],
  [{ copies: 16_385 }, ALL, 'staged, all messages'],
  [{ copiedBytes: 16 * MIB + 1 }, ALL, 'staged, all messages'],
  [{ hasStreamTarget: true }, ALL, 'staged'],
  [{ isRestOfStaged: true, copies: 16_385 }, ALL, 'twoPhase'],
  [{ isRestOfStaged: true, copiedBytes: 16 * MIB + 1 }, ALL, 'tooLarge'],

  [{ hasLastingQueue: false }, ALL, 'twoPhase'],
  [{ groupStreams: 2 }, ALL, 'twoPhase'],
  [{ groupStreams: 1, ...NO_QUEUE }, ALL, 'twoPhase'],
  [{ groupStreams: 2, ...NO_QUEUE }, ALL, 'twoPhaseInCommitQueue'],
  [{ groupStreams: 1, hasLastingQueue: false }, ALL, 'twoPhaseInCommitQueue'],
])('a commit with %j and the flags %o has the plan %s', (facts, flags, expected) => {
  const plan = planOf({ ...TWO_MESSAGES, ...facts }, flags)
  expect(plan.kind === 'staged' && plan.isLarge ? 'staged, all messages' : plan.kind).toBe(expected)
})
