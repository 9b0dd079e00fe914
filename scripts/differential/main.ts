// `npm run soak -- differential`: plays seeded scripts on the last release and on this checkout, and compares the outcomes.
import { readFileSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { hasReleasedCommit, LAST_RELEASE, releaseFolder } from '@warren/testkit/stored-data'
import { readFlags, stop, wholeNumber } from '../command-line.ts'
import { root } from '../with-node.js'
import { compare, type Runs } from './compare.ts'
import { drawScript } from './draw-script.ts'
import { INTENDED, missingNotes, VERSION_NOTES } from './intended.ts'
import type { Outcome } from './outcome.ts'
import type { Script } from './script.ts'
import { VersionThread } from './version-thread.ts'

const USAGE = `Usage: npm run soak -- differential [OPTION...]

  --from SEED          the first seed (default 1)
  --seeds COUNT        the number of scripts (default 20)
  --group SIZE         compares one machine of 2 to 8 nodes with a single node, both of this checkout
  --trace TIMING       prints the scripts and the events of one run, instead of comparing; the first timing is 0`
/** More than a comparison uses, so that no two scripts share a timing. */
const TIMINGS_PER_SEED = 100

const flags = readFlags(USAGE, {
  from: { type: 'string', default: '1' },
  seeds: { type: 'string', default: '20' },
  group: { type: 'string' },
  trace: { type: 'string' },
})
const from = wholeNumber(flags.from, { min: 0, max: 2 ** 32 - 1, usage: USAGE })
const seeds = wholeNumber(flags.seeds, { min: 1, max: 1_000_000, usage: USAGE })
const groupSize = flags.group === undefined ? undefined : wholeNumber(flags.group, { min: 2, max: 8, usage: USAGE })
const traced =
  flags.trace === undefined ? undefined : wholeNumber(flags.trace, { min: 0, max: TIMINGS_PER_SEED - 1, usage: USAGE })

// The runs spread over so much code that V8's last optimising tier costs more time than it saves.
setFlagsFromString('--no-turbofan')
const version = groupSize === undefined ? LAST_RELEASE.version : 'a single node'
const reference = new VersionThread(groupSize === undefined ? lastReleaseFolder() : root)
const totals = { facts: 0, races: 0, failedSeeds: 0 }
const seedsByNote = new Map<string, number>()
const candidate = new VersionThread(root)

for (const line of missingNotes(readFileSync(VERSION_NOTES, 'utf8'))) reportFailure(line)
for (let seed = from; seed < from + seeds; seed += 1)
  await (traced === undefined ? compareSeed(seed) : traceSeed(seed, traced))
if (traced === undefined) {
  console.log(`${seeds} seeds from ${from} against ${version}: ${JSON.stringify(totals)}`)
  for (const [note, count] of seedsByNote) console.log(`  intended, in ${count} of them: ${note}`)
}
await Promise.all([candidate.close(), reference.close()])

function lastReleaseFolder(): string {
  const { commit } = LAST_RELEASE
  if (!hasReleasedCommit(commit)) stop(`This clone lacks the commit of ${version}. Run git fetch --unshallow.`)
  return releaseFolder(commit)
}

function runsOf(thread: VersionThread, script: Script, seed: number): Runs {
  const outcomes: Promise<Outcome>[] = []
  return (timing) => {
    outcomes[timing] ??= thread.run({
      script: thread === candidate && groupSize !== undefined ? { ...script, nodesPerMachine: groupSize } : script,
      timing: (seed * TIMINGS_PER_SEED + timing) % 2 ** 32,
      isTraced: traced !== undefined,
    })
    return outcomes[timing]
  }
}

async function compareSeed(seed: number): Promise<void> {
  const script = drawScript(seed, groupSize === undefined ? undefined : 1)
  const allowed = groupSize === undefined ? INTENDED : []
  const { facts, races, intended, problems } = await compare(
    script,
    runsOf(reference, script, seed),
    runsOf(candidate, script, seed),
    allowed,
  )
  totals.facts += facts
  totals.races += races
  for (const { note } of intended) seedsByNote.set(note, (seedsByNote.get(note) ?? 0) + 1)
  if (problems.length === 0) return

  totals.failedSeeds += 1
  const compared = groupSize === undefined ? '' : ` --group ${groupSize}`
  const command = `npm run soak -- differential --from ${seed} --seeds 1${compared} --trace 0`
  reportFailure([`seed ${seed} differs from ${version}: ${headline(script)}`, ...problems, command].join('\n  '))
}

async function traceSeed(seed: number, timing: number): Promise<void> {
  const script = drawScript(seed, groupSize === undefined ? undefined : 1)
  console.log(`seed ${seed}: ${headline(script)}`)
  for (const queue of script.queues) console.log(`queue: ${JSON.stringify(queue)}`)
  for (const wait of script.waits) console.log(`wait: ${JSON.stringify(wait)}`)
  for (const [index, step] of script.steps.entries())
    console.log(`step ${index}: ${JSON.stringify(step, (key, value) => (key === 'queue' ? value?.name : value))}`)

  for (const [name, thread] of Object.entries({ [version]: reference, checkout: candidate })) {
    const { trace = [], facts, failure } = await runsOf(thread, script, seed)(timing)
    const results = [...facts].map(([title, { value }]) => `${title}: ${value}`)
    for (const line of [...trace, ...results]) console.log(`${name} ${line}`)
    if (failure !== undefined) reportFailure(`${name} fails: ${failure}`)
  }
}

function headline({ nodes, fault, limit, seconds }: Script): string {
  return JSON.stringify({ nodes, fault, limit, seconds })
}

function reportFailure(text: string): void {
  console.error(text)
  process.exitCode = 1
}
