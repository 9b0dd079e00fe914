import { test } from 'vitest'
import { HttpRun } from './http/http-run.ts'
import { holdSeeds, seedsFrom } from './seeds.ts'

/** The long form: `WARREN_SEEDS=200`, and `WARREN_SEEDS_FROM` for another first one. */
const SEEDS = Number(process.env['WARREN_SEEDS'] ?? 4)
const FIRST = Number(process.env['WARREN_SEEDS_FROM'] ?? 1)
const SEED_MS_MAX = 30_000

test(
  'what is confirmed over HTTP comes until it is answered for with its own token, whoever fails',
  () => holdSeeds(seedsFrom(FIRST, SEEDS), (seed) => new HttpRun(seed).run()),
  SEEDS * SEED_MS_MAX,
)
