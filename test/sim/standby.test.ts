import { StandbyRun } from '@warren/sim'
import { expect, test } from 'vitest'

/** The first `count` seeds whose plans match, so that each kind of plan gets enough seeds to catch its faults. */
function seedsWith(count: number, matches: (plan: StandbyRun['plan']) => boolean): number[] {
  const seeds: number[] = []
  for (let seed = 1; seeds.length < count; seed += 1) if (matches(new StandbyRun(seed).plan)) seeds.push(seed)
  return seeds
}

const isOnly = (kind: string, { hasWork, episodes }) => hasWork && episodes.length === 1 && episodes[0].kind === kind

/** Seeds with a full loss probe, and one matching episode. */
const probeSeeds = (count: number, matches) =>
  seedsWith(
    count,
    ({ hasWork, coversAllVhosts, episodes }) =>
      !hasWork && coversAllVhosts && episodes.length === 1 && matches(episodes[0]),
  )

const DRY_RUNS = probeSeeds(
  1,
  ({ kind, faults, isCancelled }) => kind === 'switchover' && faults === 'none' && !isCancelled,
)
const REMOVALS = [
  ...probeSeeds(4, ({ node }) => node === 'primary'),
  ...probeSeeds(1, ({ node }) => node === 'newPrimary'),
  ...probeSeeds(2, ({ lostNode }) => lostNode !== undefined),
]
const LOST_VOTERS = seedsWith(8, ({ episodes, roles: [old, next] }) => {
  return (
    episodes[0].node === 'newPrimary' && old.filter((role) => role === 'disc').length === 1 && !next.includes('ram')
  )
})
const LOG_LOSSES = probeSeeds(2, ({ node }) => node === 'logFiles')
const RETURNS = [
  ...probeSeeds(5, ({ primary, savedMessages }) => primary === 'cutOff' && savedMessages === 'republish'),
  ...probeSeeds(2, ({ primary, savedMessages }) => primary === 'cutOff' && savedMessages === 'discard'),
]
const SWITCHOVERS = seedsWith(4, (plan) => isOnly('switchover', plan) && !plan.episodes[0].isCancelled)
const OUTAGES = seedsWith(2, (plan) => isOnly('outage', plan))
/** Work is lost between two queues only if their leaders reach the standby site differently. */
const DISASTERS = seedsWith(16, (plan) => {
  const [disaster] = plan.episodes
  return isOnly('disaster', plan) && plan.roles[0].length > 1 && disaster.link === 'failsInParts'
})
/** Few of these disasters strike while the new site can complete the switchover. Further faults make that rarer. */
const LATE_DISASTERS = seedsWith(12, (plan) => {
  const [disaster] = plan.episodes
  return isOnly('disaster', plan) && disaster.link === 'carriesSwitchover' && disaster.faults === 'none'
})
const STORIES = seedsWith(6, ({ hasWork, episodes }) => hasWork && episodes.length > 1)

test.each(DRY_RUNS)('a switchover deletes only what its dry run has named: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['switchovers']).toBe(1)
})

test.each(RETURNS)('limits, retention and compaction lose no message of either site: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['promotions']).toBe(1)
})

test.each(REMOVALS)('removing a node loses no message that another node has: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['removals']).toBe(1)
})

test('the advised forced start after the loss of the second voter loses nothing (VOTES-3)', async () => {
  let forcedStarts = 0
  for (const seed of LOST_VOTERS) {
    forcedStarts += (await new StandbyRun(seed).run())['forcedStarts']
    if (forcedStarts > 0) break
  }
  expect(forcedStarts).toBe(1)
})

test.each(LOG_LOSSES)(
  'a node without its message log loses no message that the standby site has: seed %i',
  async (seed) => {
    expect((await new StandbyRun(seed).run())['removals']).toBe(0)
  },
)

test.each(SWITCHOVERS)('a switchover loses nothing: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['switchovers']).toBe(1)
})

test.each(OUTAGES)('the primary site does not wait for the standby site: seed %i', async (seed) => {
  expect((await new StandbyRun(seed).run())['promptAnswers']).toBeGreaterThan(0)
})

test.each(DISASTERS)('a promotion keeps the work from before the lag, and salvage the rest: seed %i', async (seed) => {
  const { promotions, repeatedPromotions } = await new StandbyRun(seed).run()
  expect(promotions).toBeGreaterThanOrEqual(1)
  // If a node crashes during a forced promotion, the operator repeats the command. Both commands can take effect.
  expect(promotions).toBeLessThanOrEqual(1 + repeatedPromotions)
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
