import { FEATURE_FLAG_NAMES, WARREN_0_9 } from '@warren/model'

/** The feature flags of the previous release. test/sim/upgrade.test.ts compares them with that release's source. */
export const PREVIOUS_FLAGS: readonly string[] = FEATURE_FLAG_NAMES.filter((name) => name !== WARREN_0_9.name)
