/** A finding is a problem as a code with its evidence. ctl and the console provide the wording. */
import type { Json } from '@warren/model'

/** `error`: messages are lost or clients are not served. `warning`: that will happen unless something changes. */
export type Severity = 'error' | 'warning' | 'info'

type FindingObject =
  /** A `link` is a federation link, and has the name of its exchange or queue. */
  | { readonly kind: 'queue' | 'shovel' | 'link'; readonly vhost: string; readonly name: string }
  | { readonly kind: 'node' | 'cluster'; readonly name: string }

export type Finding = {
  readonly code: FindingCode
  readonly severity: Severity
  readonly object: FindingObject
  /** When the problem began, in milliseconds since 1970; null if unknown. */
  readonly since: number | null
  readonly facts: { readonly [name: string]: Json }
}

/** The findings that every node derives from the metadata, with their severity. */
export const CLUSTER_FINDINGS = {
  no_majority: 'error',
  node_down: 'warning',
  zone_critical: 'warning',
  no_zone: 'warning',
  not_served: 'error',
  lacks_replicas: 'warning',
  under_replicated: 'warning',
  paused: 'warning',
} as const satisfies Record<string, Severity>

/** The findings that only one node can detect, with their usual severity. */
export const NODE_FINDINGS = {
  alarm: 'error',
  partition: 'error',
  shovel_down: 'error',
  link_down: 'error',
  damaged: 'error',
  stuck: 'error',
  dead_letters_blocked: 'warning',
  commits_blocked: 'warning',
  old_transaction: 'warning',
  no_consumers: 'warning',
  in_circles: 'warning',
  too_slow: 'warning',
  one_works: 'info',
  burst: 'info',
} as const satisfies Record<string, Severity>

/** `steady` is the diagnosis of a queue without a problem. */
export type FindingCode = keyof typeof CLUSTER_FINDINGS | keyof typeof NODE_FINDINGS | 'steady'

/** The standard names of the codes that were released under another name. Programs match the codes, so those stay. */
const TYPE_OF_CODE = {
  not_served: 'queue_unavailable',
  in_circles: 'redelivery_loop',
  one_works: 'single_active_consumer',
  too_slow: 'slow_consumers',
  lacks_replicas: 'replicas_out_of_sync',
  no_majority: 'no_quorum',
} as const satisfies Partial<Record<FindingCode, string>>

type Renamed = keyof typeof TYPE_OF_CODE
export type FindingType = Exclude<FindingCode, Renamed> | (typeof TYPE_OF_CODE)[Renamed]

export function findingType(code: FindingCode): FindingType {
  return Object.hasOwn(TYPE_OF_CODE, code) ? TYPE_OF_CODE[code as Renamed] : (code as FindingType)
}

const SEVERITY_OF: Readonly<Record<FindingCode, Severity>> = { ...CLUSTER_FINDINGS, ...NODE_FINDINGS, steady: 'info' }

/** A finding with the usual severity of its code. */
export function findingOf(
  code: FindingCode,
  object: FindingObject,
  facts: Finding['facts'],
  since: number | null = null,
): Finding {
  return { code, severity: SEVERITY_OF[code], object, since, facts }
}

/** A mute is stored as a global parameter whose name has this prefix. */
export const MUTE_PREFIX = 'muted_finding.'

const SEVERITIES: readonly Severity[] = ['error', 'warning', 'info']

/** Sorts by severity, and keeps the order of findings with the same severity. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return [...findings].sort((one, other) => SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity))
}
