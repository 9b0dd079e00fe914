import { expect, test } from 'vitest'
import { trendOf } from './queue-trend.ts'

function trend(messages: number, newestFirst: readonly number[]): readonly number[] {
  const samples = newestFirst.map((sample, index) => ({ sample, timestamp: 60_000 - index * 5_000 }))
  return trendOf({ vhost: '/', name: 'q', messages, messages_details: { rate: 0, samples } })
}

test('the trend runs from the oldest sample to the current length', () => {
  expect(trend(35, [30, 20, 10])).toEqual([10, 20, 30, 35])
})

test('without history, an empty queue is level and a backlog has no trend', () => {
  expect(trend(0, [0])).toEqual([0, 0])
  expect(trend(9, [9])).toEqual([])
})

test('a queue whose leader does not respond has no trend', () => {
  expect(trendOf({ vhost: '/', name: 'q' })).toEqual([])
})
