/** What needs somebody's attention, as a code with its evidence: whoever shows it finds the words. */
import type { Json } from '@warren/model'

/** error: messages are lost or nobody is served; warning: it will be so, if nothing changes. */
export type Severity = 'error' | 'warning' | 'info'

export type FindingObject =
  | { readonly kind: 'queue'; readonly vhost: string; readonly name: string }
  | { readonly kind: 'node' | 'cluster'; readonly name: string }

export type Finding = {
  readonly code: FindingCode
  readonly severity: Severity
  readonly object: FindingObject
  /** Milliseconds since 1970; null where nobody knows. */
  readonly since: number | null
  readonly facts: { readonly [name: string]: Json }
}

export type QueueFindingCode =
  | ('not_served' | 'no_consumers' | 'stuck' | 'in_circles' | 'one_works' | 'burst' | 'too_slow' | 'steady')
  | ('lacks_replicas' | 'damaged' | 'dead_letters_blocked')
export type FindingCode = QueueFindingCode | 'alarm' | 'partition' | 'node_down' | 'no_majority'

const SEVERITIES: readonly Severity[] = ['error', 'warning', 'info']

/** The worst first; of one severity in the order given. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return [...findings].sort((one, other) => SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity))
}
