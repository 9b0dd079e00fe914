import { expect, test } from 'vitest'
import { CONDITIONS, drawCondition, firstSeedWith } from './conditions.ts'

const conditionsOf = (seed) => CONDITIONS.filter((condition) => drawCondition(seed, condition, 0.5) !== undefined)

test.each([[[]], [['age']], [['degraded', 'clocks']], [CONDITIONS]])(
  'a block of seeds has exactly %j',
  (conditions) => {
    for (const offset of [0, 1, 9_999_999]) expect(conditionsOf(firstSeedWith(conditions) + offset)).toEqual(conditions)
  },
)

test('ordinary seeds draw every combination of the conditions', () => {
  const combinations = new Set(Array.from({ length: 2_000 }, (_, seed) => conditionsOf(seed).join()))
  expect(combinations.size).toBe(2 ** CONDITIONS.length)
})
