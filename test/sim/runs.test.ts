import { expect, test } from 'vitest'
import { RunPlay } from './runs/run-play.ts'
import { QUEUE_TYPES, RunScript } from './runs/run-script.ts'
import { seedsFrom } from './seeds.ts'

/** The long form: `WARREN_SEEDS=200`, and `WARREN_SEEDS_FROM` for another first one. */
const SEEDS = Number(process.env['WARREN_SEEDS'] ?? 7)
const FIRST = Number(process.env['WARREN_SEEDS_FROM'] ?? 1)
const LONG_RUN = 16
const PUBLISH_KINDS = QUEUE_TYPES.flatMap((type) => [`publish ${type} at a`, `publish ${type} at b`])
const RUN_KINDS = [...PUBLISH_KINDS, 'deliver', 'settle']
/** Every seed must have these situations, or the comparison would prove little. */
const SITUATIONS = [
  /during alarm.*connection\.blocked/,
  /during revocation.*403/,
  /basic\.ack/,
  /^restart.*basic\.deliver/,
]

test.each([...seedsFrom(FIRST, SEEDS)])(
  'PUBLISHRUN-1, PUBLISHRUN-2, PUBLISHRUN-3, ACKRUN-1: clients and operators see the same with and without runs: seed %i',
  async (seed) => {
    const script = new RunScript(seed)
    const single = await RunPlay.play(script, 1)
    const inRuns = await RunPlay.play(script)

    // Only the lines from the first difference on are compared, so that a failure is readable.
    const first = single.seen.findIndex((line, i) => line !== inRuns.seen[i])
    const from = first < 0 ? single.seen.length : first
    expect(inRuns.seen.slice(from, from + 3)).toEqual(single.seen.slice(from, from + 3))

    for (const [kind, length] of Object.entries(single.longest)) expect(length, `${kind} without runs`).toBe(1)
    for (const kind of RUN_KINDS) expect(inRuns.longest[kind] ?? 0, kind).toBeGreaterThanOrEqual(LONG_RUN)
    const missing = SITUATIONS.filter((pattern) => !single.seen.some((line) => pattern.test(line)))
    expect(missing, 'the situations that did not occur').toEqual([])
  },
)
