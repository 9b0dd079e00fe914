import { present } from '@warren/kernel'
import type { FeatureFlag } from '../schema/feature-flags.ts'
import { OLD_FLAGS } from './old-flags.ts'

/** For tests that replay commands under an old rule. A misspelt name fails. */
export function oldFlag(name: string): FeatureFlag {
  return present(OLD_FLAGS.find((flag) => flag.name === name))
}
