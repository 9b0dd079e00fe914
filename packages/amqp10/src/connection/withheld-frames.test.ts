import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { ABSENT } from '../frames/delivery-frames.ts'
import { Code } from '../frames/performatives.ts'
import { FRAME_OVERHEAD_BYTES, WithheldFrames } from './withheld-frames.ts'

const FRAME = Buffer.from('frame')

function start() {
  const account = new NodeMemory().open()
  return { account, withheld: new WithheldFrames(account) }
}

test('withheld frames leave in order, and are charged as input until then', () => {
  const { account, withheld } = start()
  for (const text of 'abc') withheld.add(Code.transfer, 1, Buffer.from(text), false)
  expect(account.bytesOf('input')).toBe(3 * (1 + FRAME_OVERHEAD_BYTES))

  for (const text of 'abc') {
    expect(withheld.mustFollow(Code.detach, 1, false)).toBe(true)
    expect(String(withheld.take())).toBe(text)
  }

  expect(withheld.take()).toBeUndefined()
  expect(account.bytesOf('input')).toBe(0)
})

test.each([
  ['an end waits', [Code.end, ABSENT, false], true],
  ['a request waits', [Code.transfer, 2, true], true],
  ['a flow of another link does not wait', [Code.flow, 2, false], false],
])('behind a transactional transfer, %s', (_, frame, mustFollow) => {
  const { withheld } = start()
  withheld.add(Code.transfer, 1, FRAME, true)

  expect(withheld.mustFollow(...frame)).toBe(mustFollow)
})

test('nothing overtakes a withheld end', () => {
  const { withheld } = start()
  withheld.add(Code.end, ABSENT, FRAME, false)

  expect(withheld.mustFollow(Code.flow, 2, false)).toBe(true)
})

test('the frames of an earlier alarm delay nothing', () => {
  const { withheld } = start()
  withheld.add(Code.transfer, 1, FRAME, true)
  withheld.add(Code.end, ABSENT, FRAME, false)

  withheld.clear()
  expect(withheld.mustFollow(Code.end, ABSENT, false)).toBe(false)

  withheld.add(Code.transfer, 2, FRAME, false)
  expect(withheld.mustFollow(Code.transfer, 1, true)).toBe(false)
})
