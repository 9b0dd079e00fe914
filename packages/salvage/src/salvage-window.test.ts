import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SalvageWindow } from './salvage-window.ts'

/** Records of ten bytes each. */
function sent(count: number): SalvageWindow {
  const window = new SalvageWindow(0)
  for (let i = 0; i < count; i += 1) window.send(i * 10, i * 10 + 10)
  return window
}

test('the offset goes past what is done, and no further than the first that is not', () => {
  const window = sent(3)
  window.answered(10, true)
  expect(window.offset).toBe(0)
  expect(window.passed).toBe(0)
  window.answered(0, true)
  expect(window.offset).toBe(20)
  expect(window.passed).toBe(2)
  window.answered(20, true)
  expect(window.offset).toBe(30)
  expect(window.passed).toBe(3)
  expect(window.size).toBe(0)
})

test('what the queue has already waits for what was sent in front of it', () => {
  const window = sent(1)
  window.skip(10, 20)
  expect(window.offset).toBe(0)
  expect(window.size).toBe(2)
  window.answered(0, true)
  expect(window.offset).toBe(20)
  expect(window.size).toBe(0)
})

test('begun again, it knows what was confirmed behind a refusal, and hears no late answers', () => {
  const before = sent(4)
  before.answered(0, true)
  before.answered(10, false)
  before.answered(20, true)
  const window = before.beginAgain()
  expect(window.offset).toBe(10)
  expect(window.passed).toBe(0)
  expect(window.failed).toBe(0)
  expect(window.size).toBe(1)
  expect([10, 20, 30].map((offset) => window.isDone(offset))).toEqual([false, true, false])
  before.answered(30, true)
  expect(window.isDone(30)).toBe(false)
  window.send(10, 20)
  window.answered(10, true)
  expect(window.offset).toBe(30)
})

test('whatever the order of the answers, the offset is where everything before it is done', async () => {
  const answers = fc.array(fc.boolean(), { minLength: 1, maxLength: 30 })
  await fc.assert(
    fc.property(answers, fc.integer(), (outcomes, salt) => {
      const window = sent(outcomes.length)
      const order = outcomes.map((_, i) => i).sort((a, b) => ((a * 7919 + salt) % 31) - ((b * 7919 + salt) % 31))
      for (const i of order) window.answered(i * 10, outcomes[i] === true)
      const firstFailed = outcomes.indexOf(false)
      const done = firstFailed < 0 ? outcomes.length : firstFailed
      expect(window.offset).toEqual(done * 10)
      expect(window.passed).toEqual(done)
      expect(window.failed).toBe(outcomes.filter((isDone) => !isDone).length)
    }),
  )
})
