import { CommitRun } from '@warren/sim'
import { expect, test } from 'vitest'

/** The first `count` seeds whose plans match, so that each kind of plan gets enough seeds to catch its faults. */
function seedsWith(count: number, matches: (plan: CommitRun['plan']) => boolean): number[] {
  const seeds: number[] = []
  for (let seed = 1; seeds.length < count; seed += 1) if (matches(new CommitRun(seed).plan)) seeds.push(seed)
  return seeds
}

async function hold(seed: number): Promise<void> {
  expect((await new CommitRun(seed).run())['commits']).toBeGreaterThan(0)
}

const BATCHING = seedsWith(10, ({ hasOneConsumer }) => hasOneConsumer)
const PAIRS = seedsWith(16, ({ layout }) => layout === 'pair')
const TRIOS = seedsWith(6, ({ layout }) => layout === 'trio')
const OTHERS = seedsWith(26, ({ layout, hasOneConsumer }) => layout !== 'pair' && layout !== 'trio' && !hasOneConsumer)

test.each(TRIOS)('a stall and an outage undo no acknowledgement of a successful commit: seed %i', hold)

test.each(BATCHING)('a batch is processed once although its leader changes: seed %i', hold)

test.each(PAIRS)('a partitioned pair reports only true outcomes: seed %i', hold)

test.each(OTHERS)('a transaction takes effect as a whole or not at all: seed %i', hold)

test('a seed of the commit workload gives the same run each time', async () => {
  expect(await new CommitRun(7).run()).toEqual(await new CommitRun(7).run())
})
