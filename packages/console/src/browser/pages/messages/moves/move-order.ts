/** Converts the move form into an API request and a `ctl` command. */

import type { ObjectName } from '@warren/operations/types'
import { foundBy, isSearch, type MessageFilter, searchFlags } from '../../../text/message-filter.ts'
import { type CtlOptions, ctlWords } from '../../../text/shell.ts'

export interface Purpose {
  /** `restore` requeues dropped messages and `send` routes delayed ones now. Also the form's name in the URL. */
  readonly kind: 'move' | 'delete' | 'restore' | 'send'
  readonly verb: string
  /** The queue or exchange that the messages belong to. A separate queue may store them. */
  readonly owner: string
}

/** The form's raw input. */
export interface MoveDraft {
  readonly which: 'selected' | 'found' | 'first' | 'all'
  readonly first: string
  readonly target: 'queue' | 'exchange' | 'origin'
  readonly place: string
  /** Empty keeps the original routing key. */
  readonly key: string
  readonly rate: string
  readonly isCopy: boolean
}

export interface MoveSource {
  readonly queue: ObjectName
  readonly purpose: Purpose
  /** The indexes of the selected messages. */
  readonly selected: readonly string[]
  readonly wanted: MessageFilter
}

export interface MoveOrder {
  /** The segments of the API path. */
  readonly parts: readonly string[]
  readonly body: object
  readonly ctl: readonly string[]
  /** A validation error that blocks submitting. */
  readonly problem: string | undefined
}

/** The same choice for the API and for `ctl`. */
type Choice = readonly [json: object, options: CtlOptions]

export function moveOrder(source: MoveSource, draft: MoveDraft): MoveOrder {
  const { queue, purpose } = source
  const { vhost, name } = queue
  const [select, which] = selectionOf(source, draft)
  const pace = draft.rate === '' ? {} : { rate: Number(draft.rate) }
  const rate = draft.rate || undefined
  const problem = problemOf(source, draft)
  if (purpose.kind === 'restore') {
    const ctl = ctlWords('restore_dropped', [purpose.owner], { vhost, ...which, rate })
    return { parts: ['queues', vhost, purpose.owner, 'dropped', 'restore'], body: { select, ...pace }, ctl, problem }
  }
  const [to, where] = targetOf(purpose, draft)
  return {
    parts: ['queues', vhost, name, 'messages', 'move'],
    body: { select, to, ...(draft.isCopy ? { copy: true } : {}), ...pace },
    ctl: ctlWords('move_messages', [name], { vhost, ...where, ...which, copy: draft.isCopy, rate }),
    problem,
  }
}

function selectionOf({ selected, wanted }: MoveSource, { which, first }: MoveDraft): Choice {
  if (which === 'selected') return [{ indexes: selected.map(Number) }, { indexes: selected.join(',') }]
  if (which === 'found') return [{ found: foundBy(wanted) }, searchFlags(wanted)]
  return which === 'first' ? [{ first: Number(first) }, { first }] : [{ all: true }, {}]
}

function targetOf({ kind, owner }: Purpose, { target, place, key }: MoveDraft): Choice {
  if (kind === 'delete') return [{ nowhere: true }, { delete: true }]
  if (kind === 'send') return [{ exchange: owner }, { 'to-exchange': owner }]
  if (target === 'origin') return [{ origin: true }, { 'to-origin': true }]
  if (target === 'queue' || key === '') return [{ [target]: place }, { [`to-${target}`]: place }]
  return [
    { exchange: place, routing_key: key },
    { 'to-exchange': place, 'to-key': key },
  ]
}

function problemOf({ purpose, selected, wanted }: MoveSource, draft: MoveDraft): string | undefined {
  const { which, first, target, place, rate } = draft
  if (which === 'selected' && selected.length === 0) return 'Select at least one message.'
  if (which === 'found' && !isSearch(wanted)) return 'Enter a search first.'
  if (which === 'first' && !/^[1-9]\d*$/.test(first)) return 'The count must be a positive whole number.'
  if (purpose.kind === 'move' && target !== 'origin' && place === '') return 'Enter a destination.'
  return rate === '' || Number(rate) > 0 ? undefined : 'The rate limit must be a positive number.'
}
