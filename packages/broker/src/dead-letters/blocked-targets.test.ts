import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { BlockedTargets, RETRY_MS } from './blocked-targets.ts'

function open(...turns) {
  const time = new ManualTime()
  const retries = []
  const blocked = new BlockedTargets({ timers: time, isAwaited: () => false, retry: ({ turn }) => retries.push(turn) })
  const target = blocked.pause(1)
  for (const turn of turns) blocked.add(1, { turn })
  return { time, retries, blocked, target }
}

test('a paused target makes messages wait, and is forgotten at the retry if none waits', () => {
  const { blocked, time } = open()
  expect(blocked.mustWait(1, { turn: 1 })).toBe(true)

  time.advance(RETRY_MS)

  expect([...blocked.uids]).toEqual([])
})

test('a message that is added during a retry takes its place in the order', () => {
  const { blocked, time } = open(1, 2, 3, 5)
  time.advance(RETRY_MS)

  blocked.add(1, { turn: 4 })

  expect(blocked.after(0, 10).map(({ turn }) => turn)).toEqual([2, 3, 4, 5])
  expect(blocked.after(3, 1)).toEqual([{ turn: 4 }])
  expect(blocked.waitingCount).toBe(4)
})

test('a target that is paused again is offered one message, once its last batch has been published', () => {
  const { blocked, time, retries, target } = open(1, 2, 3)
  time.advance(RETRY_MS)

  blocked.pause(1)
  time.advance(RETRY_MS)
  expect(retries).toEqual([1])

  blocked.retried(target)
  time.advance(RETRY_MS)
  expect(retries).toEqual([1, 2])
})

test('closing leaves no target and no timer', () => {
  const { blocked, time } = open(1)

  blocked.close()

  expect([...blocked.uids]).toEqual([])
  expect(time.pendingTimers).toBe(0)
})
