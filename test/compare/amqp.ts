// `npm run soak -- compare`: plays every case of test/conformance/semantics on RabbitMQ 3.10 or 4.2 and on one Warren
// node, and prints where they differ. Exits with 1 unless deviations.ts or rabbitmq-4.ts in that folder lists the
// difference. COMPARED_RABBITMQ selects the release (packages/testkit/src/rabbitmq/rabbitmq-node.ts).
//
//   npm run soak -- compare                 all cases
//   npm run soak -- compare --only routing  cases whose `group: name` contains the text
//   npm run soak -- compare --record        also writes RabbitMQ's transcripts to testdata/, for `npm test`; with
//                                           --only the other cases keep theirs
//   npm run soak -- compare --show          also prints the transcripts that agree
//   npm run soak -- compare --random 100    that many seeded conversations in place of the cases; with --seed 7
//                                           from the seventh on
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, startCluster } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { GROUPS } from '../conformance/semantics/groups.ts'
import { randomConversation } from '../conformance/semantics/random-conversation.ts'
import type { CaseGroup } from '../conformance/semantics/script.ts'
import { prepare, rabbitmqTarget, type Target, warrenTarget } from '../conformance/semantics/target.ts'
import {
  comparison,
  playAll,
  type Release,
  readTranscripts,
  type Transcripts,
  writeTranscripts,
} from '../conformance/semantics/transcripts.ts'

/** Types that are there from the start in Warren. */
const EXCHANGE_PLUGINS = [
  'rabbitmq_consistent_hash_exchange',
  'rabbitmq_random_exchange',
  'rabbitmq_recent_history_exchange',
  'rabbitmq_sharding',
]

const only = flagValue('--only')
const isRecording = process.argv.includes('--record')
const isShowing = process.argv.includes('--show')
if (!rabbitmqInstalled()) {
  console.error('RabbitMQ is not installed here (Debian: rabbitmq-server)')
  process.exit(2)
}

const randomCount = Number(flagValue('--random') ?? 0)
/** Longer than in the tests: what is recorded as silence should be silence. A random conversation waits after each step. */
const quietMs = randomCount > 0 ? 40 : 120
let groups = (randomCount > 0 ? [randomGroup(randomCount)] : GROUPS)
  .map((group) => ({
    ...group,
    cases: group.cases.filter((one) => only === undefined || `${group.name}: ${one.name}`.includes(only)),
  }))
  .filter((group) => group.cases.length > 0)

/** Stops the broker that runs; an interruption must not leave it behind. */
let stop = async (): Promise<void> => {}
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => void stop().finally(() => process.exit(130)))
}

const { release, played: rabbitmq } = await onRabbitmq()
if (isRecording) {
  for (const group of GROUPS) {
    const played = rabbitmq.get(group.name)
    if (played !== undefined)
      writeTranscripts(group, release, { ...(only === undefined ? {} : readTranscripts(group, release)), ...played })
  }
}
const warren = await onWarren()
process.exitCode = report(rabbitmq, warren) === 0 ? 0 : 1

type Played = ReadonlyMap<string, Transcripts>

async function onRabbitmq(): Promise<{ readonly release: Release; readonly played: Played }> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-compare-'))
  const node = new RabbitmqNode({
    name: `compare${process.pid}@localhost`,
    amqpPort: await freePort(),
    distributionPort: await freePort(),
    folder: join(folder, 'rabbitmq'),
    plugins: EXCHANGE_PLUGINS,
  })
  stop = async () => {
    await node.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    await node.start()
    const release = (['3.10', '4.2'] as const).find((known) => node.release.startsWith(`${known}.`))
    if (release === undefined && isRecording) throw new Error(`only 3.10 and 4.2 are recorded, not ${node.release}`)
    groups = groups.filter((group) => group.isOnlyFor4 !== true || !node.hasMirroredQueues)
    const played = await playGroups(rabbitmqTarget(node, quietMs))
    return { release: release ?? (node.hasMirroredQueues ? '3.10' : '4.2'), played }
  } finally {
    await stop()
  }
}

async function onWarren(): Promise<Played> {
  const cluster = await startCluster(1, { joined: false })
  stop = () => cluster.close()
  try {
    return await playGroups(warrenTarget(cluster.node(1), quietMs))
  } finally {
    await stop()
  }
}

async function playGroups(target: Target): Promise<Played> {
  await prepare(target)
  const played = new Map<string, Transcripts>()
  for (const group of groups) {
    const startedMs = performance.now()
    played.set(group.name, await playGroup(group, target))
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
    console.log(`${target.name}: ${group.cases.length} cases of ${group.name} in ${seconds} s`)
  }
  return played
}

async function playGroup(group: CaseGroup, target: Target): Promise<Transcripts> {
  const transcripts: [string, readonly string[]][] = []
  for (const [name, transcript] of playAll(group, target)) transcripts.push([name, await transcript])
  return Object.fromEntries(transcripts)
}

/** Prints the differences; gives their number. */
function report(rabbitmqPlayed: Played, warrenPlayed: Played): number {
  let cases = 0
  let differences = 0
  for (const group of groups) {
    for (const { name } of group.cases) {
      cases += 1
      const theirs = rabbitmqPlayed.get(group.name)?.[name] ?? []
      const played = warrenPlayed.get(group.name)?.[name] ?? []
      const pair = comparison(release, { group: group.name, name }, { rabbitmq: theirs, warren: played })
      if (pair === undefined) continue
      const { expected, actual: ours } = pair
      const isSame = expected.length === ours.length && expected.every((line, i) => line === ours[i])
      if (isSame && !isShowing) continue
      if (!isSame) differences += 1
      console.log(`\n== ${group.name}: ${name}${isSame ? '' : ' DIFFERS'}`)
      for (const line of differenceLines(expected, ours)) console.log(line)
    }
  }
  console.log(`\n${cases} cases, ${differences} differ beyond what is meant`)
  return differences
}

/** Both as one: `-` is missing in Warren's, `+` is Warren's alone. By the longest common subsequence. */
function differenceLines(expected: readonly string[], ours: readonly string[]): readonly string[] {
  const rows = expected.length + 1
  const columns = ours.length + 1
  const common = Array.from({ length: rows }, () => new Array<number>(columns).fill(0))
  const at = (i: number, j: number): number => common[i]?.[j] ?? 0
  for (let i = expected.length - 1; i >= 0; i -= 1) {
    for (let j = ours.length - 1; j >= 0; j -= 1) {
      const length = expected[i] === ours[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1))
      common[i]?.splice(j, 1, length)
    }
  }
  const lines: string[] = []
  let i = 0
  let j = 0
  while (i < expected.length || j < ours.length) {
    if (i < expected.length && j < ours.length && expected[i] === ours[j]) {
      lines.push(`  ${expected[i]}`)
      i += 1
      j += 1
    } else if (j >= ours.length || (i < expected.length && at(i + 1, j) >= at(i, j + 1))) {
      lines.push(`- ${expected[i]}`)
      i += 1
    } else {
      lines.push(`+ ${ours[j]}`)
      j += 1
    }
  }
  return lines
}

function randomGroup(count: number): CaseGroup {
  const first = Number(flagValue('--seed') ?? 1)
  const cases = Array.from({ length: count }, (_, i) => randomConversation(first + i))
  return { name: 'random', isConcurrent: false, cases }
}

function flagValue(flag: string): string | undefined {
  const at = process.argv.indexOf(flag)
  return at < 0 ? undefined : process.argv[at + 1]
}
