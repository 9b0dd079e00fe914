/** Counts the queues and exchanges that use each policy. The request lists them all, so it is not polled. */

import { vhostPath } from '../../parts/form/vhost-choice.tsx'
import { withQuery } from '../../state/api.ts'
import type { Policy, Queue } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { counted, UNKNOWN } from '../../text/amounts.ts'
import type { PolicyKind } from './policy-form.tsx'

type PolicyTarget = Pick<Queue, 'vhost' | 'policy' | 'operator_policy'>

/** The list is faster without statistics, but then omits operator policies. */
export function policyUsageQuery(kind: PolicyKind, column: string): Readonly<Record<string, string | boolean>> {
  return kind === 'policies'
    ? { disable_stats: true, columns: `${column},policy` }
    : { columns: `${column},operator_policy` }
}

/** Returns a function that formats the counts, such as `2 queues, 1 exchange`. */
export function usePolicyUsage(kind: PolicyKind): (policy: Policy) => string {
  const field = kind === 'policies' ? 'policy' : 'operator_policy'
  const query = policyUsageQuery(kind, 'vhost')
  const queues = useLive<readonly PolicyTarget[]>(withQuery(vhostPath('queues'), query), false).value
  const exchanges = useLive<readonly PolicyTarget[]>(withQuery(vhostPath('exchanges'), query), false).value
  if (queues === undefined || exchanges === undefined) return () => UNKNOWN
  const byPolicy = (all: readonly PolicyTarget[]) => Map.groupBy(all, (one) => JSON.stringify([one.vhost, one[field]]))
  const sorts = [
    ['queue', byPolicy(queues)],
    ['exchange', byPolicy(exchanges)],
  ] as const
  return ({ vhost, name }) => {
    const words = sorts.flatMap(([noun, groups]) => {
      const found = groups.get(JSON.stringify([vhost, name]))
      return found === undefined ? [] : [counted(found.length, noun)]
    })
    return words.length === 0 ? 'none' : words.join(', ')
  }
}
