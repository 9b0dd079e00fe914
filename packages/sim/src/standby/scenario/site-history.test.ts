import { expect, test } from 'vitest'
import { World } from '../../world/world.ts'
import { promotionsBetween, SiteHistory } from './site-history.ts'

const switchedOver = (promotions) => ({
  sites: {
    primary: 'west',
    promotions,
    vhosts: [],
    lastChange: { begunAt: 9, isPlanned: true, isPromoted: promotions > 0 },
  },
})

test('a promotion that completes a switchover begins a tenure that owes everything', () => {
  const world = new World(1)
  const history = new SiteHistory(world, 'east')
  const switchover = history.tenureOf(switchedOver(0))
  const completion = history.tenureOf(switchedOver(1))

  expect(switchover.promotion).toBeUndefined()
  expect(history.current).toBe(completion)
  expect(promotionsBetween(switchover, completion)).toEqual([
    { completesSwitchover: true, copiedUntilMs: world.nowMs, vhosts: undefined, republishedAtMs: undefined },
  ])
  expect(history.tenureOf(switchedOver(0)), 'a node of the old site').toBe(switchover)
})
