/** Validates which messages an operator selected. ctl and the HTTP API share these rules, so neither drops a criterion. */

import { fail, ok, type Result } from '@warren/kernel'
import type { MessageFilter } from '../messages/message-view.ts'
import type { MoveSelection } from './move-order.ts'

export interface SelectionCriteria {
  readonly all?: boolean | undefined
  readonly first?: number | undefined
  readonly indexes?: readonly number[] | undefined
  readonly filter?: MessageFilter | undefined
}

/** Far more than anyone picks by hand, and small enough for one request between nodes. */
const INDEXES_MAX = 10_000

/** `first` may be combined with a filter; every other combination is contradictory. */
export function parseSelection({ all, first, indexes, filter }: SelectionCriteria): Result<MoveSelection, string> {
  const isLimited = first !== undefined || filter !== undefined
  if (all === true) {
    return isLimited || indexes !== undefined
      ? fail('all cannot be combined with another selection')
      : ok({ kind: 'all' })
  }
  if (indexes !== undefined) {
    return isLimited ? fail('indexes cannot be combined with first or a filter') : indexSelection(indexes)
  }
  const problem = filter === undefined ? undefined : filterProblem(filter)
  if (problem !== undefined) return fail(problem)
  if (first === undefined) {
    return filter === undefined
      ? fail('select messages with all, first, indexes or a filter')
      : ok({ kind: 'found', filter })
  }
  if (!Number.isSafeInteger(first) || first < 1) return fail('first must be a positive integer')
  return ok({ kind: 'first', count: first, ...(filter === undefined ? {} : { filter }) })
}

function indexSelection(indexes: readonly number[]): Result<MoveSelection, string> {
  if (indexes.length === 0 || indexes.length > INDEXES_MAX)
    return fail(`indexes must list 1 to ${INDEXES_MAX} messages`)
  if (!indexes.every((index) => Number.isSafeInteger(index) && index >= 0)) {
    return fail('indexes must be non-negative integers')
  }
  return ok({ kind: 'indexes', indexes: [...new Set(indexes)] })
}

/** An empty criterion usually comes from an unset variable, and would match every message. */
function filterProblem({ contains, routingKey, headers }: MessageFilter): string | undefined {
  if (contains === undefined && routingKey === undefined && headers === undefined) return 'the filter is empty'
  if (contains === '') return 'contains must not be empty'
  const names = Object.keys(headers ?? {})
  if (headers !== undefined && (names.length === 0 || names.includes(''))) return 'a header filter must name a header'
  return undefined
}
