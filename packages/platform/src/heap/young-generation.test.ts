import { getHeapSpaceStatistics } from 'node:v8'
import { expect, test } from 'vitest'
import { keepYoungGenerationSmall } from './young-generation.ts'

function youngBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')?.space_size ?? 0
}

test('the young generation does not grow, however much of it stays alive', () => {
  keepYoungGenerationSmall()
  const beforeBytes = youngBytes()
  const kept = Array.from({ length: 1_000_000 }, (_, i) => ({ name: `queue-${i}` }))
  expect(kept.length).toBe(1_000_000)
  expect(youngBytes()).toBeLessThanOrEqual(beforeBytes)
})
