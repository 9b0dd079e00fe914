import { expect, test } from 'vitest'
import { ExitEvidence } from './exit-evidence.ts'

test.each([
  [0, 200, 1],
  [60_000, 200, -1],
  [60_000, 2700, 1],
])('EXIT-2: after a suspension of %i ms, an exit at %i ms gives the incarnation %i', (suspendedMs, nowMs, expected) => {
  const exits = new ExitEvidence()
  exits.compareClocks(0, 5000, 2500)
  exits.compareClocks(100, 5100 + suspendedMs, 2500)
  exits.ended('a', 1, { isCurrent: true, nowMs })
  expect(exits.exitedIncarnation('a')).toBe(expected)
})
