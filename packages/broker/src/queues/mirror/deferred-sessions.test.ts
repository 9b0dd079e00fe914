import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { Turn } from '../../turn.ts'
import { KIND_MIRROR_MESSAGE, KIND_MIRROR_SLICE_END } from '../records/wire/mirror-codec.ts'
import { DeferredSessions } from './deferred-sessions.ts'

const [UID, LEADER, EPOCH] = [7, 'a', 2]
const MIB = 1024 * 1024

function runAll(clock: ManualTime): void {
  while (clock.step());
}

function deferring(freeBytes = Number.POSITIVE_INFINITY) {
  const clock = new ManualTime()
  const memory = new NodeMemory(clock)
  const account = memory.open().ofVhost('/')
  vi.spyOn(account, 'freeBytes').mockImplementation(() => freeBytes - memory.totalBytes)
  const applied = []
  const sessions = new DeferredSessions({
    account: { ofVhost: () => account },
    clock,
    turn: new Turn(clock),
    applyRecord: (_replica, kind, body) => applied.push(kind === KIND_MIRROR_SLICE_END ? 'end' : body.readUInt32BE()),
  })
  const replica = {
    uid: UID,
    vhost: '/',
    epoch: EPOCH,
    leader: LEADER,
    open() {},
    holds: (index) => applied.includes(index),
  }
  sessions.begin({ replica, leader: LEADER, epoch: EPOCH, opened: {}, aheadMs: 0 }, true)

  const added = []
  const add = (count: number, body = Buffer.alloc(4)): void => {
    for (let left = count; left > 0; left -= 1) {
      // Equal large bodies share one copy, which keeps the test small.
      if (body.length < MIB) body.writeUInt32BE(added.length)
      added.push(body.readUInt32BE())
      sessions.add(UID, KIND_MIRROR_MESSAGE, body, 0)
    }
  }
  const end = () => sessions.add(UID, KIND_MIRROR_SLICE_END, Buffer.of(1), 0)
  return { clock, memory, sessions, added, applied, add, end }
}

test.each([
  ["a session's limit", Number.POSITIVE_INFINITY, 64],
  ['half of the free memory', 20 * MIB, 10],
])('the records are applied once they reach %s (DEFERRED-2)', (_, freeBytes, countMax) => {
  const { clock, applied, add } = deferring(freeBytes)
  const body = Buffer.alloc(MIB)
  add(countMax - 1, body)
  runAll(clock)
  expect(applied).toHaveLength(0)

  add(1, body)
  runAll(clock)
  expect(applied).toHaveLength(countMax)
})

test('a long session is applied over several turns, and later records keep their order (DEFERRED-5)', () => {
  const { clock, memory, sessions, added, applied, add, end } = deferring()
  add(2000)
  end()
  expect(applied.length).toBeGreaterThan(0)
  expect(applied.length).toBeLessThan(1000)

  const bytes = memory.totalBytes
  add(2000)
  expect(memory.totalBytes, 'the waiting records do not grow').toBe(bytes)
  runAll(clock)
  expect(applied, 'the end of the synchronisation comes last').toEqual([...added, 'end'])
  expect(sessions.has(UID, LEADER, EPOCH)).toBe(false)
  expect(memory.totalBytes).toBe(0)
})

test('a closed lane discards a session only if it has not started (DEFERRED-5)', () => {
  const [waiting, started] = [deferring(), deferring()]
  for (const { add } of [waiting, started]) add(2000)
  started.end()
  for (const { sessions, clock } of [waiting, started]) {
    sessions.closed(LEADER)
    runAll(clock)
  }

  expect(waiting.applied).toEqual([])
  expect(started.applied).toEqual([...started.added, 'end'])
})

test('a delivery applies the records only up to its message (DEFERRED-2)', () => {
  const { sessions, applied, add } = deferring()
  add(2000)
  sessions.applyFor(UID, 1500)

  expect(applied.at(-1)).toBe(1500)
})

test('no record is applied after the stop', () => {
  const { clock, memory, sessions, applied, add, end } = deferring()
  add(2000)
  end()
  const count = applied.length
  sessions.stop()
  runAll(clock)

  expect(applied).toHaveLength(count)
  expect(memory.totalBytes).toBe(0)
})

test('large records that arrive between the slices keep the session within half of the free memory', () => {
  const { memory, add, end } = deferring(20 * MIB)
  add(20_000)
  end()
  add(30, Buffer.alloc(MIB))

  expect(memory.totalBytes).toBeLessThan(10 * MIB)
})
