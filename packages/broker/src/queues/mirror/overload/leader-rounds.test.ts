import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { LeaderRounds } from './leader-rounds.ts'

function fiveQueues() {
  const time = new ManualTime()
  const visited = []
  const queues = [0, 1, 2, 3, 4].map((number) => {
    const visit = () => visited.push(number)
    return { isClosed: false, mirrors: { tick: visit, opened: visit, ensureSession: visit } }
  })
  const rounds = new LeaderRounds({ turn: { sliceQueues: 2 }, clock: time, timers: time, localQueues: () => queues })
  return { time, visited, queues, rounds }
}

test('ROUNDS-1: a new lane reaches one slice of the queues per turn, unless they close or the node stops', () => {
  const { time, visited, queues, rounds } = fiveQueues()
  rounds.opened('b')
  expect(visited).toEqual([0, 1])

  queues[2].isClosed = true
  time.step()
  rounds.stop()
  time.step()
  expect(visited).toEqual([0, 1, 3])
})

test('ticks do not accumulate behind an unfinished one', () => {
  const { time, visited, rounds } = fiveQueues()
  rounds.tick(0)
  rounds.tick(0)
  time.step()
  time.step()
  rounds.tick(0)

  expect(visited).toEqual([0, 1, 2, 3, 4, 0, 1])
})
