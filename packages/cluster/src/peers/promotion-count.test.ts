import { Metadata } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { PromotionCount } from './promotion-count.ts'

test.each([
  [{ lineage: 5 }, {}, 0],
  [{ lineage: 5, promotions: 2 }, { promotions: 2, knownPromotions: 2 }, 0],
  [{ lineage: 6, promotions: 2 }, { promotions: 0, knownPromotions: 2 }, 1],
  [{ lineage: 5, knownPromotions: 2 }, { promotions: 0, knownPromotions: 2 }, 1],
])('a node of the lineage 5 that learns %j reports %j (PROMOTE-2)', (counts, reported, notifications) => {
  const onOutranked = vi.fn()
  const count = new PromotionCount({ stored: {}, lineage: () => 5, metadata: () => new Metadata(), onOutranked })
  count.learn(counts)
  count.learn(counts)

  expect(count.reported).toEqual(reported)
  expect(onOutranked).toHaveBeenCalledTimes(notifications)
})
