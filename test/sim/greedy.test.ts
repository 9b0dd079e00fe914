import { expect, test } from 'vitest'
import { GreedyRun } from './greedy/greedy-run.ts'
import { seedsFrom } from './seeds.ts'

/** The long form: `WARREN_SEEDS=200`, and `WARREN_SEEDS_FROM` for another first one. */
const SEEDS = Number(process.env['WARREN_SEEDS'] ?? 8)
const FIRST = Number(process.env['WARREN_SEEDS_FROM'] ?? 1)

test.each([...seedsFrom(FIRST, SEEDS)])('greedy clients of all protocols share the nodes: seed %i', async (seed) => {
  const { deliveries } = await new GreedyRun(seed).run()
  expect(deliveries).toBeGreaterThan(0)
})
