/**
 * An emergency: a backlog that has to be worked off in order by key is shared by more consumers, and is one line again afterwards. The queue
 * changes in place: its messages become groups, each at one consumer at a time.
 */
import { type FieldTable, fieldToPlain, tableLookup } from '@warren/codec'
import { fail, type Result } from '@warren/kernel'
import { type CommandOk, GROUPS_BY_ROUTING_KEY, type QueueRecord } from '@warren/model'
import type { AppControl } from '../node/node-control.ts'
import { type ChangeRefusal, changeQueue } from './change-queue.ts'

const GROUP_KEY = 'x-message-group-key'
const SINGLE = 'x-single-active-consumer'

export type SpreadBy = { readonly kind: 'routingKey' } | { readonly kind: 'header'; readonly name: string }

export type SpreadRefusal = ChangeRefusal | { readonly kind: 'notSpread' }

/** `header:NAME` or `routing-key`; undefined for anything else. */
export function parseSpreadBy(text: string): SpreadBy | undefined {
  if (text === 'routing-key') return { kind: 'routingKey' }
  const name = text.startsWith('header:') ? text.slice('header:'.length) : ''
  return name === '' ? undefined : { kind: 'header', name }
}

export function spreadQueue(
  app: Pick<AppControl, 'propose'>,
  queue: QueueRecord,
  by: SpreadBy,
): Promise<Result<CommandOk, SpreadRefusal>> {
  const key = by.kind === 'header' ? by.name : GROUPS_BY_ROUTING_KEY
  return changeQueue(app, queue, { arguments: { [GROUP_KEY]: key, [SINGLE]: null }, forgets: false })
}

/** It deals its messages as it did before it was spread; other changes since then stay. */
export async function joinQueue(
  app: Pick<AppControl, 'propose'>,
  queue: QueueRecord,
): Promise<Result<CommandOk, SpreadRefusal>> {
  const before = beforeSpreading(queue)
  if (before === undefined) return fail({ kind: 'notSpread' })
  const kept = Object.fromEntries([GROUP_KEY, SINGLE].map((name) => [name, plainOf(before, name)]))
  return changeQueue(app, queue, { arguments: kept, forgets: false })
}

/** Whether it can be joined. One that was declared with its groups cannot. */
export function isSpread(queue: QueueRecord): boolean {
  return beforeSpreading(queue) !== undefined
}

function beforeSpreading(queue: QueueRecord): FieldTable | undefined {
  const { original, declarations } = queue.former ?? { original: queue.arguments, declarations: [] }
  const now = plainOf(queue.arguments, GROUP_KEY)
  if (now === null) return undefined
  // An earlier spread by another key is skipped. A queue that always had groups returns to its first key.
  const ungrouped = [original, ...declarations].findLast((declared) => plainOf(declared, GROUP_KEY) === null)
  return ungrouped ?? (plainOf(original, GROUP_KEY) === now ? undefined : original)
}

/** Null when it is absent, as `QueueWishes` has it. */
function plainOf(declared: FieldTable, name: string): unknown {
  const value = tableLookup(declared, name)
  return value === undefined ? null : fieldToPlain(value)
}
