import { expect, test, vi } from 'vitest'
import { CHANGED, FOLLOWER, ISOLATED, LEADERLESS, ScriptedNode, voters } from '../../test-support/scripted-node.ts'
import { STOPPING } from '../protocol/membership-messages.ts'

import { stopAsStandby, stopGracefully } from './graceful-stop.ts'

function stopping(stop, ...changes) {
  const node = new ScriptedNode(...changes)
  const done = vi.fn()
  stop(node.host, done)
  return { node, done }
}

test('a node that reaches no running member stops at once', () => {
  expect(stopping(stopGracefully, ISOLATED).done).toHaveBeenCalledTimes(1)
})

test('a leader announces its stop to its successor once that is elected', () => {
  const { node } = stopping(stopGracefully)
  expect(node.replica.wake).toHaveBeenCalled()

  node.set(LEADERLESS)
  node.after(100)
  node.set(FOLLOWER)
  node.after(100)
  expect(node.asked(STOPPING)).toEqual(['b'])
})

test.each([
  ['has no successor', 0, voters('a', 'bc')],
  ['cannot transfer its leadership', 3000, {}],
])('a leader that %s continues its stop after %i ms', (_, ms, change) => {
  const { node } = stopping(stopGracefully, change)
  node.after(ms)

  expect(node.asked(STOPPING)).toEqual(['a'])
})

test.each([0, 5000])('a stop without a leader ends once if nodeDown takes %i ms', (ms) => {
  const { node, done } = stopping(stopGracefully, LEADERLESS)
  node.after(ms)
  node.proposals[0].done(CHANGED)

  expect(node.commands).toMatchObject([{ kind: 'nodeDown', planned: true }])
  expect(done).toHaveBeenCalledTimes(1)
  expect(node.time.pendingTimers).toBe(0)
})

test.each([
  ['leader', 0],
  ['learner', 1],
])('a standby %s delays its stop only if it must announce commits', (role, count) => {
  const { node, done } = stopping(stopAsStandby, { raft: { role } })
  node.after(0)
  expect(done).toHaveBeenCalledTimes(count)

  node.after(1000)
  expect(done).toHaveBeenCalledTimes(1)
})
