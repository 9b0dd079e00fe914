/** A finding is a problem as a code with its evidence. ctl and the console provide the wording. */
import type { Json } from '@warren/model'

/** `error`: messages are lost or clients are not served. `warning`: that will happen unless something changes. */
export type Severity = 'error' | 'warning' | 'info'

type FindingObject =
  | { readonly kind: 'queue'; readonly vhost: string; readonly name: string }
  | { readonly kind: 'node' | 'cluster'; readonly name: string }

export type Finding = {
  readonly code: FindingCode
  readonly severity: Severity
  readonly object: FindingObject
  /** When the problem began, in milliseconds since 1970; null if unknown. */
  readonly since: number | null
  readonly facts: { readonly [name: string]: Json }
}

export type QueueFindingCode =
  | ('not_served' | 'no_consumers' | 'stuck' | 'in_circles' | 'one_works' | 'burst' | 'too_slow' | 'steady')
  | ('lacks_replicas' | 'damaged' | 'dead_letters_blocked' | 'old_transaction' | 'commits_blocked')
  | 'under_replicated'
export type FindingCode =
  | QueueFindingCode
  | 'alarm'
  | 'partition'
  | 'node_down'
  | 'no_majority'
  | 'zone_critical'
  | 'no_zone'

/** A mute is stored as a global parameter whose name has this prefix. */
export const MUTE_PREFIX = 'muted_finding.'

const SEVERITIES: readonly Severity[] = ['error', 'warning', 'info']

/** Sorts by severity, and keeps the order of findings with the same severity. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return [...findings].sort((one, other) => SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity))
}
