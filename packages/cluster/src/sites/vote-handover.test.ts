import { expect, test } from 'vitest'
import { voterToDrop } from './vote-handover.ts'

/** The old voters are o, p and q. */
test.each([
  ['opqn', 'opqn', 'o'],
  ['opqn', 'oqn', 'p'],
  ['on', 'n', 'o'],
  ['onm', 'on', undefined],
  ['opnm', 'opn', 'o'],
])('VOTES-1: of the voters %s, with %s usable, %s becomes a learner', (voters, usable, expected) => {
  const old = [...voters].filter((id) => 'opq'.includes(id))
  expect(voterToDrop([...voters], old, (id) => usable.includes(id))).toBe(expected)
})
