// The workloads check the groups of `CommitGrouper` only if their commits form some.
import { BackupRun, CommitRun, StandbyRun } from '@warren/sim'
import { expect, test } from 'vitest'

const SEEDS = 8

/** A site of one node makes its commits as single blocks of the log, and a run without work has only probes. */
const hasTwoPhases = ({ plan }: StandbyRun): boolean => plan.hasWork && plan.roles[0].length > 1

test.each([
  ['commits', (seed) => new CommitRun(seed), () => true, 'commitGroups'],
  ['backup', (seed) => new BackupRun(seed), () => true, 'groupsInBackup'],
  ['standby', (seed) => new StandbyRun(seed), hasTwoPhases, 'commitGroups'],
])('most seeds of the %s workload have groups of commits', async (_, create, matches, counter) => {
  let [withGroups, without] = [0, 0]
  for (let seed = 1; withGroups <= SEEDS / 2 && without < SEEDS / 2; seed += 1) {
    const run = create(seed)
    if (!matches(run)) continue
    if ((await run.run())[counter] > 0) withGroups += 1
    else without += 1
  }
  expect(withGroups, `seeds with ${counter}`).toBeGreaterThan(SEEDS / 2)
})
