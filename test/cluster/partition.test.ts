import type { CutKind } from '@warren/testkit/network'
import { partitionRounds, skipWithoutNamespaces } from '@warren/testkit/network'
import { expect, type TestContext, test } from 'vitest'

const ROUNDS = 2

async function partitions(context: TestContext, nodes: number, cuts: readonly CutKind[]): Promise<void> {
  skipWithoutNamespaces(context)
  const result = await partitionRounds({
    mode: 'auto',
    nodes,
    cuts,
    rounds: ROUNDS,
    seed: 20_261_122,
    ticktimeSeconds: 2, // The default takes longer to notice, and shows no more.
  })
  expect(result.violations).toEqual([])
  expect(result.rounds).toHaveLength(ROUNDS)
  expect(result.totals.confirmed).toBeGreaterThan(0)
}

test('of three nodes the one that is cut off pauses, the others go on, and all agree once it is back', (context) =>
  partitions(context, 3, ['isolate']))

test('of two nodes the survivor of a crash continues, in a partition only the tie-breaker, and both agree afterwards', (context) =>
  partitions(context, 2, ['crash', 'split']))
