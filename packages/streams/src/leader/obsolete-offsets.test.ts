import { isForgotten } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { ObsoleteOffsets } from './obsolete-offsets.ts'

/** A stream whose first message has the offset 10. */
function setUp() {
  const time = new ManualTime()
  const [offsets, states, withMembers] = [new Map(), new Map(), new Set()]
  const log = { firstOffset: 10, tracking: { offsets, states } }
  const heads: bigint[] = []
  const obsolete = new ObsoleteOffsets({
    clock: time,
    log: () => log,
    offset: (name) => offsets.get(name),
    state: (name) => states.get(name),
    hasMembers: (group) => withMembers.has(group),
    track(entries) {
      for (const { kind, name, value } of entries) {
        if (kind === 'head') heads.push(value)
        else if (value === undefined) log.tracking[`${kind}s`].delete(name)
        else log.tracking[`${kind}s`].set(name, value)
      }
    },
  })
  const addGroup = (offset: bigint | undefined, state = {}) => {
    if (offset !== undefined) offsets.set('g', offset)
    states.set('group:g', JSON.stringify({ generation: 1, missed: 0, deliveredEnd: 0, ...state }))
  }
  const wasForgotten = (name: string) => isForgotten(name, (page) => states.get(page))
  return { time, log, offsets, states, withMembers, heads, obsolete, addGroup, wasForgotten }
}

test('the oldest offsets before the first message are dropped, and no more than asked for', () => {
  const { offsets, obsolete, wasForgotten } = setUp()
  for (const [name, offset] of Object.entries({ a: 9n, current: 10n, b: 0n, c: 5n })) offsets.set(name, offset)

  expect(obsolete.drop(2)).toBe(2)
  expect([...offsets.keys()]).toEqual(['current', 'c'])
  expect(['a', 'b', 'c', 'current'].filter(wasForgotten), 'OBSOLETE-3').toEqual(['a', 'b'])

  expect(obsolete.drop(5)).toBe(1)
  expect([...offsets.keys()]).toEqual(['current'])
})

test('an offset that has advanced since the search stays', () => {
  const { offsets, obsolete } = setUp()
  offsets.set('a', 1n).set('b', 1n)
  obsolete.drop(1)

  offsets.set('b', 20n)

  expect(obsolete.drop(1)).toBe(0)
})

test.each([
  ['a message that it must receive as redelivered', { deliveredEnd: 11 }, 0],
  ['a finished range', { finished: [[9, 11]] }, 0],
  ['a rejected range', { rejected: [[12, 13]] }, 0],
  ['only removed messages', { deliveredEnd: 10, finished: [[8, 10]] }, 2],
])('OBSOLETE-1: a group with %s', (_, state, dropped) => {
  const { obsolete, addGroup } = setUp()
  addGroup(3n, state)

  expect(obsolete.drop(1)).toBe(dropped)
})

test('OBSOLETE-2: a group stays while it has a holder or a member', () => {
  const { time, obsolete, addGroup, withMembers } = setUp()
  addGroup(3n, { holder: { node: 'a', incarnation: 1, id: 1 } })
  expect(obsolete.drop(1)).toBe(0)

  addGroup(3n)
  withMembers.add('g')
  time.advance(1_000)
  expect(obsolete.drop(1)).toBe(0)

  withMembers.clear()
  time.advance(1_000)
  expect(obsolete.drop(1)).toBe(2)
})

test.each([
  ['at the start of the stream', { isAtStart: true }, true],
  ['without a position', {}, false],
])('a group %s is dropped, and remembered only if it had a position', (_, state, isRemembered) => {
  const { states, obsolete, addGroup, wasForgotten } = setUp()
  addGroup(undefined, state)

  obsolete.drop(1)

  expect(states.has('group:g')).toBe(false)
  expect(wasForgotten('g')).toBe(isRemembered)
})

test('OBSOLETE-4: the head is truncated up to the dropped position, and no further', () => {
  const { offsets, heads, obsolete } = setUp()
  offsets.set('a', 4n).set('b', 2n)

  obsolete.drop(1)
  obsolete.drop(1)

  expect(heads).toEqual([5n])
})

test('a search that found nothing is repeated as soon as retention advances', () => {
  const { log, offsets, obsolete } = setUp()
  offsets.set('a', 10n)
  expect(obsolete.drop(1)).toBe(0)

  log.firstOffset = 11

  expect(obsolete.drop(1)).toBe(1)
})

test('a drop searches only once, however long its checks take', () => {
  const { time, obsolete, addGroup, withMembers } = setUp()
  addGroup(3n)
  let checks = 0
  withMembers.has = () => {
    checks += 1
    if (checks < 10) time.advance(1_000)
    return true
  }

  expect(obsolete.drop(1)).toBe(0)
  expect(checks).toBe(1)
})
