// The manual's table of the causes of nacks, drops and disconnects. Run this file to rewrite it from `CAUSES`.
import { readFileSync, writeFileSync } from 'node:fs'
import { CAUSES } from '@warren/kernel'

export const CAUSE_PAGE = 'packages/docs/troubleshooting.md'
const HEAD = ['cause', 'group', 'meaning', 'remedy']
const TABLE = /^\| cause +\| group .*\n(?:\|.*\n)*/m

/** Returns the page with the current table. */
export function withCauseTable(page: string): string {
  if (!TABLE.test(page)) throw new Error(`${CAUSE_PAGE} has no table of causes`)
  const rows = Object.entries(CAUSES).map(([name, row]) => [`\`${name}\``, row.group, row.meaning, row.remedy])
  const widths = HEAD.map((title, column) => Math.max(title.length, ...rows.map((row) => row[column]?.length ?? 0)))
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |\n`
  return page.replace(TABLE, () => [HEAD, widths.map((width) => '-'.repeat(width)), ...rows].map(line).join(''))
}

if (process.argv[1] === import.meta.filename) {
  const file = new URL(`../../${CAUSE_PAGE}`, import.meta.url)
  writeFileSync(file, withCauseTable(readFileSync(file, 'utf8')))
}
