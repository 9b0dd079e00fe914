/** Builds a queue change request. Only changed fields are sent, so that concurrent changes are preserved. */

import type { Problem, Queue } from '@warren/operations/types'
import { type ArgumentRow, argumentTable } from '../../../parts/form/argument-values.ts'
import type { Table } from '../../../state/api-types.ts'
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
}

interface ChangeOptions {
  /** The form's initial state. */
  readonly before: Draft
  readonly draft: Draft
}

export function queueChange(queue: Queue, { before, draft }: ChangeOptions): QueueChange {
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
  return { body, ctl, problem }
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
