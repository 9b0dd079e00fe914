import { GROUP_BYTES_MAX } from '@warren/storage'
import { expect, test } from 'vitest'
import { type CommitShape, planOf } from './commit-plan.ts'

const MIB = 1024 ** 2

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
  [LOCAL, 'oneBlock'],
  [{ ...LOCAL, ...SINGLE }, 'oneBlock'],
  [{ ...LOCAL, soleQueueAcks: 1 }, 'oneBlock'],
  [{ ...LOCAL, loggedBytes: GROUP_BYTES_MAX }, 'oneBlock'],
  [{ ...LOCAL, loggedBytes: GROUP_BYTES_MAX + 1 }, 'twoPhase'],
  [{ ...LOCAL, messages: 65_536, copies: 65_536 }, 'oneBlock'],
  [{ ...LOCAL, messages: 65_536, copies: 65_537 }, 'staged, all messages'],

  [SINGLE, 'singlePublish'],
  [{ ...SINGLE, hasStreamTarget: true, copiedBytes: 20 * MIB }, 'singlePublish'],
  [{ ...SINGLE, mayBeRefusedRemotely: true }, 'twoPhase'],

  [{ soleQueueAcks: 1 }, 'acknowledgements'],
  [{ soleQueueAcks: 4_096 }, 'acknowledgements'],
  [{ soleQueueAcks: 4_097 }, 'twoPhase'],

  [{ copies: 16_384, copiedBytes: 16 * MIB }, 'twoPhase'],
  [{ copies: 16_385 }, 'staged, all messages'],
  [{ copiedBytes: 16 * MIB + 1 }, 'staged, all messages'],
  [{ hasStreamTarget: true }, 'staged'],
  [{ isRestOfStaged: true, copies: 16_385 }, 'twoPhase'],
  [{ isRestOfStaged: true, copiedBytes: 16 * MIB + 1 }, 'tooLarge'],

  [{ hasLastingQueue: false }, 'twoPhase'],
  [{ groupStreams: 2 }, 'twoPhase'],
  [{ groupStreams: 1, ...NO_QUEUE }, 'twoPhase'],
  [{ groupStreams: 2, ...NO_QUEUE }, 'twoPhaseInCommitQueue'],
  [{ groupStreams: 1, hasLastingQueue: false }, 'twoPhaseInCommitQueue'],
])('a commit with %j has the plan %s', (facts, expected) => {
  const plan = planOf({ ...TWO_MESSAGES, ...facts })
  expect(plan.kind === 'staged' && plan.isLarge ? 'staged, all messages' : plan.kind).toBe(expected)
})
