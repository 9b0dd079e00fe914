import { CommandRefusal } from '../adapter/command.ts'
import { usage } from '../adapter/failures.ts'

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
