import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { PeerLateness } from './peer-lateness.ts'

const QUORUM = { mirrors: ['b', 'c'], syncSet: ['a', 'b', 'c'], parted: [], settings: { type: 'quorum' } }
const MIRRORED = { ...QUORUM, settings: { type: 'classic', mirroring: {} } }

/** Node `a` leads one queue. */
function setUp(record = QUORUM) {
  const time = new ManualTime()
  const members = { a: {}, b: {}, c: { name: 'rabbit@c', incarnation: 1 }, d: {}, e: {} }
  const state = {
    isBusy: false,
    isCopying: false,
    reported: [],
    pausedMs: 0,
    get excluded() {
      return lateness.facts().flatMap(({ node, isExcluded }) => (isExcluded ? [node] : []))
    },
  }
  const log = { ...SILENT_LOG, warn: vi.fn() }
  const lateness = new PeerLateness({
    clock: { nowMs: () => time.nowMs() + state.pausedMs },
    timers: time,
    log,
    member: (node) => members[node],
    isBusy: () => state.isBusy,
    isCopyingTo: () => state.isCopying,
    changed: (reported) => Object.assign(state, { reported }),
  })
  const reached = { a: 0, b: 0, c: 0, d: 0, e: 0 }
  const leader = {
    record,
    answeredBy: (node) => reached[node],
    hasSynced: (at) => reached.a >= at,
    dropLateReplicas() {},
  }
  let lastIndex = 0

  /** Publishes `count` messages, one after the other. Each node takes 2 ms unless `delays` names it. */
  function publish(count, delays = {}, pauseMs = 0) {
    for (let i = 0; i < count; i += 1) {
      const index = ++lastIndex
      lateness.sent(leader, index, index, { isAwaited: () => true })
      for (const node of record.syncSet) {
        time.after(delays[node] ?? 2, () => {
          if (node === 'c') state.pausedMs += pauseMs
          reached[node] = index
          lateness.acknowledged(leader, node)
        })
      }
      time.advance(Math.max(100, ...Object.values(delays)))
      lateness.tick()
    }
  }
  return { lateness, members, state, log, publish }
}

test.each([
  [500, 2],
  [150, 6],
])('a follower that takes %i ms is excluded after %i messages (LATE-1)', (delayMs, count) => {
  const { lateness, state, log, publish } = setUp()
  publish(count - 1, { c: delayMs })
  expect(state.excluded).toEqual([])
  publish(1, { c: delayMs })
  expect(state.excluded).toEqual(['c'])
  expect(log.warn.mock.calls).toMatchObject([[expect.any(String), { node: 'rabbit@c' }]])
  expect(lateness.facts()[1]).toMatchObject({ node: 'c', isExcluded: true, exclusions: 1 })
})

test.each([
  ['the distance to another region', { c: 100 }, {}],
  ['disks that are all slow', { a: 500, b: 500, c: 1000 }, {}],
  ['two slow followers', { b: 500, c: 1000 }, {}],
  ['a slow follower of a slow leader', { a: 500, c: 1000 }, {}],
  ['the last follower of a busy leader', { c: 300 }, { isBusy: true }],
  ['the delay behind a copy', { c: 150 }, { isCopying: true }],
])('nobody is excluded for %s (LATE-2)', (_, delays, facts) => {
  const { state, log, publish } = setUp()
  publish(10)
  Object.assign(state, facts)
  publish(100, delays)
  expect(log.warn).not.toHaveBeenCalled()
})

test('a busy leader excludes a follower that is far behind (LATE-2)', () => {
  const { state, publish } = setUp()
  state.isBusy = true
  publish(2, { c: 1500 })
  expect(state.excluded).toEqual(['c'])
})

test('followers that are late in turn are not excluded (LATE-2)', () => {
  const { log, publish } = setUp()
  for (let i = 0; i < 50; i += 1) publish(1, i % 2 === 0 ? { b: 300 } : { c: 300 })
  expect(log.warn).not.toHaveBeenCalled()
})

test('the pauses of the leader do not count against a follower (LATE-2)', () => {
  const { log, publish } = setUp()
  publish(50, { c: 3 }, 400)
  expect(log.warn).not.toHaveBeenCalled()
})

test('occasional long delays exclude nobody (LATE-3)', () => {
  const { log, publish } = setUp()
  for (let i = 0; i < 5; i += 1) {
    publish(1, { c: 5000 })
    publish(50)
  }
  expect(log.warn).not.toHaveBeenCalled()
})

test('the probation starts when the lateness ends, and doubles with each relapse (LATE-4)', () => {
  const { state, publish } = setUp()
  for (const seconds of [30, 60, 120]) {
    publish(100, { c: 500 })
    publish(10 * (seconds - 1))
    expect(state.excluded).toEqual(['c'])
    publish(20)
    expect(state.excluded).toEqual([])
  }
})

test.each([
  ['acknowledges in time', ({ publish }) => publish(40)],
  ['has had no message for a while', ({ state }) => Object.assign(state, { pausedMs: 20_000 })],
])('an excluded follower that %s is no longer reported (LATE-7)', (_, recover) => {
  const leader = setUp()
  leader.publish(2, { c: 500 })
  expect(leader.state.reported).toEqual(['c'])

  recover(leader)
  leader.lateness.tick()
  expect(leader.state.reported).toEqual([])
  expect(leader.state.excluded, 'the probation continues').toEqual(['c'])
})

test('a restart ends the probation', () => {
  const { state, members, publish } = setUp()
  publish(2, { c: 500 })
  members.c.incarnation = 2
  publish(1)
  expect(state.excluded).toEqual([])
})

test('a recovered node takes the place of one that has become slow', () => {
  const { state, publish } = setUp()
  publish(2, { c: 500 })
  publish(20, { b: 500 })
  expect(state.excluded).toEqual(['b'])
})

test('two slow followers of four are both excluded', () => {
  const { state, publish } = setUp({ ...QUORUM, mirrors: [...'bcde'], syncSet: [...'abcde'] })
  publish(3, { c: 500, d: 500 })
  expect(state.excluded).toEqual(['c', 'd'])
})

test('an excluded replica stays out only while the queue can do without it (LATE-5)', () => {
  const { lateness, members, publish } = setUp()
  publish(2, { c: 500 })
  expect(lateness.excludes(QUORUM, 'c')).toBe(true)
  expect(lateness.excludes(QUORUM, 'c', 1), 'a silent member').toBe(false)
  expect(lateness.excludes({ ...QUORUM, syncSet: ['a'], parted: ['b', 'c'] }, 'c'), 'a failed member').toBe(false)
  expect(lateness.excludes({ ...QUORUM, mirrors: ['c'], syncSet: ['a', 'c'] }, 'c'), 'a pair').toBe(false)
  expect(lateness.excludes({ ...QUORUM, syncSet: ['a', 'b'] }, 'c'), 'a new replica').toBe(false)
  expect(lateness.excludes({ ...QUORUM, move: { to: 'c' } }, 'c'), 'a move').toBe(false)
  members.b.isDraining = true
  expect(lateness.excludes(QUORUM, 'c'), 'a drained member').toBe(false)
})

test('a mirrored queue excludes a hung mirror, but not a slow one (LATE-1)', () => {
  const { lateness, members } = setUp()
  members.c.demotion = 'slow'
  expect(lateness.excludes(QUORUM, 'c')).toBe(true)
  expect(lateness.excludes(MIRRORED, 'c')).toBe(false)
  members.c.demotion = 'hung'
  expect(lateness.excludes(MIRRORED, 'c')).toBe(true)
  expect(lateness.excludes({ ...MIRRORED, settings: { type: 'classic', mirroring: { minInSync: 3 } } }, 'c')).toBe(
    false,
  )
})
