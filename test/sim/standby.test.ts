import { StandbyRun } from '@warren/sim'
import { expect, test } from 'vitest'

/** The first `count` seeds whose plans match, so that each kind of plan gets enough seeds to catch its faults. */
function seedsWith(count: number, matches: (plan: StandbyRun['plan']) => boolean): number[] {
  const seeds: number[] = []
  for (let seed = 1; seeds.length < count; seed += 1) if (matches(new StandbyRun(seed).plan)) seeds.push(seed)
  return seeds
}

const isOnly = (kind: string, { episodes }) => episodes.length === 1 && episodes[0].kind === kind

const SWITCHOVERS = seedsWith(4, (plan) => isOnly('switchover', plan) && !plan.episodes[0].isCancelled)
const OUTAGES = seedsWith(2, (plan) => isOnly('outage', plan))
/** Work is lost between two queues only if their leaders reach the standby site differently. */
const DISASTERS = seedsWith(16, (plan) => {
  const [disaster] = plan.episodes
  return isOnly('disaster', plan) && plan.roles[0].length > 1 && disaster.link === 'failsInParts'
})
const LATE_DISASTERS = seedsWith(
  12,
  (plan) => isOnly('disaster', plan) && plan.episodes[0].link === 'carriesSwitchover',
)
const STORIES = seedsWith(6, ({ episodes }) => episodes.length > 1)

test.each(SWITCHOVERS)('a switchover loses nothing: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['switchovers']).toBe(1)
})

test.each(OUTAGES)('the primary site does not wait for the standby site: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['promptAnswers']).toBeGreaterThan(0)
})

test.each(DISASTERS)('a promotion keeps the work from before the lag, and salvage the rest: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['promotions']).toBe(1)
})

test('a promotion that completes a switchover loses nothing', async () => {
  let completions = 0
  for (const seed of LATE_DISASTERS) {
    completions += (await new StandbyRun(seed).run())['completingPromotions']
    if (completions > 0) break
  }
  expect(completions).toBe(1)
})

test.each(STORIES)('one episode follows another: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['completed']).toBeGreaterThan(0)
})

test('a seed of the standby workload gives the same run each time', async () => {
  const [seed] = SWITCHOVERS
  expect(await new StandbyRun(seed).run()).toEqual(await new StandbyRun(seed).run())
})
