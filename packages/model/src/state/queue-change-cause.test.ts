import { expect, test } from 'vitest'
import { queueChangeCause } from './queue-change-cause.ts'

/** `a` leads, and its mirror `b` has never been in sync. */
const BEFORE = { leader: 'a', state: 'running', mirrors: ['b'], syncSet: ['a'], quorum: [], parted: [], settings: {} }
const MOVE = { move: { from: 'a', to: 'b' } }
const ON_FAILURE = { settings: { mirroring: { promoteOnFailure: 'always' } } }
const ON_SHUTDOWN = { settings: { mirroring: { promoteOnShutdown: 'always' } } }

test.each([
  ['the leader stays', {}, { leader: 'a' }, true, 'sameLeader'],
  ['an in-sync mirror leads', { syncSet: ['a', 'b'] }, {}, false, 'promotion'],
  ['a member of the last majority leads', { quorum: ['b'] }, {}, false, 'promotion'],
  ['the leader yields to a longer log', { parted: ['b'] }, {}, false, 'promotion'],
  ['the queue stays down', {}, { state: 'down' }, false, 'promotion'],
  ['a policy promotes a mirror that was never in sync', ON_FAILURE, {}, false, 'outOfSyncPromotion'],
  ['a policy promotes an outdated mirror', { ...ON_SHUTDOWN, parted: ['b'] }, {}, false, 'outOfSyncPromotion'],
  ['an outdated mirror succeeds a removed leader', { parted: ['b'] }, { mirrors: [] }, false, 'outOfSyncPromotion'],
  ['a policy promotes the target of a move', { ...MOVE, ...ON_FAILURE }, {}, false, 'outOfSyncPromotion'],
  ['the target of a move has caught up', MOVE, {}, true, 'move'],
  ['another node than the target leads', { move: { to: 'c' }, syncSet: ['a', 'b'] }, {}, true, 'promotion'],
  ['the target leads a queue that was down', { ...MOVE, state: 'down' }, {}, true, 'promotion'],
  ['the target leads as a member of the last majority', { ...MOVE, quorum: ['b'] }, {}, true, 'promotion'],
  ['ha-promote-on-failure may have promoted the target', { ...MOVE, ...ON_FAILURE }, {}, true, 'promotion'],
  ['ha-promote-on-shutdown may have promoted the target', { ...MOVE, ...ON_SHUTDOWN }, {}, true, 'promotion'],
])('the cause of a change in which %s', (_name, before, after, isFormerLeaderRunning, cause) => {
  const queue = { leader: 'b', state: 'running', mirrors: ['a'], ...after }
  expect(queueChangeCause({ isRunning: () => isFormerLeaderRunning }, { ...BEFORE, ...before }, queue)).toBe(cause)
})
