/** Builds a queue change request. Only changed fields are sent, so that concurrent changes are preserved. */

import type { Policy, Queue } from '@warren/operations/types'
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
  readonly problem: string | undefined
  /** Describes the messages that the change would drop, immediately or when the queue expires. */
  readonly losses: readonly string[]
}

/** `before` is the form's initial state. `policies` includes the vhost's operator policies. */
export function queueChange(
  queue: Queue,
  {
    before,
    draft,
    policies = [],
  }: { readonly before: Draft; readonly draft: Draft; readonly policies?: readonly Policy[] },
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
  const nothing = Object.keys(body).length === 0 ? 'No changes to save.' : undefined
  const problem = changed.ok ? (conflictOf(queue, draft) ?? nothing) : changed.problem
  const rules = { ...queue.arguments, ...table }
  const isOther = body.name !== undefined || body.type !== undefined
  const coming = isOther ? policies.filter((policy) => mayTake(policy, draft)) : []
  // Another name or type can take the queue out of the policy that makes its expiry lossless.
  const keepsPolicy = !isOther || coming.some(({ name }) => name === queue.policy)
  const losses = [...lossesOf(queue, rules, keepsPolicy), ...coming.flatMap((policy) => lossesBy(policy, queue, rules))]
  return { body, ctl, problem, losses }
}

function isSame(left: ArgumentRow, right: ArgumentRow): boolean {
  return left.name === right.name && left.kind === right.kind && left.text === right.text
}

/** Returns an error for incompatible settings of a new or changed queue. */
export function conflictOf(
  { durable, auto_delete }: Pick<Queue, 'durable' | 'auto_delete'>,
  { type, rows }: Pick<Draft, 'type' | 'rows'>,
): string | undefined {
  const has = (name: string): boolean => rows.some((row) => row.name === name)
  if (has('x-max-priority') && has('x-message-group-key'))
    return 'A queue cannot have both priorities and message groups.'
  if (has('x-dead-letter-routing-key') && !has('x-dead-letter-exchange'))
    return 'A dead letter routing key requires a dead letter exchange.'
  if (type !== 'quorum') return undefined
  if (has('x-max-priority')) return 'Quorum queues do not support x-max-priority.'
  if (durable === false) return 'A transient queue cannot become a quorum queue.'
  return auto_delete === true ? 'An auto-delete queue cannot become a quorum queue.' : undefined
}

function lossesOf(queue: Queue, rules: Table, keepsPolicy: boolean): readonly string[] {
  const limits = {
    overflow: rules['x-overflow'] ?? queue.effective_policy_definition?.['overflow'],
    'max-length': rules['x-max-length'],
    'max-length-bytes': rules['x-max-length-bytes'],
  }
  const dropped = excessOf(queue, limits).map((what) => `${what} will be dropped, oldest first`)
  return [...dropped, ...expiryOf(queue, rules, keepsPolicy ? queue.effective_policy_definition : undefined)]
}

function lossesBy({ name, definition }: Policy, queue: Queue, rules: Table): readonly string[] {
  const limits = { ...definition, overflow: rules['x-overflow'] ?? definition['overflow'] }
  const dropped = excessOf(queue, limits).map((what) => `${what} will be dropped`)
  return [...dropped, ...expiryOf(queue, { ...rules, 'x-expires': undefined }, definition)].map(
    (loss) => `${loss} if the policy ${name} applies`,
  )
}

/** As for a policy, only a queue that may hold messages and that expires sooner than before is reported. */
function expiryOf(queue: Queue, rules: Table, policy: Table | undefined): readonly string[] {
  const expiresMs = droppingExpiryMs(rules, policy)
  const currentMs = droppingExpiryMs(queue.arguments, queue.effective_policy_definition)
  if (queue.messages === 0 || currentMs <= expiresMs) return []
  return [`The queue will be deleted with its messages after ${expiresMs} ms without use`]
}

/**
 * Errs towards true: a policy of higher priority may win, and the broker's regular expressions differ slightly from the
 * browser's.
 */
function mayTake({ pattern, 'apply-to': takes }: Policy, { name, type }: Draft): boolean {
  if (!['all', 'queues', `${type}_queues`].includes(takes)) return false
  try {
    return new RegExp(pattern).test(name)
  } catch {
    return true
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
