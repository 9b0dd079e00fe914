import { ManualTime } from '@warren/fakes'
import { describe, expect, test, vi } from 'vitest'
import { A, B, C, recordWith } from '../../../../test-support/queue-fakes.ts'
import { ReplicaVisits } from './replica-visits.ts'

const DORMANT_AFTER_MS = 1_000

function open({ wokenMax = 2, sliceUnits = 100 } = {}) {
  const clock = new ManualTime({ startMs: 0 })
  const mirror = { state: 'running', isReachable: true, isStarting: false }
  const scheduler = {
    units: 0,
    sliceUnits,
    charge(units) {
      this.units += units
    },
  }
  const pending = []
  const wakeFor = vi.fn()
  const visits = new ReplicaVisits({
    clock,
    timers: { soon: (act) => pending.push(act) },
    turn: { scheduler },
    dormantAfterMs: DORMANT_AFTER_MS,
    stateOf: () => mirror.state,
    canReach: () => mirror.isReachable,
    hasUnfinishedCommand: () => mirror.isStarting,
    wakeFor,
  })
  visits.wokenMax = wokenMax
  return {
    visits,
    clock,
    mirror,
    wakeFor,
    woken: () => wakeFor.mock.calls.map(([uid]) => uid),
    nextTurn() {
      for (const act of pending.splice(0)) act()
    },
    begin({ vhost = '/', isWoken = true, pins = 0, consumerCount = 0, readyCount = 0, ...mirrors } = {}) {
      const queue = { record: { vhost }, pins, machine: { consumerCount, readyCount }, mirrors }
      visits.begin(queue, isWoken)
      return queue
    },
  }
}

describe('VISIT-3: a dormant queue', () => {
  test.each([
    ['the mirror that is out of sync', 'syncSet', 'running', [C]],
    ['every mirror after a restart', 'noMirror', 'running', [B, C]],
    ['no mirror while the queue is down', 'noMirror', 'down', []],
  ])('wakes for %s', (_, trust, state, mirrors) => {
    const { visits, wakeFor, nextTurn } = open()

    visits.review(recordWith({ state, mirrors: [B, C], syncSet: [A, B] }), trust)
    nextTurn()

    expect(wakeFor.mock.calls.map(([, mirror]) => mirror)).toEqual(mirrors)
  })

  test.each([
    ['unreachable', { isReachable: false }, [1]],
    ['starting', { isStarting: true }, [1]],
    ['down', { state: 'down' }, [1]],
    ['removed', { state: 'removed' }, []],
  ])('keeps a request only for a member, and sleeps on while that mirror is %s', (_, outage, later) => {
    const { visits, mirror, woken, nextTurn } = open()
    Object.assign(mirror, outage)
    visits.request(1, B)
    visits.tick()
    nextTurn()
    expect(woken()).toEqual([])

    Object.assign(mirror, { state: 'running', isReachable: true, isStarting: false })
    visits.tick()
    nextTurn()
    expect(woken()).toEqual(later)
  })

  test('does not wake again for a mirror that its last visit has compared', () => {
    const { visits, wakeFor, nextTurn } = open()
    const record = recordWith({ mirrors: [B, C], syncSet: [A, B] })
    visits.review(record, 'noMirror')

    visits.fellAsleep(record)
    nextTurn()

    expect(wakeFor.mock.calls).toEqual([[record.uid, C]])
  })

  test('does not wake after the application has stopped', () => {
    const { visits, woken, nextTurn } = open()
    visits.request(1, B)

    visits.stop()
    nextTurn()

    expect(woken()).toEqual([])
  })
})

describe('VISIT-4', () => {
  test('requested queues wake once each, in order, and one slice per turn', () => {
    const { visits, woken, nextTurn } = open({ sliceUnits: 2 })
    for (const uid of [3, 1, 3, 2]) visits.request(uid, B)

    nextTurn()
    expect(woken()).toEqual([3, 1])

    nextTurn()
    expect(woken()).toEqual([3, 1, 2])
  })

  test('a request waits while half of the limit is in use', () => {
    const { visits, begin, woken, nextTurn } = open()
    const queue = begin()
    visits.request(1, B)
    nextTurn()
    expect(woken()).toEqual([])

    visits.keep(queue)
    nextTurn()
    expect(woken()).toEqual([1])
  })

  test('only the woken queues of a vhost shut its gate', () => {
    const { visits, begin } = open()
    const { gate } = begin().visit.woken
    begin({ vhost: 'other' })
    begin({ isWoken: false })
    visits.tick()
    expect(gate.isShut).toBe(false)

    begin()
    expect(gate.isShut).toBe(true)
  })

  test.each([
    [1, true],
    [2, false],
    [3, false],
  ])('after %i of 3 visits, a gate with a limit of 2 is shut: %s', (count, isShut) => {
    const { visits, begin, nextTurn } = open()
    const queues = [begin(), begin(), begin()]
    const { gate } = queues[0].visit.woken

    for (const queue of queues.slice(0, count)) visits.end(queue)
    visits.tick()
    nextTurn()

    expect(gate.isShut).toBe(isShut)
  })
})

test('VISIT-5: the number of queues that stay open is limited in each idle period', () => {
  const { visits, begin, clock } = open({ wokenMax: 1 })
  for (let period = 0; period < 2; period += 1) {
    const queue = begin()
    visits.keep(queue)
    visits.keep(queue)
    expect(visits.isCrowded, 'a queue counts once').toBe(false)

    visits.keep(begin())
    clock.advance(DORMANT_AFTER_MS - 1)
    visits.tick()
    expect(visits.isCrowded).toBe(true)

    clock.advance(1)
    visits.tick()
    expect(visits.isCrowded).toBe(false)
  }
})

describe('a visit', () => {
  test.each([
    [{ isAtRest: false, readyCount: 1 }, true],
    [{ isAtRest: true }, false],
    [{ isAtRest: true, pins: 1 }, true],
    [{ consumerCount: 1 }, false],
    [{ hasDrainingMirror: true }, true],
    [{ hasDrainingMirror: true, readyCount: 1 }, false],
  ])('of a queue with %j continues: %s', (facts, continues) => {
    const { visits, begin } = open()

    expect(visits.continues(begin(facts))).toBe(continues)
  })

  test('ends after five seconds if the mirrors do not respond', () => {
    const { visits, begin, clock } = open()
    const queue = begin()

    clock.advance(5_000)

    expect(visits.continues(queue)).toBe(false)
  })

  test.each([
    ['has succeeded slowly', 3_000, true, true],
    ['has succeeded quickly', 1_000, true, false],
    ['has failed', 3_000, false, false],
  ])('is extended only under overload: an earlier one %s (VISIT-8)', (_, durationMs, isAtRest, isExtended) => {
    const { visits, begin, clock } = open()
    const [earlier, queue] = [begin({ isAtRest }), begin()]
    clock.advance(durationMs)
    visits.end(earlier)

    clock.advance(5_000 - durationMs)
    expect(visits.continues(queue)).toBe(isExtended)
    clock.advance(durationMs)
    expect(visits.continues(queue), 'without further progress').toBe(false)
  })

  test('lasts at most a minute during a metadata command (VISIT-8)', () => {
    const { visits, begin, clock, mirror } = open()
    const [, queue] = [begin(), begin()]
    mirror.isStarting = true

    clock.advance(59_999)
    expect(visits.continues(queue)).toBe(true)
    clock.advance(1)
    expect(visits.continues(queue)).toBe(false)
  })

  test('sends the withheld answers once when it ends (VISIT-7)', () => {
    const { visits, begin } = open()
    const queue = begin()
    const sendAnswers = vi.fn()
    queue.visit.whenEnded = [sendAnswers]

    visits.end(queue)
    visits.end(queue)

    expect(sendAnswers).toHaveBeenCalledTimes(1)
  })
})
