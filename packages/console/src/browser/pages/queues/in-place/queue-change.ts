/** Builds a queue change request. Only changed fields are sent, so that concurrent changes are preserved. */

import type { Policy, Problem, Queue } from '@warren/operations/types'
import { type ArgumentRow, argumentTable } from '../../../parts/form/argument-values.ts'
import type { Table } from '../../../state/api-types.ts'
import { bytesText, counted, isKnown } from '../../../text/amounts.ts'
import { exactText } from '../../../text/exact-json.ts'
import { ctlWords } from '../../../text/shell.ts'

export interface Draft {
  readonly name: string
  readonly type: string
  readonly rows: readonly ArgumentRow[]
  readonly forgets: boolean
}

export interface QueueChange {
  readonly body: { readonly name?: string; readonly type?: string; readonly arguments?: Table; readonly forget?: true }
  readonly ctl: readonly string[]
  /** A validation error that blocks submitting. */
  readonly problem: Problem | undefined
  /** Describes the messages that the change would drop, immediately or when the queue expires. */
  readonly losses: readonly string[]
}

interface ChangeOptions {
  /** The form's initial state. */
  readonly before: Draft
  readonly draft: Draft
  readonly policies?: readonly Policy[]
  readonly operatorPolicies?: readonly Policy[]
}

export function queueChange(
  queue: Queue,
  { before, draft, policies = [], operatorPolicies = [] }: ChangeOptions,
): QueueChange {
  const changed = argumentTable(draft.rows.filter((row) => !before.rows.some((old) => isSame(old, row))))
  const gone = before.rows.filter(({ name }) => !draft.rows.some((row) => row.name === name))
  const table = { ...Object.fromEntries(gone.map(({ name }) => [name, null])), ...(changed.ok ? changed.table : {}) }
  const body: QueueChange['body'] = {
    ...(draft.name === before.name ? {} : { name: draft.name }),
    ...(draft.type === before.type ? {} : { type: draft.type }),
    ...(Object.keys(table).length === 0 ? {} : { arguments: table }),
    ...(draft.forgets ? { forget: true } : {}),
  }
  const ctl = ctlWords('change_queue', [queue.name], {
    vhost: queue.vhost,
    name: body.name,
    type: body.type,
    arguments: body.arguments && exactText(body.arguments),
    forget: draft.forgets,
  })
  const nothing = Object.keys(body).length === 0 ? { text: 'No changes to save.' } : undefined
  const problem = changed.ok ? (conflictOf(queue, draft) ?? nothing) : changed.problem
  const rules = { ...queue.arguments, ...table }
  const isOther = body.name !== undefined || body.type !== undefined
  if (!isOther) {
    const own = policies.find(({ name }) => name === queue.policy)
    const operator = operatorPolicies.find(({ name }) => name === queue.operator_policy)
    const obeyed = obeyedRules(rules, draft, [own, operator])
    return { body, ctl, problem, losses: lossesOf(queue, obeyed, queue.effective_policy_definition) }
  }

  // Another name or type can select another policy and another operator policy, or none.
  const losses = candidatesOf(policies, draft).flatMap((own) =>
    candidatesOf(operatorPolicies, draft).flatMap((operator) =>
      lossesUnder(queue, obeyedRules(rules, draft, [own, operator]), own, operator),
    ),
  )
  return { body, ctl, problem, losses }
}

function isSame(left: ArgumentRow, right: ArgumentRow): boolean {
  return left.name === right.name && left.kind === right.kind && left.text === right.text
}

/** Returns an error for incompatible settings of a new or changed queue. */
export function conflictOf(
  { durable, auto_delete }: Pick<Queue, 'durable' | 'auto_delete'>,
  { type, rows }: Pick<Draft, 'type' | 'rows'>,
): Problem | undefined {
  const has = (name: string): boolean => rows.some((row) => row.name === name)
  if (has('x-max-priority') && has('x-message-group-key'))
    return { field: 'x-message-group-key', text: 'A queue cannot have both priorities and message groups.' }
  if (has('x-dead-letter-routing-key') && !has('x-dead-letter-exchange'))
    return { field: 'x-dead-letter-routing-key', text: 'A dead letter routing key requires a dead letter exchange.' }
  if (type !== 'quorum') return undefined
  if (has('x-max-priority')) return { field: 'x-max-priority', text: 'Quorum queues do not support x-max-priority.' }
  if (durable === false) return { field: 'x-queue-type', text: 'A transient queue cannot become a quorum queue.' }
  return auto_delete === true
    ? { field: 'x-queue-type', text: 'An auto-delete queue cannot become a quorum queue.' }
    : undefined
}

/** As in the broker, the `overflow` of a policy from RabbitMQ overrides a quorum queue's `x-overflow`. */
function obeyedRules(rules: Table, { type }: Draft, policies: readonly (Policy | undefined)[]): Table {
  const overrides = (policy: Policy | undefined): boolean =>
    policy?.origin?.['rabbitmq_version'] !== undefined && policy.definition['overflow'] !== undefined
  return type === 'quorum' && policies.some(overrides) ? { ...rules, 'x-overflow': null } : rules
}

function lossesOf(queue: Queue, rules: Table, policy: Table = {}): readonly string[] {
  const limits = {
    overflow: rules['x-overflow'] ?? policy['overflow'],
    'max-length': smallest(rules['x-max-length'], policy['max-length']),
    'max-length-bytes': smallest(rules['x-max-length-bytes'], policy['max-length-bytes']),
  }
  const dropped = excessOf(queue, limits).map((what) => `${what} will be dropped, oldest first`)
  return [...dropped, ...expiryOf(queue, rules, policy)]
}

/** As in the broker, the smaller of two limits applies, and otherwise the operator policy's value. */
function lossesUnder(
  queue: Queue,
  rules: Table,
  own: Policy | undefined,
  operator: Policy | undefined,
): readonly string[] {
  const limits = ['max-length', 'max-length-bytes', 'expires'].map(
    (key) => [key, smallest(own?.definition[key], operator?.definition[key])] as const,
  )
  const losses = lossesOf(queue, rules, { ...own?.definition, ...operator?.definition, ...Object.fromEntries(limits) })
  const names = [own && `policy ${own.name}`, operator && `operator policy ${operator.name}`].filter(Boolean)
  return names.length === 0 ? losses : losses.map((loss) => `${loss} (with the ${names.join(' and the ')})`)
}

function smallest(...values: readonly unknown[]): number {
  return Math.min(...values.filter(isKnown))
}

/** As for a policy, only a queue that may hold messages and that expires sooner than before is reported. */
function expiryOf(queue: Queue, rules: Table, policy: Table | undefined): readonly string[] {
  const expiresMs = droppingExpiryMs(rules, policy)
  const currentMs = droppingExpiryMs(queue.arguments, queue.effective_policy_definition)
  if (queue.messages === 0 || currentMs <= expiresMs) return []
  return [`The queue will be deleted with its messages after ${expiresMs} ms without use`]
}

/** The policies that may apply. The list includes undefined unless one certainly matches. */
function candidatesOf(policies: readonly Policy[], draft: Draft): readonly (Policy | undefined)[] {
  const certain = policies.filter((policy) => matches(policy, draft) === true)
  const priorityMin = Math.max(...certain.map(({ priority }) => priority))
  const candidates = policies.filter((policy) => policy.priority >= priorityMin && matches(policy, draft) !== false)
  return certain.length === 0 ? [undefined, ...candidates] : candidates
}

/** `unknown`: the browser lacks a feature of the broker's regular expressions. */
function matches({ pattern, 'apply-to': takes }: Policy, { name, type }: Draft): boolean | 'unknown' {
  if (!['all', 'queues', `${type}_queues`].includes(takes)) return false
  try {
    return new RegExp(pattern).test(name)
  } catch {
    return 'unknown'
  }
}

/** `limits` uses policy keys. */
function excessOf(
  { messages_ready: ready = 0, message_bytes_ready: bytes = 0 }: Queue,
  limits: Table,
): readonly string[] {
  if ((limits['overflow'] ?? 'drop-head') !== 'drop-head') return []
  const [countMax, bytesMax] = [limits['max-length'], limits['max-length-bytes']]
  return [
    ...(isKnown(countMax) && ready > countMax ? [counted(ready - countMax, 'message')] : []),
    ...(isKnown(bytesMax) && bytes > bytesMax ? [`${bytesText(bytes - bytesMax)} of messages`] : []),
  ]
}

/** The period after which an unused queue is deleted with its messages, or Infinity. */
function droppingExpiryMs(rules: Table = {}, policy: Table = {}): number {
  const strategy = policy['expires-strategy'] ?? rules['x-expires-strategy'] ?? 'drop'
  const periods = strategy === 'drop' ? [rules['x-expires'], policy['expires']] : []
  return Math.min(...periods.filter(isKnown))
}
