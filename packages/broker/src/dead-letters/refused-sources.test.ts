import { expect, test } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { RefusedSources } from './refused-sources.ts'

function from(queue: string | number | undefined, isPipelined = true, exchange = 'x') {
  const message = messageOf('m', { exchange, headers: queue === undefined ? {} : { 'x-last-death-queue': queue } })
  if (isPipelined) message.markAsPipelined()
  return message
}

test('messages behind a refused one are refused until their source starts again', () => {
  const sources = new RefusedSources()
  const isOvertaking = (message: ReturnType<typeof from>) => sources.isOvertaking(message, 0)
  expect(isOvertaking(from('q'))).toBe(false)
  sources.add(from('q'), 0)
  const others = [from('other'), from('other', false), from('q', true, 'other')]
  expect([...others, from('q'), from('q', false), from('q')].map(isOvertaking)).toEqual([
    false,
    false,
    false,
    true,
    false,
    false,
  ])
})

test('messages that name no source queue are distinguished by their exchange', () => {
  const sources = new RefusedSources()
  sources.add(from(undefined), 0)
  const messages = [from(undefined), from(5), from(undefined, true, 'other')]
  expect(messages.map((message) => sources.isOvertaking(message, 0))).toEqual([true, true, false])
})

test('a source is forgotten a minute after its refusal', () => {
  const sources = new RefusedSources()
  sources.add(from('q'), 1_000)
  sources.add(from('r'), 2_000)
  const at = (nowMs: number) => ['q', 'r'].map((queue) => sources.isOvertaking(from(queue), nowMs))
  expect([at(60_999), at(61_000)]).toEqual([
    [true, true],
    [false, true],
  ])
})
