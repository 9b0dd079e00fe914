/** What the form for moving comes to, for the API and for `ctl`. */
import { foundBy, searchFlags, type Wanted } from '../wanted.ts'

export interface Purpose {
  /** `restore`: dropped messages go back; `send`: delayed ones go now. It is the name of the form, too. */
  readonly kind: 'move' | 'delete' | 'restore' | 'send'
  readonly verb: string
  /** The queue or exchange that they are of; it may keep them in another queue. */
  readonly owner: string
}

/** As it is typed. */
export interface MoveDraft {
  readonly which: 'selected' | 'found' | 'first' | 'all'
  readonly first: string
  readonly target: 'queue' | 'exchange' | 'origin'
  readonly place: string
  /** Empty: each keeps its own. */
  readonly key: string
  readonly rate: string
  readonly isCopy: boolean
}

export interface MoveSource {
  readonly queue: { readonly vhost: string; readonly name: string }
  readonly purpose: Purpose
  /** Indexes. */
  readonly selected: readonly string[]
  readonly wanted: Wanted
}

export interface MoveOrder {
  /** Of the path of the API. */
  readonly parts: readonly string[]
  readonly body: object
  readonly ctl: readonly string[]
  /** What has to be mended first. */
  readonly problem: string | undefined
}

type Said = readonly [json: object, flags: readonly string[]]

export function moveOrder(source: MoveSource, draft: MoveDraft): MoveOrder {
  const { queue, purpose } = source
  const { vhost, name } = queue
  const [select, which] = selectionOf(source, draft)
  const [pace, rate]: Said = draft.rate === '' ? [{}, []] : [{ rate: Number(draft.rate) }, ['--rate', draft.rate]]
  const problem = problemOf(source, draft)
  if (purpose.kind === 'restore') {
    const ctl = ['restore_dropped', '-p', vhost, purpose.owner, ...which, ...rate]
    return { parts: ['queues', vhost, purpose.owner, 'dropped', 'restore'], body: { select, ...pace }, ctl, problem }
  }
  const [to, where] = targetOf(purpose, draft)
  return {
    parts: ['queues', vhost, name, 'messages', 'move'],
    body: { select, to, ...(draft.isCopy ? { copy: true } : {}), ...pace },
    ctl: ['move_messages', '-p', vhost, name, ...where, ...which, ...(draft.isCopy ? ['--copy'] : []), ...rate],
    problem,
  }
}

function selectionOf({ selected, wanted }: MoveSource, { which, first }: MoveDraft): Said {
  if (which === 'selected') return [{ indexes: selected.map(Number) }, ['--indexes', selected.join(',')]]
  if (which === 'found') return [{ found: foundBy(wanted) }, searchFlags(wanted)]
  return which === 'first' ? [{ first: Number(first) }, ['--first', first]] : [{ all: true }, []]
}

function targetOf({ kind, owner }: Purpose, { target, place, key }: MoveDraft): Said {
  if (kind === 'delete') return [{ nowhere: true }, ['--delete']]
  if (kind === 'send') return [{ exchange: owner }, ['--to-exchange', owner]]
  if (target === 'origin') return [{ origin: true }, ['--to-origin']]
  if (target === 'queue' || key === '') return [{ [target]: place }, [`--to-${target}`, place]]
  return [{ exchange: place, routing_key: key }, ['--to-exchange', place, '--to-key', key]]
}

function problemOf({ purpose, selected, wanted }: MoveSource, draft: MoveDraft): string | undefined {
  const { which, first, target, place, rate } = draft
  if (which === 'selected' && selected.length === 0) return 'None is selected.'
  if (which === 'found' && searchFlags(wanted).length === 0) return 'Nothing is searched for.'
  if (which === 'first' && !/^[1-9]\d*$/.test(first)) return 'How many is a whole number above 0.'
  if (purpose.kind === 'move' && target !== 'origin' && place === '') return 'Say where to.'
  return rate === '' || Number(rate) > 0 ? undefined : 'The rate is a number above 0.'
}
