/** Faults in the forced promotion of a standby site, and in the return of the old site. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const TEST = 'packages/sim/src/sites/promotion.test.ts'
const START_CONDITIONS = 'packages/cluster/src/membership/start-conditions.test.ts'

function faultsOf(file: string, patches: Parameters<typeof faultsIn>[3]): readonly PlantedFault[] {
  return faultsIn('promotion', `packages/${file}`, TEST, patches)
}

export const PROMOTION_FAULTS: readonly PlantedFault[] = [
  ...faultsOf('cluster/src/partition/site-promotion.ts', {
    'starts-while-the-primary-answers': ['if (nodes.length > 0) return', 'if (false) return', 'PROMOTE-3'],
    'starts-from-the-shortest-log': ['isBehind(latest[1], view)', 'isBehind(view, latest[1])', 'PROMOTE-4'],
    'starts-while-another-is-pending': ['if (isChanging) return', 'if (false) return', 'PROMOTE-5'],
  }),
  ...faultsOf('cluster/src/consensus/metadata-replica.ts', {
    'discards-uncommitted-entries': [' || how.promotesSite === true', '', 'PROMOTE-4'],
  }),
  ...faultsOf('cluster/src/partition/partition-policy.ts', {
    'old-site-keeps-serving': [' || view.isOutranked', '', 'PROMOTE-1'],
  }),
  ...faultsOf('server/src/lifecycle/identity-store.ts', {
    'restart-forgets-the-promotion': ['knownPromotions: event.knownPromotions', '', 'PROMOTE-2'],
  }),
  ...faultsIn('promotion', 'packages/cluster/src/membership/start-up.ts', START_CONDITIONS, {
    'start-awaits-no-heartbeat': [' || awaitsHeartbeats(metadata.standbyMembers())', '', 'PROMOTE-7'],
  }),
  ...faultsOf('cluster/src/partition/partition-merge.ts', {
    'old-site-stays-apart': ['if (lead > 0) return', 'if (false) return', 'PROMOTE-6'],
  }),
  ...faultsOf('model/src/apply/cluster.ts', {
    'repeats-a-known-count': [
      'Math.max(state.sites.promotions, knownPromotions)',
      'state.sites.promotions',
      'PROMOTE-8',
    ],
  }),
  ...faultsOf('model/src/merge/prepare-merge.ts', {
    'old-site-deletes-queues': [' && !(isSiteLoss && mayHarmQueues(state, merged))', '', 'MERGE-3'],
  }),
]
