import { expect, test } from 'vitest'
import { RecordedOutput, reasonOf } from '../../test-support/packet-fields.ts'
import { PublishResponses } from './publish-responses.ts'

function open(packetIds: readonly number[], packetBytesMax = 100) {
  const output = new RecordedOutput()
  const responses = new PublishResponses(output, packetBytesMax)
  for (const packetId of packetIds) responses.expect(packetId, 1)
  return { output, responses }
}

test('a repeated packet id gets each of its answers, after those of older publishes', () => {
  const { output, responses } = open([1, 2, 2])

  responses.answer(2, 0x10)
  responses.answer(2, 0x83)
  responses.answer(1, 0)

  expect(output.packets().map(({ reasonCode }) => reasonCode)).toEqual([0, 0x10, 0x83])
})

test.each([
  [13, 'full'],
  [12, undefined],
])('with a Maximum Packet Size of %i, the Reason String is %s', (max, text) => {
  const { output, responses } = open([1], max)

  responses.answer(1, { reason: 0x97, text: 'full' })

  expect(output.packets()[0].properties?.reasonString).toBe(text)
})

test('more than 65,535 unanswered publishes exceed the Receive Maximum', () => {
  const { responses } = open(Array(65_535).fill(1))

  expect(reasonOf(() => responses.expect(1, 1))).toBe(0x93)
})
