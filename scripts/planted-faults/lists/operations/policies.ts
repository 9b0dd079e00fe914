/** Faults by which a change of an imported policy takes settings away from its queues, or makes nodes disagree. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const MODEL_TEST = 'packages/model/src/policies/policy-origin.test.ts'
const LIMIT_TEST = 'packages/model/src/arguments/classic-delivery-limit.test.ts'
const CTL_TEST = 'packages/control/src/commands/cluster/imported-policies.test.ts'

export const POLICY_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('policies', 'packages/model/src/policies/policy-origin.ts', MODEL_TEST, {
    'an-added-key-removes-the-mirrors': ['staysForeign, keepsClassicQueues)', 'staysForeign)', 'ORIGIN-1'],
    'a-replay-differs-from-an-older-node': ["!followsOldRule(featureFlags, 'importedPoliciesAreFixed')", 'true'],
    'an-excluded-queue-gains-limits': ['isForClassicQueues(known) && ', '', 'ORIGIN-1'],
  }),
  ...faultsIn('policies', 'packages/model/src/arguments/classic-delivery-limit.ts', LIMIT_TEST, {
    'a-delivery-limit-discards-classic-messages': ['return isEnabled', 'return true', 'CLASSICLIMIT-1'],
  }),
  ...faultsIn('policies', 'packages/operations/src/formats/translated-policy.ts', CTL_TEST, {
    'a-translated-policy-loses-its-meaning': ['known.origin !== undefined', 'true'],
  }),
]
