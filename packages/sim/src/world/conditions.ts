/**
 * The conditions under which every workload can run. An ordinary seed draws each condition independently, and some
 * seeds draw none. Blocks of seeds have fixed conditions instead, so that a seed alone repeats its run.
 */
import { type Random, SeededRandom } from '@warren/kernel'

/** A condition's position selects its generator, and its bit in the number of a block of seeds. */
export const CONDITIONS = [
  'age',
  'degraded',
  'second-event',
  'upgrade',
  'copy',
  'clocks',
  'settings',
  'shapes',
] as const
export type Condition = (typeof CONDITIONS)[number]

/** From this seed on, which is above those of CI, each block has one combination of the conditions. */
const FIRST_BLOCK_SEED = 372_000_000
const SEEDS_PER_BLOCK = 500_000
/** The blocks end here, and recur in the ranges of seeds that select node groups and sliced commands. */
const SEEDS_PER_VARIANT = 500_000_000
/** Separates the sequence of a condition's generator from that of the world with the same seed. */
const SEED_MASK = 0x5eed_a9e5

export function isCondition(name: string): name is Condition {
  return CONDITIONS.some((condition) => condition === name)
}

/** The first of the seeds that have all these conditions and no other. */
export function firstSeedWith(conditions: readonly Condition[]): number {
  const block = conditions.reduce((bits, condition) => bits | bitOf(condition), 0)
  return FIRST_BLOCK_SEED + block * SEEDS_PER_BLOCK
}

/** The first seed of the block that this seed is in, or 0 for an ordinary seed. */
export function blockStartOf(seed: number): number {
  return seed % SEEDS_PER_VARIANT < FIRST_BLOCK_SEED ? 0 : seed - (seed % SEEDS_PER_BLOCK)
}

/** The probability with which this seed has the condition: `ordinaryShare`, unless the seed's conditions are fixed. */
export function shareOf(seed: number, condition: Condition, ordinaryShare: number): number {
  if (blockStartOf(seed) === 0) return ordinaryShare
  const block = Math.floor(((seed % SEEDS_PER_VARIANT) - FIRST_BLOCK_SEED) / SEEDS_PER_BLOCK)
  return (block & bitOf(condition)) === 0 ? 0 : 1
}

/** A condition has a generator of its own, so that its draws do not change a run without it. */
export function generatorOf(seed: number, condition: Condition): Random {
  const random = new SeededRandom((seed ^ Math.imul(SEED_MASK, 1 + 2 * CONDITIONS.indexOf(condition))) >>> 0)
  // Neighbouring seeds of this generator start with similar values.
  for (let i = 0; i < 8; i += 1) random.next()
  return random
}

/** The generator for the details of the condition, or undefined if this seed does not have the condition. */
export function drawCondition(seed: number, condition: Condition, ordinaryShare: number): Random | undefined {
  const random = generatorOf(seed, condition)
  return random.next() < shareOf(seed, condition, ordinaryShare) ? random : undefined
}

/** The last condition has the lowest bit, so the blocks without it begin at multiples of a million. */
function bitOf(condition: Condition): number {
  return 1 << ((CONDITIONS.indexOf(condition) + 1) % CONDITIONS.length)
}
