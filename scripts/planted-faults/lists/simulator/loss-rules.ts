/** Faults that the loss probes of the standby and salvage workloads must catch. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

function caughtBy(workload: string, file: string, patches: Parameters<typeof faultsIn>[3]): readonly PlantedFault[] {
  return faultsIn(`losses/${workload}`, `packages/${file}`, `test/sim/${workload}.test.ts`, patches)
}

export const LOSS_RULE_FAULTS: readonly PlantedFault[] = [
  ...caughtBy('standby', 'model/src/apply/node.ts', {
    'removal-ignores-the-standby': ['needsRestore(state, left)', 'false', 'SIM-LOSS-1'],
  }),
  ...caughtBy('standby', 'streams/src/replica/save-tail.ts', {
    'saves-nothing-behind-retention': [
      'if (Math.max(index,',
      'if (index < log.firstIndex || Math.max(index,',
      'SIM-LOSS-1',
    ],
  }),
  ...caughtBy('salvage', 'salvage/src/republish-file.ts', {
    'old-messages-displace-newer-ones': ['!capacity.fits(queue, bodyBytes)', 'false', 'SIM-LOSS-1'],
  }),
  ...caughtBy('standby', 'streams/src/salvage/file-plan.ts', {
    'old-value-overrides-a-newer-one': ['!superseded.has(offset)', 'true', 'SIM-LOSS-1'],
  }),
  ...caughtBy('standby', 'cluster/src/partition/site-promotion.ts', {
    'dry-run-understates-the-lag': ['Math.max(...times)', 'Math.max(...times) + 3_600_000', 'SIM-LOSS-2'],
  }),
  ...caughtBy('salvage', 'model/src/merge/prepare-merge.ts', {
    'merge-forgets-revocations': [
      'const isSafe = ',
      'const isSafe = !/User|Permissions/.test(command.kind) && ',
      'SIM-LOSS-3',
    ],
  }),
  ...caughtBy('standby', 'model/src/merge/deleted-vhosts.ts', {
    'deleted-vhost-keeps-its-permissions': ['grantedAgain.has(user)', 'true', 'SIM-LOSS-3'],
  }),
  ...caughtBy('standby', 'model/src/dry-run/dry-run.ts', {
    'dry-run-omits-deleted-exchanges': ["event.kind === 'exchangeDeleted'", 'false', 'SIM-LOSS-2'],
  }),
]
