import { expect, test } from 'vitest'
import { promotionRefusalText } from './promotion-messages.ts'

test.each([
  ['unauthenticated', true],
  ['diverged', false],
  [undefined, false],
])('a refusal with the mismatch %s names the remedy for another server at the address: %s', (mismatch, isNamed) => {
  const text = promotionRefusalText({ kind: 'primaryAnswers', nodes: ['rabbit@a'], mismatch })
  expect(text.includes('block that address')).toBe(isNamed)
})
