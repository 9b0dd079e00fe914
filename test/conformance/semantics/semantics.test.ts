// The table of behaviour on one Warren node, compared with what RabbitMQ 3.10 and 4.2 did (recorded by
// `npm run soak -- compare`).
import { isDeepStrictEqual } from 'node:util'
import { type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DEVIATIONS } from './deviations.ts'
import { GROUPS } from './groups.ts'
import { comparable, differenceFrom4 } from './rabbitmq-4.ts'
import { type CaseGroup, play } from './script.ts'
import { prepare, type Target, warrenTarget } from './target.ts'
import { comparison, playAll, readTranscripts } from './transcripts.ts'
import { virtualTarget } from './virtual-target.ts'

const RELEASES = ['3.10', '4.2'] as const
const QUIET_MS = 10
/** A machine that is busy may need longer for what comes unasked. */
const PATIENT_MS = 400

let cluster: ProcessCluster
let target: Target
const concurrent = new Map<CaseGroup, ReturnType<typeof playAll>>()

beforeAll(async () => {
  cluster = await startCluster(1, { joined: false })
  target = warrenTarget(cluster.node(1), QUIET_MS)
  await prepare(target)
  // These wait for time to pass more than for the broker, so they run beside the others.
  for (const group of GROUPS)
    if (group.isConcurrent && group.needsVirtualTime !== true) concurrent.set(group, playAll(group, target))
})
afterAll(() => cluster.close())

for (const group of GROUPS) {
  describe(group.name, () => {
    const releases = RELEASES.filter((release) => release === '4.2' || group.isOnlyFor4 !== true)
    const recordings = releases.map((release) => ({ release, transcripts: readTranscripts(group, release) }))

    test.for(group.cases)('$name', async (one) => {
      const compare = (warren: readonly string[]) =>
        recordings.flatMap(({ release, transcripts }) => {
          const rabbitmq = transcripts[one.name]
          if (rabbitmq === undefined)
            throw new Error(`not recorded with RabbitMQ ${release}: npm run soak -- compare --record`)
          const pair = comparison(release, { group: group.name, name: one.name }, { rabbitmq, warren })
          return pair === undefined ? [] : [{ release, ...pair }]
        })
      const isVirtual = group.needsVirtualTime === true
      const broker = isVirtual ? await virtualTarget(PATIENT_MS) : target
      let warren = await (concurrent.get(group)?.get(one.name) ?? play(one, broker))
      if (!isVirtual && compare(warren).some(({ expected, actual }) => !isDeepStrictEqual(expected, actual)))
        warren = await play(one, { ...target, quietMs: PATIENT_MS })
      for (const { release, expected, actual } of compare(warren))
        expect(actual, `RabbitMQ ${release}`).toEqual(expected)
      // A listed difference that has disappeared must be removed from the list and from the manual.
      if (differenceFrom4(group.name, one.name) !== undefined)
        expect(warren.map(comparable)).not.toEqual(recordings.at(-1)?.transcripts[one.name]?.map(comparable))
    })
  })
}

test('every deviation that is meant belongs to a case', () => {
  const cases = new Set(GROUPS.flatMap((group) => group.cases.map((one) => `${group.name}: ${one.name}`)))
  expect(DEVIATIONS.map((one) => `${one.group}: ${one.name}`).filter((name) => !cases.has(name))).toEqual([])
})
