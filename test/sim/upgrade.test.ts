import { execFileSync } from 'node:child_process'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { FLAG_RELEASES, firstSeedWith, flagsOfRelease, WORKLOADS } from '@warren/sim'
import { hasReleasedCommit, RELEASES } from '@warren/testkit/stored-data'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test.skipIf(!hasReleasedCommit()).each(RELEASES)('the simulator knows the flags of $version', ({ version, commit }) => {
  const source = String(execFileSync('git', ['grep', '-h', '', commit, '--', ':/packages/model/*feature-flags.ts']))
  const released = FEATURE_FLAG_NAMES.filter((name) => source.includes(`'${name}'`))
  const release = FLAG_RELEASES.find((each) => each === version.replace(/\d+$/, '0'))
  expect(flagsOfRelease(release).toSorted()).toEqual(released.toSorted())
})

test('the guarantees hold while the flags of later releases are enabled during the faults', async () => {
  let flagsEnabled = 0
  await holdSeeds(seedsFrom(firstSeedWith(['upgrade']), 5), async (seed) => {
    const report = await WORKLOADS.transactional(seed, 200).run()
    flagsEnabled += report.flagsEnabled
    return report
  })
  expect(flagsEnabled).toBeGreaterThan(0)
})
