import { expect, test } from 'vitest'
import { chunkOf, FakeStream, fakeNode } from '../../test-support/stream-fakes.ts'
import { MessageLookup } from './message-lookup.ts'

function setUp(filters = []) {
  const stream = new FakeStream(chunkOf(0, ['w', 'x']), chunkOf(2, ['y', 'z']))
  const lookup = new MessageLookup(stream, { filters, values: new Set() }, fakeNode(), () => {})
  return (offset: number): string => {
    let step = lookup.step(offset)
    while (step === 'reading') step = lookup.step(offset)
    if (typeof step === 'string') return step

    const text = step.source.toString('latin1', step.start, step.end)
    lookup.forgetMessage()
    return text
  }
}

test('messages are found in any order, and repeatedly', () => {
  expect([3, 0, 0, 2, 1].map(setUp())).toEqual([...'zwwyx'])
})

test('a delivered message is found although a filter on the time no longer matches it', () => {
  const find = setUp([{ passes: 1, matches: () => false }])
  expect(find(1)).toBe('x')
})
