/** Faults that make a dry run understate its action, or let a request exceed its confirmation. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const PROPERTY = 'test/conformance/http/effects/effects-property.test.ts'

export const EFFECTS_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('permissions/effects', 'packages/operations/src/effects/queue-changes.ts', PROPERTY, {
    'omits-a-lower-limit': ['now.messages < old.messages || ', ''],
  }),
  ...faultsIn('permissions/effects', 'packages/operations/src/registry/confirmation.ts', PROPERTY, {
    'ignores-the-confirmation': ['allows(asOneHarm(effects))', 'true'],
  }),
]
