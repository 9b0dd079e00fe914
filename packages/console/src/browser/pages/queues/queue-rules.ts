/** What holds for a queue, of its arguments and its policies. `key` is as in a policy: without `x-`. */
import type { Queue } from '../../state/shapes.ts'
import { isKnown } from '../../text/amounts.ts'

type Ruled = Pick<Queue, 'arguments' | 'effective_policy_definition'>

/** The smaller one holds. */
export function numberRule(queue: Ruled, key: string): number | undefined {
  const given = [queue.arguments?.[`x-${key}`], queue.effective_policy_definition?.[key]].filter(isKnown)
  return given.length === 0 ? undefined : Math.min(...given)
}

/** The argument holds. */
export function textRule(queue: Ruled, key: string): string | undefined {
  const given = queue.arguments?.[`x-${key}`] ?? queue.effective_policy_definition?.[key]
  return typeof given === 'string' ? given : undefined
}
