/** The table of costs as text, and its comparison with a new count. */

/**
 * The first five are per delivered message, for all nodes together. `backlogP99` shows whether consumers keep up: it
 * counts a queue's undelivered messages at a delivery. `longestTurn` is the wait of a quiet client, in units of work.
 */
const COLUMNS = ['socketWrites', 'syncs', 'laneWrites', 'turns', 'heapBytes', 'backlogP99', 'longestTurn'] as const
const RISE_MAX = 0.1

export type Costs = Readonly<Record<(typeof COLUMNS)[number], number>>

export const HEADING: string = lineOf('shape/nodes', COLUMNS)

export function formatRow(name: string, costs: Costs): string {
  return lineOf(
    name,
    COLUMNS.map((column) => String(costs[column])),
  )
}

export function parseTable(text: string): Map<string, Costs> {
  const rows = text
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(/\s+/))
  const costsOf = (cells: string[]) => Object.fromEntries(COLUMNS.map((column, i) => [column, Number(cells[i])]))
  return new Map(rows.map(([name, ...cells]) => [name, costsOf(cells) as Costs]))
}

/** Describes each count that has risen too far. */
export function findRises(name: string, recorded: Costs | undefined, counted: Costs): string[] {
  if (recorded === undefined) return [`${name} is not recorded`]
  const isWithinLimit = (column: keyof Costs): boolean => counted[column] <= (1 + RISE_MAX) * recorded[column]
  return COLUMNS.filter((column) => !isWithinLimit(column)).map(
    (column) => `${name}: ${column} rose from ${recorded[column]} to ${counted[column]}`,
  )
}

function lineOf(name: string, cells: readonly string[]): string {
  return name.padEnd(22) + cells.map((cell) => cell.padStart(13)).join('')
}
