import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { WaitingSockets } from './waiting-sockets.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function openList(budget) {
  const dropped = []
  return { dropped, list: new WaitingSockets(budget, 1_000, (entry, reason) => dropped.push(`${entry} ${reason}`)) }
}

test('each socket is dropped at its own deadline, unless it has been served', () => {
  const budget = { max: 100, count: 0 }
  const { list, dropped } = openList(budget)
  list.add('served')
  list.add('first')
  expect(list.takeNext()).toBe('served')
  vi.advanceTimersByTime(600)
  list.add('second')

  vi.advanceTimersByTime(999)
  expect(dropped).toEqual(['first timedOut'])
  vi.advanceTimersByTime(1)
  expect(dropped).toEqual(['first timedOut', 'second timedOut'])
  expect(budget.count).toBe(0)
})

test("listeners share one budget, but a listener's crowd does not lock out a few clients of another", () => {
  const budget = { max: 20, count: 0 }
  const [crowded, other] = [openList(budget), openList(budget)]
  for (let i = 0; i < 21; i += 1) crowded.list.add(i)
  for (let i = 0; i < 9; i += 1) other.list.add(i)
  expect(crowded.dropped).toEqual(['0 full'])
  expect(other.dropped).toEqual(['0 full'])

  for (const { list } of [crowded, other]) list.close()
  expect(budget.count).toBe(0)
})
