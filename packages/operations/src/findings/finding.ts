/** A finding is a problem as a type with its evidence. ctl and the console provide the wording. */
import type { Json } from '@warren/model'

/** `error`: messages are lost or clients are not served. `warning`: that will happen unless something changes. */
export type Severity = 'error' | 'warning' | 'info'

type FindingObject =
  /** A `link` is a federation link, and has the name of its exchange or queue. A `vhost` has its name in both fields. */
  | {
      readonly kind: 'queue' | 'shovel' | 'link' | 'upstream' | 'policy' | 'vhost'
      readonly vhost: string
      readonly name: string
    }
  | { readonly kind: 'node' | 'cluster'; readonly name: string }

type FindingDetails = {
  readonly severity: Severity
  readonly object: FindingObject
  /** When the problem began, in milliseconds since 1970; null if unknown. */
  readonly since: number | null
  readonly facts: { readonly [name: string]: Json }
}

export type Finding = { readonly type: FindingType } & FindingDetails

/** A finding as nodes send it to each other. */
export type CodedFinding = { readonly code: FindingCode } & FindingDetails

/** The findings that every node derives from the metadata and the heartbeats, with their severity. */
export const CLUSTER_FINDINGS = {
  no_quorum: 'error',
  node_down: 'warning',
  node_degraded: 'warning',
  zone_critical: 'warning',
  no_zone: 'warning',
  setting_differs: 'warning',
  too_few_disc_nodes: 'warning',
  no_witness: 'info',
  upgrade_unfinished: 'warning',
  queue_unavailable: 'error',
  replicas_out_of_sync: 'warning',
  under_replicated: 'warning',
  sync_paused: 'warning',
  paused: 'warning',
  policy_discards_messages: 'warning',
  upstream_missing: 'warning',
  link_suspended: 'warning',
  link_to_retired_broker: 'warning',
  standby_lagging: 'warning',
  standby_incomplete: 'warning',
  switchover_stuck: 'warning',
} as const satisfies Record<string, Severity>

/** The findings that only one node can detect, with their usual severity. */
export const NODE_FINDINGS = {
  alarm: 'error',
  vhost_alarm: 'error',
  partition: 'error',
  shovel_down: 'error',
  link_down: 'error',
  damaged: 'error',
  stuck: 'error',
  node_stalled: 'warning',
  node_busy: 'info',
  duplicate_node: 'warning',
  certificate_expiring: 'warning',
  clock_skew: 'warning',
  future_timestamps: 'warning',
  kept_messages: 'warning',
  dead_letters_blocked: 'warning',
  dead_letters_growing: 'warning',
  messages_discarded: 'warning',
  unroutable_retained: 'warning',
  commits_blocked: 'warning',
  old_transaction: 'warning',
  publishes_nacked: 'warning',
  publishes_waiting: 'warning',
  shovel_queue_full: 'warning',
  shovel_queue_refused: 'warning',
  no_consumers: 'warning',
  redelivery_loop: 'warning',
  slow_consumers: 'warning',
  consumer_timeout_near: 'warning',
  missed_heartbeats: 'warning',
  single_active_consumer: 'info',
  burst: 'info',
  rate_limited: 'info',
} as const satisfies Record<string, Severity>

/** `steady` is the diagnosis of a queue without a problem. */
export type FindingType = keyof typeof CLUSTER_FINDINGS | keyof typeof NODE_FINDINGS | 'steady'

/**
 * The code is a type's released name, and differs for these types. Responses, metrics, stored mutes and messages between
 * nodes have the code, because programs match it.
 */
const CODE_OF_TYPE = {
  queue_unavailable: 'not_served',
  redelivery_loop: 'in_circles',
  single_active_consumer: 'one_works',
  slow_consumers: 'too_slow',
  replicas_out_of_sync: 'lacks_replicas',
  no_quorum: 'no_majority',
} as const satisfies Partial<Record<FindingType, string>>

const TYPE_OF_CODE = new Map<string, string>(Object.entries(CODE_OF_TYPE).map(([type, code]) => [code, type]))

type Renamed = keyof typeof CODE_OF_TYPE
export type FindingCode = Exclude<FindingType, Renamed> | (typeof CODE_OF_TYPE)[Renamed]

export function findingCode(type: FindingType): FindingCode {
  return Object.hasOwn(CODE_OF_TYPE, type) ? CODE_OF_TYPE[type as Renamed] : (type as FindingCode)
}

export function encodeFinding({ type, ...details }: Finding): CodedFinding {
  return { code: findingCode(type), ...details }
}

export function decodeFinding({ code, ...details }: CodedFinding): Finding {
  return { type: (TYPE_OF_CODE.get(code) ?? code) as FindingType, ...details } // Every other code is its own type.
}

const SEVERITY_OF: Readonly<Record<FindingType, Severity>> = { ...CLUSTER_FINDINGS, ...NODE_FINDINGS, steady: 'info' }

/** A finding with the usual severity of its type. */
export function findingOf(
  type: FindingType,
  object: FindingObject,
  facts: Finding['facts'],
  since: number | null = null,
): Finding {
  return { type, severity: SEVERITY_OF[type], object, since, facts }
}

/** A mute is stored as a global parameter whose name has this prefix. */
export const MUTE_PREFIX = 'muted_finding.'

const SEVERITIES: readonly Severity[] = ['error', 'warning', 'info']

/** Sorts by severity, and keeps the order of findings with the same severity. */
export function worstFirst(findings: readonly Finding[]): readonly Finding[] {
  return [...findings].sort((one, other) => SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity))
}
