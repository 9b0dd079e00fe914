import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { ParentGate } from './parent-gate.ts'

const TIMEOUT = fail({ kind: 'timeout' })

/** A partition whose parent ended at `parentEnd`. It has 50 messages, and `reply` has the group's position in it. */
function partition(parentEnd?: number) {
  const states = new Map(parentEnd === undefined ? [] : [['parent-end', String(parentEnd)]])
  return {
    states,
    reply: ok({}),
    tracking: vi.fn((done) => done(ok({ states }))),
    resolve: vi.fn((_spec, done) => done(ok(50))),
    track: ([{ name, value }]) => states.set(name, value),
  }
}

function gateOf(...chain: object[]) {
  const time = new ManualTime()
  const opened = vi.fn()
  const groups = { request: (stream, _request, done) => done(stream.reply) }
  const gate = new ParentGate(chain, 'g', { clock: time, timers: time, groups }, opened)
  const opensAfter = (ms: number): number => {
    time.advance(ms)
    return opened.mock.calls.length
  }
  return { time, gate, opensAfter }
}

test.each([
  [{ reply: ok({ position: 19, firstOffset: 19 }) }, 20, 0],
  [{ reply: ok({ position: 20, firstOffset: 0 }) }, 20, 1],
  [{ reply: ok({ position: 5, firstOffset: 20 }) }, 20, 1],
  [{ reply: ok({}) }, 0, 1],
  [{ reply: TIMEOUT }, 0, 0],
  [{ reply: TIMEOUT, isDeleted: true }, 20, 1],
])('with the parent %j, a gate at %i opens %i times', (parent, end, opens) => {
  expect(gateOf(partition(end), parent).opensAfter(0)).toBe(opens)
})

test('a partition waits for all of its ancestors, and one without a parent opens at once', () => {
  const [child, parent, grandparent] = [partition(20), partition(30), partition()]
  const { opensAfter } = gateOf(child, parent, grandparent)
  parent.reply = ok({ position: 20 })
  expect(opensAfter(250)).toBe(0)
  grandparent.reply = ok({ position: 30 })
  expect([opensAfter(250), opensAfter(1000), gateOf(grandparent).opensAfter(0)]).toEqual([1, 1, 1])
})

test("an end that is missing after 30 s becomes the parent's present end", () => {
  const [child, parent] = [partition(), partition()]
  parent.reply = ok({ position: 50 })
  parent.resolve.mockImplementationOnce((_spec, done) => done(TIMEOUT))
  const { opensAfter } = gateOf(child, parent)
  expect([opensAfter(29_999), parent.resolve.mock.calls.length]).toEqual([0, 0])
  expect([opensAfter(1), parent.resolve.mock.calls.length, child.states.size]).toEqual([0, 1, 0])
  expect([opensAfter(500), [...child.states]]).toEqual([1, [['parent-end', '50']]])
})

test('an end that cannot be read is never overwritten', () => {
  const child = partition(20)
  child.tracking.mockImplementation((done) => done(TIMEOUT))
  expect([gateOf(child, partition()).opensAfter(31_000), child.states.get('parent-end')]).toEqual([0, '20'])
})

test.each([0, 20])('a closed gate neither opens nor polls, with the parent at %i', (position) => {
  const child = partition(20)
  const waiting = gateOf(child, partition())
  waiting.gate.close()
  child.tracking.mockImplementation(() => {})
  const asking = gateOf(child, { reply: ok({ position }) })
  asking.gate.close()
  child.tracking.mock.lastCall[0](ok({ states: child.states }))
  expect([waiting.time.pendingTimers, asking.time.pendingTimers, asking.opensAfter(0)]).toEqual([0, 0, 0])
})
