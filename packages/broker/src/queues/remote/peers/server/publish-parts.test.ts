import { expect, test } from 'vitest'
import type { ConfirmParts } from '../../../../confirm-parts.ts'
import { PublishParts } from './publish-parts.ts'

const NOBODY: ConfirmParts = { expect() {}, partDone() {}, partFailed() {} }

/** The answer to each of the parts, of which there are three; then a publish of one part under the same number. */
test.each([
  ['ddd', [false, false, true]],
  ['fdd', [true, false, false]],
  ['dfd', [false, true, false]],
  ['ddf', [false, false, true]],
  ['fff', [true, false, false]],
])('parts that are done or fail (%s) give one answer, and leave nothing behind', (parts, answers) => {
  const publishes = new PublishParts()
  publishes.await(NOBODY, 7, { count: 3, reportTo() {} })
  const seen = [...parts].map((part) => (part === 'd' ? publishes.done(7) : publishes.failed(7)))
  expect(seen).toEqual(answers)
  expect(publishes.done(7)).toBe(true)
})
