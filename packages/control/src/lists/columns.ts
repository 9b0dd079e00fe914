import type { Row } from '@warren/operations'
import { CommandRefusal } from '../adapter/command.ts'
import { usage } from '../adapter/failures.ts'

/** ctl prints `warnings` to standard error, so that an incomplete list is noticed. */
export interface Listed {
  /** The rows are built over several turns, so they must come from immutable records and not from live tables. */
  readonly rows: Iterable<Row>
  readonly warnings: readonly string[]
}

/** The requested columns, or `preset`. Throws CommandRefusal for an unknown column. */
export function chosenColumns(
  given: readonly string[] | undefined,
  known: readonly string[],
  preset: readonly string[],
): readonly string[] {
  if (given === undefined || given.length === 0) return preset
  const unknown = given.filter((column) => !known.includes(column))
  if (unknown.length > 0) throw new CommandRefusal(usage(`Info key(s) ${unknown.join(',')} are not supported`))
  return given
}
