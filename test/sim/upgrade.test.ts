import { execFileSync } from 'node:child_process'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { firstSeedWith, PREVIOUS_FLAGS, WORKLOADS } from '@warren/sim'
import { hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test.skipIf(!hasReleasedCommit())('the simulator knows the flags of the previous release', () => {
  const { commit } = LAST_RELEASE
  const source = String(execFileSync('git', ['grep', '-h', '', commit, '--', ':/packages/model/*-flags.ts']))
  const released = FEATURE_FLAG_NAMES.filter((name) => source.includes(`'${name}'`))
  expect(PREVIOUS_FLAGS).toEqual(released)
})

test('the guarantees hold while the new flag is enabled during the faults', async () => {
  let flagsEnabled = 0
  await holdSeeds(seedsFrom(firstSeedWith(['upgrade']), 5), async (seed) => {
    const report = await WORKLOADS.transactional(seed, 200).run()
    flagsEnabled += report.flagsEnabled
    return report
  })
  expect(flagsEnabled).toBeGreaterThan(0)
})
