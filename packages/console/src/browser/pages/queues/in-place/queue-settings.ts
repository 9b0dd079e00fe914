/** Resolves a queue setting from its arguments and policies. `key` is the policy key, without `x-`. */

import type { Queue } from '@warren/operations/types'
import { isKnown } from '../../../text/amounts.ts'

type Ruled = Pick<Queue, 'arguments' | 'effective_policy_definition'>

/** The lower value applies. */
export function numberSetting(queue: Ruled, key: string): number | undefined {
  const given = [queue.arguments?.[`x-${key}`], queue.effective_policy_definition?.[key]].filter(isKnown)
  return given.length === 0 ? undefined : Math.min(...given)
}

/** The argument overrides the policy. */
export function textSetting(queue: Ruled, key: string): string | undefined {
  const given = queue.arguments?.[`x-${key}`] ?? queue.effective_policy_definition?.[key]
  return typeof given === 'string' ? given : undefined
}
