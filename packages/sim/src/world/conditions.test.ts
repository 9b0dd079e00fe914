import { expect, test } from 'vitest'
import { FIRST_GROUPED_SEED } from '../cluster/groups/node-groups.ts'
import { FIRST_SLICED_SEED } from '../process/sliced-commands.ts'
import { CONDITIONS, drawCondition, firstSeedWith } from './conditions.ts'

const conditionsOf = (seed) => CONDITIONS.filter((condition) => drawCondition(seed, condition, 0.5) !== undefined)

test.each([[[]], [['age']], [['degraded', 'clocks']], [CONDITIONS]])(
  'a block of seeds has exactly %j',
  (conditions) => {
    for (const offset of [0, 1, 499_999, FIRST_GROUPED_SEED, FIRST_SLICED_SEED])
      expect(conditionsOf(firstSeedWith(conditions) + offset)).toEqual(conditions)
  },
)

test('ordinary seeds draw every combination of the conditions', () => {
  const combinations = new Set(Array.from({ length: 4_000 }, (_, seed) => conditionsOf(seed).join()))
  expect(combinations.size).toBe(2 ** CONDITIONS.length)
})
